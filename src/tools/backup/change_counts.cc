#include "tools/backup/change_counts.h"

#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "graph/write/transaction_state.h"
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

// Follows the layout that graph/write/transaction_replay.cc reads.
class ChangeCounter::Parser {
 public:
  Parser(std::string_view change_set, ChangeCounts* counts) : in_(change_set), counts_(*counts) {}

  // counter: null within the joined parts of a large commit, which have no parts of their own.
  void run(ChangeCounter* counter) {
    size_t left = in_.remaining();
    if (in_.u8() != graph::kChangeSetFormat) in_.fail();
    while (in_.ok() && !in_.done()) {
      left = in_.remaining();
      const auto kind = static_cast<Kind>(in_.u8());
      if (!read_data(kind) && !read_schema(kind) && (counter == nullptr || !read_part(kind, counter))) in_.fail();
    }
    if (!in_.ok()) counts_.unread_bytes += left;
  }

 private:
  using Kind = graph::ChangeKind;

  void skip_numbers(uint64_t count) {
    for (; count > 0 && in_.ok(); --count) in_.varint();
  }
  void skip_named(uint64_t count) {  // each a number and a text
    for (; count > 0 && in_.ok(); --count) {
      in_.varint();
      in_.bytes();
    }
  }
  bool add(uint64_t ChangeCounts::* count, uint64_t numbers, bool has_properties = false) {
    ++(counts_.*count);
    skip_numbers(numbers);
    if (has_properties) skip_named(in_.varint());
    return true;
  }

  bool read_data(Kind kind) {
    switch (kind) {
      case Kind::kCreateNode: in_.varint(); return add(&ChangeCounts::nodes_created, in_.varint(), true);
      case Kind::kDeleteNode: return add(&ChangeCounts::nodes_deleted, 1);
      case Kind::kCreateRelationship: return add(&ChangeCounts::relationships_created, 4, true);
      case Kind::kDeleteRelationship: return add(&ChangeCounts::relationships_deleted, 1);
      case Kind::kSetNodeProperty:
      case Kind::kSetRelationshipProperty: return add(&ChangeCounts::properties_set, 1, true);
      case Kind::kAddLabel: return add(&ChangeCounts::labels_added, 2);
      case Kind::kRemoveLabel: return add(&ChangeCounts::labels_removed, 2);
      case Kind::kDropAll:
      case Kind::kDropEntities: return add(&ChangeCounts::graph_drops, 0);
      case Kind::kSystemRecord: {
        const std::string_view key = in_.bytes();
        in_.bytes();
        const bool is_access = key.starts_with("user/") || key.starts_with("role/");
        return add(is_access ? &ChangeCounts::access_changes : &ChangeCounts::cluster_changes, 0);
      }
      default: return false;
    }
  }

  bool read_schema(Kind kind) {
    switch (kind) {
      case Kind::kLabelToken:
      case Kind::kTypeToken:
      case Kind::kKeyToken: skip_named(1); return true;
      case Kind::kBuildIndexSlice: skip_numbers(2); return true;
      case Kind::kRuleChecked:
        in_.raw(2);
        in_.bytes();
        in_.varint();
        return true;
      case Kind::kCreateIndex: graph::decode_index(&in_); break;
      case Kind::kDropIndex: in_.varint(); break;
      case Kind::kCreateConstraint: graph::decode_constraint(&in_); break;
      case Kind::kDropConstraint: in_.bytes(); break;
      case Kind::kCreateSchema:
      case Kind::kAlterSchema: graph::decode_schema(&in_); break;
      case Kind::kDropSchema: skip_numbers(2); break;
      default: return false;
    }
    return add(&ChangeCounts::schema_changes, 0);
  }

  bool read_part(Kind kind, ChangeCounter* counter) {
    auto& parts = counter->parts_;
    const uint64_t id = in_.varint(), second = in_.varint();
    if (kind == Kind::kStagePart) {
      parts[id] += in_.bytes();
    } else if (kind == Kind::kDropStaged && id <= second) {
      parts.erase(parts.lower_bound(id), parts.lower_bound(second));
    } else if (kind == Kind::kApplyStaged) {
      const std::string joined = std::move(parts[id]);
      parts.erase(id);
      if (const uint64_t bytes = in_.varint(); joined.size() == bytes) {
        Parser(joined, &counts_).run(nullptr);
      } else {
        counts_.unread_bytes += bytes;
      }
    } else {
      return false;
    }
    return true;
  }

  ByteReader in_;
  ChangeCounts& counts_;
};

ChangeCounts ChangeCounter::count(std::string_view change_set) {
  ChangeCounts counts;
  Parser(change_set, &counts).run(this);
  return counts;
}

}  // namespace graft::tools
