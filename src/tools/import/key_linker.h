#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "tools/import/sink.h"

namespace graft::tools {

// Fails if another node has the key.
Status add_unique_key(const EndNodes& nodes, const graph::Value& key, graph::NodeId node, IdSpace* ids);

// Indexes nodes by the keys of their sources, and follows the sources' references. A reference waits in memory if the
// referenced table is not yet complete. For one thread, except for find_ends().
class KeyLinker {
 public:
  using AddNodes = std::function<Status(ImportBatch* batch)>;  // sets Row::node
  using AddRelationships = std::function<Status(const ImportSource& source, ImportBatch* batch)>;
  using Dangles = std::function<void(const SourceReference& reference, graph::NodeId referrer)>;
  struct Index {
    IdSpace ids;
    EndNodes nodes;          // describes the nodes that are created for unknown ids
    bool texts = false;      // the ids are stored as strings
    bool had_texts = false;  // the same, when the index was created
    size_t unfinished_sources = 0;
    absl::flat_hash_map<graph::NodeId, graph::Value> changed_keys;  // of stored nodes; null if a row removes the key
    std::optional<IdSpace> ids_before_changes;  // for start_over(), since a changing row may be skipped the next time
  };

  KeyLinker(AddNodes add_nodes, AddRelationships add_relationships)
      : add_nodes_(std::move(add_nodes)), add_relationships_(std::move(add_relationships)) {}

  // Creates the index if necessary. From then on, the index of a property covers the nodes of every source.
  // Without a label, it covers the files' nodes.
  Index& index(const IndexName& key) { return indexes_[key]; }
  bool has_index(const IndexName& key) const { return indexes_.contains(key); }
  bool has_index_of(const EndNodes& nodes) const;
  // A constraint will have the rows skipped that repeat this key, so only the first of them is indexed.
  void allow_repetitions(EndNodes nodes) { constrained_keys_.push_back(std::move(nodes)); }
  // The function learns of each node that has a dangling reference.
  void on_dangling(Dangles dangles) { dangles_ = std::move(dangles); }
  // Call expect() for all sources before the first batch, and finish() after each source's last batch.
  void expect(const ImportSource& source);
  Status finish(const ImportSource& source);
  // Once all nodes have been added: lets no stored node be found by a key that its row has replaced.
  void forget_former_keys();
  // The links of --link wait for the nodes of all files. The first call passes their keys, and the second follows them.
  void for_waiting_keys(
      const std::function<void(const ImportSource&, const SourceReference&, const graph::Value& key)>& use) const;
  Status finish_nodes();
  // After the last source: forgets the nodes from that id on and all counts, so that the sources can be added again.
  void start_over(graph::NodeId first_forgotten);

  // Passes nodes on and indexes them.
  Status add_nodes(const std::vector<SourceKey>& keys, ImportBatch* batch);
  // Follows the foreign keys of added nodes. The source must outlive the linker.
  Status link_nodes(const ImportSource& source, const ImportBatch& batch);
  // Sets the ends of relationships. Any thread may call this once all nodes have been added.
  ImportBatch find_ends(const ImportSource& source, ImportBatch batch) const;
  // Removes the relationships that still lack an end. With `rejects` they become bad rows, and otherwise they are
  // counted.
  void drop_dangling(const ImportSource& source, const std::string& path, bool rejects, ImportBatch* batch);
  // Fails if references dangle, and gives their counts. With `only_lost_rows`, only those count that cost a row.
  Status check_dangling(bool only_lost_rows) const;

  // Tells the counts of each foreign key.
  void report(const std::function<void(const std::string&)>& print,
              const std::function<void(const std::string&)>& warn) const;

 private:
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
    std::string first_miss;   // its place and its key
    bool costs_rows = false;  // the rows are those of a join table
  };

  Tally& tally_of(const SourceReference& reference) {
    return tallies_[{reference.title, reference.parent_title, reference.type}];
  }
  Status link(const Waiting& waiting);

  const AddNodes add_nodes_;
  const AddRelationships add_relationships_;
  Dangles dangles_;
  std::vector<EndNodes> constrained_keys_;
  std::map<IndexName, Index> indexes_;
  std::map<IndexName, std::deque<Waiting>> waiting_;
  std::deque<Waiting> waiting_for_all_;
  std::map<std::tuple<std::string, std::string, std::string>, Tally> tallies_;  // the parts of a table share a tally
};

}  // namespace graft::tools
