#pragma once

// The selectors of db.cdc.query, as Neo4j has them. An event matches a selector if it matches all its fields.

#include <optional>
#include <string>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "graph/history/event.h"

namespace graft::graph {

struct LabelChange {
  std::vector<LabelId> removed, added;
};
using RelabelledNodes = absl::flat_hash_map<NodeId, LabelChange>;  // the label changes of one commit

class Selector {
 public:
  // Fails with kArgument, naming the invalid field. Names that `view` does not know match no event.
  static Result<Selector> parse(const Value& map, const GraphView& view);

  // The first two overloads are cheap prefilters that reject most events without decoding them.
  bool matches(const CommitAuthor& author) const;
  bool matches(const EncodedEvent& event) const;
  // `relabelled` is needed only for a relationship's event, and only if tests_labels_of_ends().
  bool matches(const Event& event, const RelabelledNodes& relabelled) const;
  bool tests_labels_of_ends() const { return !start_.labels.empty() || !end_.labels.empty(); }

 private:
  struct Identity {
    std::optional<uint64_t> id;  // kNoId: no entity of this database
    std::vector<LabelId> labels;
    PropertyList key;
    bool matches(uint64_t entity, const EntityIdentity& identity, const LabelChange& change) const;
  };
  class Parser;

  std::optional<EntityKind> kind_;
  std::optional<Operation> operation_;
  std::vector<PropertyKeyId> changes_to_;
  std::optional<TypeId> type_;
  Identity own_, start_, end_;
  std::optional<std::string> executing_user_, authenticated_user_;
  Map metadata_;
};

}  // namespace graft::graph
