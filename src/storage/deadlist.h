#pragma once

#include <memory>
#include <unordered_set>
#include <vector>

#include "storage/version_set.h"

namespace graft::storage {

// Lists the possibly shared pages that one version replaced or dropped. A page can be retired, that is, handed to
// garbage collection, if no root of that version references the page.
//
// Later versions are not consulted. If another root drops the page later, that version's deadlist handles the page.
class Deadlist {
 public:
  // `version` must stay pinned for the lifetime of this object.
  Deadlist(const FileMap& file, Version& version);

  Version& version() const { return version_; }

  // Examines up to *budget pages and map nodes, single pages before whole subtrees, and appends the unreferenced ones
  // to *unheld. Decrements *budget, and returns true when the list is finished.
  bool step(size_t* budget, std::vector<Retired>* unheld);

 private:
  struct Held {
    bool itself = false, extent = false;
  };
  Held find_holders(const GivenUp& item, uint64_t extent) const;
  void judge(const GivenUp& item, std::vector<Retired>* unheld);

  const FileMap& file_;
  Version& version_;
  const std::shared_ptr<const Families> families_;  // includes the roots that the version dropped
  std::vector<GivenUp> stack_;
  std::unordered_set<uint64_t> retired_;  // prevents retiring a page twice if several roots dropped it
};

}  // namespace graft::storage
