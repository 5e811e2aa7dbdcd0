#include "tools/backup/change_counts.h"

#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "graph/write/change_reader.h"
#include "tools/client/progress.h"

namespace graft::tools {
namespace {

struct CountField {
  uint64_t ChangeCounts::* count;
  const char *json_name, *singular, *plural;
};
constexpr CountField kCountFields[] = {
    {&ChangeCounts::graph_drops, "graphDrops", "drop of the whole graph", "drops of the whole graph"},
    {&ChangeCounts::nodes_deleted, "nodesDeleted", "node deleted", "nodes deleted"},
    {&ChangeCounts::relationships_deleted, "relationshipsDeleted", "relationship deleted", "relationships deleted"},
    {&ChangeCounts::nodes_created, "nodesCreated", "node created", "nodes created"},
    {&ChangeCounts::relationships_created, "relationshipsCreated", "relationship created", "relationships created"},
    {&ChangeCounts::properties_set, "propertiesSet", "property set", "properties set"},
    {&ChangeCounts::labels_added, "labelsAdded", "label added", "labels added"},
    {&ChangeCounts::labels_removed, "labelsRemoved", "label removed", "labels removed"},
    {&ChangeCounts::schema_changes, "schemaChanges", "schema change", "schema changes"},
    {&ChangeCounts::access_changes, "accessChanges", "user or role changed", "users or roles changed"},
    {&ChangeCounts::cluster_changes, "clusterChanges", "cluster record changed", "cluster records changed"},
    {&ChangeCounts::unread_bytes, "unreadBytes", "byte of changes not counted", "bytes of changes not counted"}};

// Null: the change only prepares or completes others.
uint64_t ChangeCounts::* count_for(const graph::Change& c) {
  namespace change = graph::change;
  using graph::is_one_of;
  if (is_one_of<change::CreateNode>(c)) return &ChangeCounts::nodes_created;
  if (is_one_of<change::CreateRelationship>(c)) return &ChangeCounts::relationships_created;
  if (is_one_of<change::SetProperty>(c)) return &ChangeCounts::properties_set;
  if (is_one_of<change::DropAll>(c)) return &ChangeCounts::graph_drops;
  if (const auto* deletion = std::get_if<change::Delete>(&c))
    return deletion->entity.is_node() ? &ChangeCounts::nodes_deleted : &ChangeCounts::relationships_deleted;
  if (const auto* label = std::get_if<change::SetLabel>(&c))
    return label->add ? &ChangeCounts::labels_added : &ChangeCounts::labels_removed;
  if (const auto* record = std::get_if<change::SystemRecord>(&c)) {
    const bool is_access = record->key.starts_with("user/") || record->key.starts_with("role/");
    return is_access ? &ChangeCounts::access_changes : &ChangeCounts::cluster_changes;
  }
  const bool is_schema = is_one_of<change::CreateIndex, change::DropIndex, change::CreateConstraint,
                                   change::DropConstraint, change::PutSchema, change::DropSchema>(c);
  return is_schema ? &ChangeCounts::schema_changes : nullptr;
}

}  // namespace

uint64_t ChangeCounts::size() const {
  if (graph_drops != 0) return UINT64_MAX;
  uint64_t sum = 0;
  for (const CountField& field : kCountFields) sum += this->*field.count;
  return sum;
}

std::string ChangeCounts::text() const {
  std::vector<std::string> parts;
  for (const CountField& field : kCountFields) {
    if (const uint64_t count = this->*field.count; count != 0)
      parts.push_back(fmt::format("{} {}", count_text(count), count == 1 ? field.singular : field.plural));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string ChangeCounts::json() const {
  std::vector<std::string> parts;
  for (const CountField& field : kCountFields)
    parts.push_back(fmt::format(R"("{}":{})", field.json_name, this->*field.count));
  return fmt::format("{}", fmt::join(parts, ","));
}

void ChangeCounter::add(std::string_view change_set, bool in_parts, ChangeCounts* counts) {
  namespace change = graph::change;
  graph::ChangeReader reader(change_set);
  for (graph::Change c; reader.next(&c);) {
    if (uint64_t ChangeCounts::* count = count_for(c)) {
      ++(counts->*count);
    } else if (in_parts) {
      continue;  // parts have no parts of their own
    } else if (const auto* part = std::get_if<change::StagePart>(&c)) {
      parts_[part->id] += part->bytes;
    } else if (const auto* range = std::get_if<change::DropStaged>(&c)) {
      parts_.erase(parts_.lower_bound(range->from), parts_.lower_bound(range->to));
    } else if (const auto* last = std::get_if<change::ApplyStaged>(&c)) {
      const std::string joined = std::move(parts_[last->staged.id]);
      parts_.erase(last->staged.id);
      if (joined.size() == last->staged.bytes) add(joined, true, counts);
      else counts->unread_bytes += last->staged.bytes;
    }
  }
  if (!reader.status().ok()) counts->unread_bytes += reader.encoded().size();
}

ChangeCounts ChangeCounter::count(std::string_view change_set) {
  ChangeCounts counts;
  add(change_set, false, &counts);
  return counts;
}

}  // namespace graft::tools
