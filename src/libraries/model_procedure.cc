#include "libraries/model_procedure.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "cypher/functions/value_string.h"
#include "cypher/procedures/builtin.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/read/read_access.h"
#include "libraries/model_patterns.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::Value;

struct ModelOptions {
  static constexpr uint64_t kMaxSample = 100'000;

  explicit ModelOptions(const Value& options) {
    for (const auto& [key, value] : options.as_map()) {
      if (key != "sample" && key != "scan")
        throw_error(ErrorCode::kArgument, "db.schema.model has only the options sample and scan.");
      if (value.type() != graph::ValueType::kInteger || value.as_integer() < 1)
        throw_error(ErrorCode::kArgument, fmt::format("The option {} must be a positive integer.", key));
      (key == "sample" ? sample : scan) = static_cast<uint64_t>(value.as_integer());
    }
    sample = std::min(sample, kMaxSample);
  }

  uint64_t sample = 1000;   // of each label and type
  uint64_t scan = 250'000;  // of all labels together, and again of all types
};

// The listings run as statements, so that each one checks the user's privileges by its own rule.
struct ModelListing {
  std::string_view kind, title, statement;
};
constexpr ModelListing kModelListings[] = {
    {"index", "Indexes",
     "SHOW INDEXES YIELD name, type, entityType, labelsOrTypes, properties, state, populationPercent, "
     "owningConstraint, createStatement ORDER BY name"},
    {"constraint", "Constraints",
     "SHOW ALL CONSTRAINTS YIELD name, type, entityType, labelsOrTypes, properties, enforcedLabel, propertyType, "
     "createStatement ORDER BY name"},
    {"trigger", "Triggers",
     "CALL apoc.trigger.list() YIELD name, query, selector, owner, state "
     "RETURN name, query AS statement, coalesce(selector.phase, 'before') AS schedule, owner, state ORDER BY name"},
    {"job", "Jobs",
     "CALL apoc.periodic.list() YIELD name, statement, rate, owner, state RETURN name, statement, "
     "CASE WHEN rate > 0 THEN 'every ' + rate + ' s' ELSE 'once' END AS schedule, owner, state ORDER BY name"}};

// Describes either the labels, or the relationship types and their patterns.
class TokenModel {
 public:
  TokenModel(const ProcedureCall& call, EntityKind entity, std::vector<Row>* rows)
      : call_(call), view_(*call.caller.view), entity_(entity), options_(call.arguments[0]), rows_(rows) {}

  void describe_all() {
    const graph::Catalog& catalog = view_.catalog();
    std::vector<std::pair<uint64_t, uint32_t>> by_size;
    for (const std::string& name : nodes_ ? labels_ : catalog.types()) {
      const uint32_t token = (nodes_ ? catalog.label(name) : catalog.type(name)).value_or(graph::kNoToken);
      by_size.emplace_back(count_in(view_, token), token);
    }
    // The smallest come first, so that as many as possible are read completely.
    std::ranges::sort(by_size);
    uint64_t budget = options_.scan;
    for (const auto& [size, token] : by_size) {
      call_.query.check();
      const bool may_scan = size <= budget;
      if (may_scan) budget -= size;
      describe(token, size, may_scan);
    }
    add_notes();
  }

 private:
  uint64_t count_in(const graph::GraphView& view, uint32_t token) const {
    return nodes_ ? view.node_count(token) : view.relationship_count(token);
  }

  // The stored counts of a type's ends include the nodes that the user's privileges hide.
  bool sees_all_nodes() const {
    const auto access = view_.access();
    return access == nullptr || access->filter(view_.catalog_data())->traverse(EntityKind::kNode).covers_all();
  }

  // A view draws from all entities, and then leaves out the hidden ones.
  std::vector<uint64_t> sample_of(uint32_t token, uint64_t visible) const {
    return view_.sample(entity_, token, options_.sample * count_in(view_.everything(), token) / visible);
  }

  void describe(uint32_t token, uint64_t count, bool may_scan) {
    const graph::Catalog& catalog = view_.catalog();
    const std::string& name = nodes_ ? catalog.label_name(token) : catalog.type_name(token);
    if (count == 0 && catalog.schema(entity_, token) == nullptr) return;
    const bool sampled = count > options_.sample;
    const std::vector<uint64_t> ids = sampled ? sample_of(token, count) : all_ids(token);
    sampled_ |= sampled;
    graph::Map details{{"properties", properties_of(ids)}, {"sampled", Value::boolean(sampled)}};
    if (!nodes_) {
      const TypePatterns patterns = may_scan || !sampled ? scan_patterns(call_, token) : patterns_of_large(token, ids);
      for (const auto& [ends, matches] : patterns.counts)
        add("pattern", name, matches, {{"start", end_name(ends.first)}, {"end", end_name(ends.second)}});
      details.emplace_back("allPatterns", Value::boolean(patterns.complete));
      if (!patterns.complete) incomplete_.insert(name);
    }
    add(kind_, name, count, std::move(details));
  }

  std::vector<uint64_t> all_ids(uint32_t token) const {
    std::vector<uint64_t> ids;
    if (nodes_) {
      graph::NodeId some[256];
      const auto cursor = view_.scan_nodes(token);
      while (const size_t n = cursor->next(some)) ids.insert(ids.end(), some, some + n);
    } else {
      graph::RelationshipCursor::Item some[256];
      const auto cursor = view_.scan_relationships(token);
      while (const size_t n = cursor->next(some))
        for (size_t i = 0; i < n; ++i) ids.push_back(some[i].id);
    }
    return ids;
  }

