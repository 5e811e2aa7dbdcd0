#pragma once

#include <deque>
#include <functional>

#include "tables/row_parser.h"

namespace graft::tools {

// Follows the foreign keys of mapped tables while their rows are imported. A reference waits in memory if the
// referenced table is not yet complete. For one thread.
class KeyLinker {
 public:
  using AddRelationships = std::function<Status(const ImportSource& source, ImportBatch* batch)>;

  // The sources must outlive the linker.
  KeyLinker(const std::vector<ImportSource>& sources, AddRelationships add);

  // Indexes and links nodes that the sink has stored.
  Status add_nodes(const ImportSource& source, const ImportBatch& batch);
  // Must be called after a source's last batch.
  Status finish(const ImportSource& source);
  // Sets the ends of a join table's rows, and removes the rows that lack an end. All nodes must have been added.
  void find_ends(const ImportSource& source, ImportBatch* batch);

  // Tells the counts of each foreign key.
  void report(const std::function<void(const std::string&)>& print,
              const std::function<void(const std::string&)>& warn) const;

 private:
  struct Index {
    IdSpace nodes;
    size_t unfinished_sources = 0;
  };
  struct Referrer {
    graph::NodeId node;
    uint64_t line;
    graph::Value key;
  };
  struct Waiting {
    const ImportSource* source;
    const SourceReference* reference;
    std::vector<Referrer> rows;
  };
  struct Tally {
    uint64_t linked = 0, null = 0, unmatched = 0;
    std::string first_unmatched;
  };

  Tally& tally_of(const SourceReference& reference) {
    return tallies_[{reference.title, reference.parent_title, reference.type}];
  }
  Status link(const Waiting& waiting);
  static graph::NodeId look_up(const Index& index, const graph::Value& key, Tally* tally);

  const AddRelationships add_;
  std::map<size_t, Index> indexes_;
  std::map<size_t, std::deque<Waiting>> waiting_;                               // by index
  std::map<std::tuple<std::string, std::string, std::string>, Tally> tallies_;  // the parts of a table share a tally
};

}  // namespace graft::tools
