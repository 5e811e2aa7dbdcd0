#pragma once

// The selectors of db.cdc.query, as Neo4j has them. An event matches a selector if it matches all its fields.

#include <optional>
#include <string>
#include <vector>

#include "graph/history/event.h"

namespace graft::graph {

class Selector {
 public:
  // kArgument names the field that is wrong. Names that `view` does not know match nothing.
  static Result<Selector> parse(const Value& map, const GraphView& view);

  // The first two spare the decoding of most events that do not match.
  bool matches(const CommitAuthor& author) const;
  bool matches(const EncodedEvent& event) const;
  bool matches(const Event& event) const;

 private:
  struct Identity {
    std::optional<uint64_t> id;  // kNoId: no entity of this database
    std::vector<LabelId> labels;
    PropertyList key;
    bool matches(uint64_t entity, const EntityIdentity& identity, const std::vector<LabelId>& labels_added) const;
  };
  class Parser;

  std::optional<EntityKind> kind_;
  std::optional<Operation> operation_;
  std::vector<PropertyKeyId> changes_to_;
  std::optional<TypeId> type_;
  Identity own_, start_, end_;
  std::vector<std::string> users_;  // executing and authenticated are the same
  Map metadata_;
};

}  // namespace graft::graph