  Value properties_of(const std::vector<uint64_t>& ids) const {
    struct Tally {
      double entities = 0;
      std::set<std::string> types;
    };
    std::map<std::string, Tally> by_key;
    for (const uint64_t id : ids) {
      call_.query.check();
      for (const auto& [key, value] : nodes_ ? view_.node_properties(id) : view_.relationship_properties(id)) {
        Tally& tally = by_key[view_.catalog().property_key_name(key)];
        ++tally.entities;
        tally.types.insert(value_type_text(call_.query, value));
      }
    }
    graph::List properties;
    for (const auto& [key, tally] : by_key) {
      const std::string types = fmt::format("{}", fmt::join(tally.types, " | "));
      properties.push_back(Value::map({{"key", Value::string(key)},
                                       {"type", Value::string(absl::StrReplaceAll(types, {{" NOT NULL", ""}}))},
                                       {"share", Value::floating(tally.entities / static_cast<double>(ids.size()))}}));
    }
    return Value::list(std::move(properties));
  }

  TypePatterns patterns_of_large(graph::TypeId type, const std::vector<uint64_t>& sample) const {
    TypePatterns seen = sample_patterns(call_, sample);
    if (!sees_all_nodes()) return seen;
    const EndCounts ends = count_ends(call_, type, labels_);
    TypePatterns patterns = derive_patterns(ends, view_.relationship_count(type));
    patterns.counts.merge(seen.counts);
    add_rare_patterns(call_, type, ends, options_.sample, &patterns);
    return patterns;
  }

  Value end_name(graph::LabelId label) const {
    if (label == TypePatterns::kAnyNode) return {};
    return Value::string(label == TypePatterns::kUnlabelled ? std::string() : view_.catalog().label_name(label));
  }

  void add_notes() {
    const std::string_view entities = nodes_ ? "nodes" : "relationships";
    const auto note = [&](std::string_view about, const std::string& text) {
      add("note", about, std::nullopt, {{"text", Value::string(text)}});
    };
    if (sampled_)
      note(kind_, fmt::format("The properties of large {}s come from a sample of about {} {}.", kind_, options_.sample,
                              entities));
    if (!incomplete_.empty())
      note("pattern", fmt::format("The patterns of {} come from a sample, so rare ones may be missing. The option scan "
                                  "of db.schema.model reads more relationships.",
                                  fmt::join(incomplete_, ", ")));
  }

  void add(std::string_view kind, std::string_view name, std::optional<uint64_t> count, graph::Map details) {
    call_.query.tick();
    rows_->push_back({Value::string(kind), Value::string(name),
                      count ? Value::integer(static_cast<int64_t>(*count)) : Value(), Value::map(std::move(details))});
  }

  const ProcedureCall& call_;
  const graph::GraphView& view_;
  const EntityKind entity_;
  const ModelOptions options_;
  std::vector<Row>* const rows_;
  const bool nodes_ = entity_ == EntityKind::kNode;
  const std::string_view kind_ = nodes_ ? "label" : "type";
  const std::vector<std::string> labels_ = view_.catalog().labels();
  bool sampled_ = false;
  std::set<std::string> incomplete_;
};

void add_model_listing(const ProcedureCall& call, const ModelListing& listing, std::vector<Row>* rows) {
  const Value kind = Value::string(listing.kind);
  try {
    const auto statement = start_nested(call.query, listing.statement, {}, QueryType::kRead);
    for (Value row; statement->next_map(&row);) rows->push_back({kind, *row.find("name"), Value(), row});
  } catch (const QueryError& error) {
    if (error.code != ErrorCode::kForbidden) throw;
    const std::string text = fmt::format("{} are left out: {}", listing.title, error.message);
    rows->push_back({Value::string("withheld"), kind, Value(), Value::map({{"text", Value::string(text)}})});
  }
}

std::unique_ptr<ProcedureRows> describe_model(const ProcedureCall& call) {
  call.query.refuse_briefly();
  std::vector<Row> rows;
  TokenModel(call, EntityKind::kNode, &rows).describe_all();
  TokenModel(call, EntityKind::kRelationship, &rows).describe_all();
  std::ranges::stable_sort(rows, {}, [](const Row& row) { return std::pair(row[0].as_string(), row[1].as_string()); });
  for (const ModelListing& listing : kModelListings) add_model_listing(call, listing, &rows);
  return make_rows(std::move(rows));
}

}  // namespace

void add_model_procedure(ProcedureRegistry& registry) {
  registry.add({.name = "db.schema.model",
                .inputs = {{"options", "MAP", Value::map({})}},
                .null_is_empty = true,
                .outputs = {{"kind", "STRING"}, {"name", "STRING"}, {"count", "INTEGER"}, {"details", "MAP"}},
                .description =
                    "A row for each `label`, `type`, `pattern`, `index`, `constraint`, `trigger` and `job` "
                    "that the user may see. A count is exact or null. A pattern's `start` or `end` is '' for "
                    "nodes without a label, and null for any node. A `note` says what was sampled, and "
                    "`withheld` names a kind that the user may not list.",
                .call = describe_model});
}

}  // namespace graft::cypher
