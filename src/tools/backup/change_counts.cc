#include "tools/backup/change_counts.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "graph/access/database_records.h"
#include "graph/write/change_reader.h"
#include "tables/progress.h"

namespace graft::tools {
namespace {

struct CountField {
  uint64_t ChangeCounts::* count;
  const char *json_name, *singular, *plural;
};
constexpr CountField kCountFields[] = {
    {&ChangeCounts::databases_dropped, "databasesDropped", "database dropped", "databases dropped"},
    {&ChangeCounts::databases_created, "databasesCreated", "database created", "databases created"},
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
    {&ChangeCounts::database_changes, "databaseChanges", "database or alias changed", "databases or aliases changed"},
    {&ChangeCounts::cluster_changes, "clusterChanges", "cluster record changed", "cluster records changed"},
    {&ChangeCounts::unread_bytes, "unreadBytes", "byte of changes not counted", "bytes of changes not counted"}};

// Returns null for a system record, and for a change that only prepares or completes other changes.
uint64_t ChangeCounts::* count_for(const graph::Change& c) {
  namespace change = graph::change;
  using graph::is_one_of;
  if (is_one_of<change::CreateNode>(c)) return &ChangeCounts::nodes_created;
  if (is_one_of<change::CreateRelationship>(c)) return &ChangeCounts::relationships_created;
  if (is_one_of<change::SetProperty>(c)) return &ChangeCounts::properties_set;
  if (is_one_of<change::DropAll>(c)) return &ChangeCounts::graph_drops;
  if (const auto* exchange = std::get_if<change::ExchangeGraph>(&c))
    return exchange->how == graph::GraphExchange::kRestore ? &ChangeCounts::graph_drops : nullptr;
  if (const auto* deletion = std::get_if<change::Delete>(&c))
    return deletion->entity.is_node() ? &ChangeCounts::nodes_deleted : &ChangeCounts::relationships_deleted;
  if (const auto* label = std::get_if<change::SetLabel>(&c))
    return label->add ? &ChangeCounts::labels_added : &ChangeCounts::labels_removed;
  const bool is_schema = is_one_of<change::CreateIndex, change::DropIndex, change::CreateConstraint,
                                   change::DropConstraint, change::PutSchema, change::DropSchema>(c);
  return is_schema ? &ChangeCounts::schema_changes : nullptr;
}

void count_as_dropped(const ChangeCounter::Database& database, ChangeCounts* counts) {
  counts->dropped_entities += static_cast<uint64_t>(std::max<int64_t>(database.entities, 0));
}

}  // namespace

uint64_t ChangeCounts::size() const {
  uint64_t sum = dropped_entities;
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

void ChangeCounter::add(std::string_view change_set, Database& database, bool in_parts, ChangeCounts* counts) {
  namespace change = graph::change;
  graph::ChangeReader reader(change_set);
  for (graph::Change c; reader.next(&c);) {
    uint64_t ChangeCounts::* const count = count_for(c);
    if (count != nullptr) ++(counts->*count);
    if (count == &ChangeCounts::graph_drops) count_as_dropped(database, counts);
    if (graph::is_one_of<change::CreateNode, change::CreateRelationship>(c)) {
      ++database.entities;
    } else if (graph::is_one_of<change::Delete>(c)) {
      --database.entities;
    } else if (graph::is_one_of<change::DropAll>(c)) {
      database.entities = 0;
    } else if (const auto* exchange = std::get_if<change::ExchangeGraph>(&c)) {
      std::swap(database.entities, databases_[exchange->other].entities);
    } else if (const auto* record = std::get_if<change::SystemRecord>(&c)) {
      add_record(record->key, record->value, counts);
    } else if (const auto* copy = std::get_if<change::CopyGraph>(&c)) {
      databases_[copy->to].entities = databases_[copy->from].entities;
      if (copy->whole) databases_[copy->to] = databases_[copy->from];  // a huge transaction's changes go to its shadow
    } else if (in_parts) {
      continue;  // parts have no parts of their own
    } else if (const auto* part = std::get_if<change::StagePart>(&c)) {
      parts_[part->id] += part->bytes;
    } else if (const auto* range = std::get_if<change::DropStaged>(&c)) {
      parts_.erase(parts_.lower_bound(range->from), parts_.lower_bound(range->to));
    } else if (const auto* last = std::get_if<change::ApplyStaged>(&c)) {
      const std::string joined = std::move(parts_[last->staged.id]);
      parts_.erase(last->staged.id);
      if (joined.size() == last->staged.bytes) add(joined, database, true, counts);
      else counts->unread_bytes += last->staged.bytes;
    }
  }
  if (!reader.status().ok()) counts->unread_bytes += reader.encoded().size();
}

void ChangeCounter::add_record(std::string_view key, std::string_view value, ChangeCounts* counts) {
  if (const std::optional<graph::DatabaseNo> number = graph::number_in_database_key(key)) {
    const bool dropped = value.empty() || value == graph::kDroppedRecord;
    subject_ = *number;
    Database& database = databases_[subject_];
    if (dropped) count_as_dropped(database, counts);
    else database.name = value;
    ++(dropped ? counts->databases_dropped : counts->databases_created);
    counts->database = database.name;
  } else if (key.starts_with(graph::kDatabaseRecordPrefix)) {
    ++counts->database_changes;
    const std::string prefix = graph::database_key("");
    if (!key.starts_with(prefix)) return;
    counts->database = key.substr(prefix.size());
    if (const std::optional<graph::DatabaseRecord> record = graph::decode_database(value)) {
      subject_ = record->number;
      const bool was_unfinished = std::exchange(databases_[subject_].is_unfinished, record->copying);
      if (was_unfinished && !record->copying) counts->databases_created = 1;
    }
  } else {
    ++(key.starts_with("user/") || key.starts_with("role/") ? counts->access_changes : counts->cluster_changes);
  }
}

size_t ChangeCounter::databases() const {
  return std::ranges::count_if(databases_, [](const auto& entry) { return !entry.second.name.empty(); });
}

ChangeCounts ChangeCounter::count(std::string_view change_set, graph::DatabaseNo database) {
  ChangeCounts counts;
  subject_ = database;
  add(change_set, databases_[database], false, &counts);
  if (databases_[subject_].is_unfinished) return {};  // no client has seen that database
  // Creating or dropping a database changes its record, which is not a further change.
  if (counts.databases_created + counts.databases_dropped != 0) counts.database_changes = 0;
  if (counts.database.empty() &&
      counts.size() > counts.access_changes + counts.database_changes + counts.cluster_changes)
    counts.database = databases_[database].name;
  return counts;
}

}  // namespace graft::tools
