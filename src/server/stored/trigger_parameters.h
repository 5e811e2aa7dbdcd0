#pragma once

#include <array>
#include <bitset>
#include <map>

#include "graph/catalog/stored_statement.h"
#include "graph/history/commit_header.h"
#include "graph/history/deleted_entities.h"
#include "server/statement/statement.h"

namespace graft::server {

// Turns the events of one commit into $createdNodes and APOC's other parameters.
class TriggerParameters {
 public:
  // `view` has to outlive this object. The memory is charged to the setting's database.
  TriggerParameters(const graph::GraphView& view, const StatementSetting& setting)
      : view_(view), max_bytes_(setting.memory_limit().bytes / 2), share_(setting.new_share()) {}

  // Only the parameters that a trigger's text names are built. Call before the first event.
  void build_for(const graph::StoredStatement& trigger);
  // The event must have enrichment. Fails if the server has no memory for the event.
  Status add(const graph::Event& event);
  // For an entity of an event that has been deleted since.
  void add_deleted(graph::EntityRef entity, graph::DeletedEntity state);
  bool has_deleted(graph::EntityRef entity) const { return deleted_.by_id.contains(entity); }
  bool is_full() const { return bytes_ > max_bytes_; }
  bool needs_entities() const { return wanted_.any(); }

  struct Commit {
    const graph::CommitAuthor* author = nullptr;
    int64_t id = -1, time_ms = -1;  // -1 before the commit, as in APOC
  };
  // Call after the last event.
  Parameters finish(const graph::StoredStatement& trigger, const Commit& commit);
  graph::DeletedEntities* deleted() { return deleted_.by_id.empty() ? nullptr : &deleted_; }

 private:
  // Where a parameter exists for nodes and for relationships, the one for nodes comes first.
  enum Name : uint8_t {
    kCreated = 0,
    kDeleted = 2,
    kAssignedProperties = 4,  // this one and the following are maps of lists
    kRemovedProperties = 6,
    kAssignedLabels = 8,
    kRemovedLabels = 9,
    kCount = 10,
  };
  void append(size_t name, const std::string& key, const graph::Value& item);
  void add_properties(const graph::Event& event, const graph::Value& entity);

  const graph::GraphView& view_;
  const uint64_t max_bytes_;
  cypher::MemoryShare share_;
  uint64_t bytes_ = 0;
  std::bitset<kCount> wanted_;
  std::array<std::map<std::string, graph::List>, kCount> items_;  // a plain list has the empty key
  std::array<graph::Value, kCount> finished_;
  graph::DeletedEntities deleted_;
};

}  // namespace graft::server
