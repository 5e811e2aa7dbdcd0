#pragma once

#include <memory>
#include <unordered_set>
#include <vector>

#include "storage/version_set.h"

namespace graft::storage {

// What one version has given up in roots that share pages. Finds out what of it no root of that version holds.
//
// It judges by that version, and not by a later one: a root that gives a page up later has a deadlist of its own.
class Deadlist {
 public:
  // version: pinned for as long as this exists.
  Deadlist(const FileMap& file, Version& version);

  Version& version() const { return version_; }

  // Looks at up to *budget pages and nodes, single ones before whole trees. True: nothing is left.
  bool step(size_t* budget, std::vector<Retired>* unheld);

 private:
  struct Held {
    bool itself = false, extent = false;
  };
  Held find_holders(const GivenUp& item, uint64_t extent) const;
  void judge(const GivenUp& item, std::vector<Retired>* unheld);

  const FileMap& file_;
  Version& version_;
  const std::shared_ptr<const Families> families_;  // with the roots that the version has dropped
  std::vector<GivenUp> stack_;
  std::unordered_set<uint64_t> retired_;  // several roots may give up one page in one version
};

}  // namespace graft::storage
