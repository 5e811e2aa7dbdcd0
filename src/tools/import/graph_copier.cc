#include "tools/import/graph_copier.h"

#include <algorithm>
#include <utility>

#include "env/ordered_tasks.h"
#include "tables/bad_input.h"
#include "tables/progress.h"
#include "tools/formats/cypher_text.h"

namespace graft::tools {
namespace {

constexpr size_t kRecordBytesPerTask = size_t{128} << 10;

Error listing_error(ErrorCode code, std::string message, const std::vector<std::string>& lines, const char* remedy) {
  for (const std::string& line : lines) message.append("\n  ").append(escape_controls(line));
  return {code, message + '\n' + remedy};
}

Error cannot_hold(const std::vector<std::string>& lines) {
  return listing_error(ErrorCode::kUnsupported, "Graft cannot hold:", lines,
                       "Change that in the source, or leave it out with --continue-on-error.");
}

// Cuts off the sums from "system=" on, which cover the users, the history and other databases.
std::string sums_of_graph(const ExportManifest& state) {
  return state.state_sums.substr(0, state.state_sums.find(" system="));
}

graph::Value source_key(uint64_t id) { return graph::Value::integer(static_cast<int64_t>(id)); }

}  // namespace

Result<Importer::Counts> GraphCopier::run() {
  GRAFT_TRY(source_.is_tugraph() ? read_tugraph() : read());
  nodes_ = {};  // free the memory for the sink
  GRAFT_TRY(sink_.build());
  GRAFT_TRY(compare());
  return counts_;
}

Status GraphCopier::read() {
  ExportManifest after;
  GRAFT_TRY(read_one_version(source_, [&]() -> Status {
    Result<std::vector<SchemaRule>> rules = read_schema(source_, &state_);
    if (!rules.ok() && rules.error().code == ErrorCode::kForbidden)
      return bad_input("--from-user must see everything, as an administrator does: {}", rules.error().message);
    if (!rules.ok()) return Error{rules.error().code, "--from: " + rules.error().message};
    GRAFT_TRY(copy_schema(std::move(*rules)));
    GRAFT_TRY(copy_entities(graph::EntityKind::kNode, &counts_.nodes));
    return copy_entities(graph::EntityKind::kRelationship, &counts_.relationships);
  }));
  // The copy of a busy Graft is consistent, but an application that moves to the copy would lose the later writes.
  GRAFT_TRY(read_catalog(source_, &after));
  if (sums_of_graph(state_) == sums_of_graph(after)) return {};
  return bad_input("{}; or copy one moment with lgraph_export", source_changed().message);
}

Status GraphCopier::read_tugraph() {
  Result<std::vector<SchemaRule>> rules = tugraph_.read_schema(&rules_left_out_);
  if (!rules.ok()) return Error{rules.error().code, "--from: " + rules.error().message};
  if (!rules_left_out_.empty() && !continue_on_error_)
    return listing_error(ErrorCode::kUnsupported, "the copy would lack:", rules_left_out_,
                         "To accept that, give --continue-on-error.");
  GRAFT_TRY(copy_schema(std::move(*rules)));
  GRAFT_TRY(copy_entities(graph::EntityKind::kNode, &counts_.nodes));
  GRAFT_TRY(copy_entities(graph::EntityKind::kRelationship, &counts_.relationships));
  return tugraph_.check_unchanged();
}

Status GraphCopier::copy_schema(std::vector<SchemaRule> rules) {
  std::vector<std::string> refused;
  for (SchemaRule& rule : rules) {
    if (!rule.needless.empty()) {
      rules_left_out_.push_back(rule.title + ": " + rule.needless);
    } else if (const Status made = sink_.change_schema(rule.statement); made.ok()) {
      rules_.push_back(std::move(rule));
    } else {
      if (made.error().code == ErrorCode::kIo) return made.error();
      const std::string& reason = made.error().message;
      refused.push_back(fmt::format("{}: {} ({})", rule.title, reason.substr(0, reason.find('\n')), rule.statement));
      rules_left_out_.push_back(refused.back());
    }
  }
  return refused.empty() || continue_on_error_ ? Status() : cannot_hold(refused);
}

Status GraphCopier::copy_entities(graph::EntityKind entity, uint64_t* count) {
  GRAFT_TRY_ASSIGN(const uint64_t total,
                   source_.is_tugraph() ? tugraph_.count(entity) : count_entities(source_, entity));
  const char* const title = entity == graph::EntityKind::kNode ? "nodes" : "relationships";
  Progress progress(title, Progress::Unit::kRows, total);
  env::OrderedTasks<Result<Prepared>> tasks(pool_);
  EntityRecords records;
  const auto pass_on = [&](bool drain) -> Status {
    *count += records.sizes.size();
    progress.advance(records.sizes.size());
    tasks.add([this, entity, own = std::exchange(records, {})] { return prepare(entity, own); });
    while (drain ? !tasks.empty() : tasks.full()) {
      GRAFT_TRY_ASSIGN(Prepared prepared, tasks.take());
      GRAFT_TRY(load(entity, std::move(prepared)));
    }
    return {};
  };
  const RecordHandler collect = [&](std::string_view record) {
    records.bytes += record;
    records.sizes.push_back(record.size());
    const bool huge = record.size() > 16 * kRecordBytesPerTask;  // such records must not queue up
    return records.bytes.size() < kRecordBytesPerTask ? Status() : pass_on(huge);
  };
  GRAFT_TRY(source_.is_tugraph() ? tugraph_.read(entity, collect) : source_.records(entity_statement(entity), collect));
  GRAFT_TRY(pass_on(true));
  if (*count == total) return {};
  return bad_input("the source counts {} {}, but has sent {}: stop its writers, or check its consistency",
                   count_text(total), title, count_text(*count));
}

// On the pool. nodes_ is complete before the first relationship comes.
Result<GraphCopier::Prepared> GraphCopier::prepare(graph::EntityKind entity, const EntityRecords& records) const {
  Prepared prepared;
  GRAFT_TRY_ASSIGN(prepared.entities, decode_entities(entity, records));
  prepared.digest = {entity, prepared.entities.batch};
  if (entity == graph::EntityKind::kNode) return prepared;
  for (ImportBatch::Row& row : prepared.entities.batch.rows) {
    row.start = nodes_.find(source_key(row.start));
    row.end = nodes_.find(source_key(row.end));
    if (row.start == graph::kNoId || row.end == graph::kNoId) return source_changed();
  }
  return prepared;
}

Status GraphCopier::load(graph::EntityKind entity, Prepared prepared) {
  for (const auto& [key, values] : prepared.entities.refused) {
    if (!continue_on_error_)
      return cannot_hold({fmt::format("property {} of {}", graph::quoted_name(key), values.first)});
    if (const auto [known, is_new] = values_left_out_.emplace(key, values); !is_new)
      known->second.count += values.count;
  }
  zoned_keys_.merge(prepared.entities.zoned_keys);
  sent_.add(prepared.digest);
  GRAFT_TRY(sink_.add(entity, &prepared.entities.batch, false));
  if (entity != graph::EntityKind::kNode) return {};
  for (const ImportBatch::Row& row : prepared.entities.batch.rows) {
    if (nodes_.find(source_key(row.start)) != graph::kNoId) return source_changed();
    nodes_.set(source_key(row.start), row.node);
    if (row.node >= source_ids_.size()) source_ids_.resize(row.node + 1, graph::kNoId);
    source_ids_[row.node] = row.start;
  }
  return {};
}

Status GraphCopier::compare() {
  const graph::GraphView view(sink_.seed().store().applied());
  std::vector<std::string> differences = sent_.differences(GraphDigest::of_graph(view, source_ids_, pool_));
  GRAFT_TRY(sink_.seed().store().health());
  const auto ask = [this](const std::string& statement) { return sink_.named_rows(statement); };
  GRAFT_TRY_ASSIGN(std::vector<SchemaRule> copied, read_schema_rules(ask, &view.catalog_data()));
  for (const SchemaRule& rule : rules_) {
    if (std::erase_if(copied, [&](const SchemaRule& copy) { return copy.needless.empty() && rule.is_met_by(copy); }) ==
        0)
      differences.push_back("only in the source: " + rule.statement);
  }
  for (const SchemaRule& rule : copied) differences.push_back("only in the copy: " + rule.statement);
  if (differences.empty()) return {};
  return listing_error(ErrorCode::kInternal, "the copy differs from the source:", differences,
                       "Please report this as a fault of Graft.");
}

void GraphCopier::print_comparison() const {
  const auto warn = [](const std::string& text) { fmt::print(stderr, "Warning: {}\n", escape_controls(text)); };
  for (const std::string& line : rules_left_out_) warn("left out " + line);
  for (const auto& [key, values] : values_left_out_)
    warn(fmt::format("left out {} of {}, first of {}", counted(values.count, "value"), graph::quoted_name(key),
                     values.first));
  if (!source_.sends_instants())
    for (const std::string& key : zoned_keys_)
      warn(
          fmt::format("this Neo4j sends {} without offsets, so a time in an hour that its zone repeats is taken for "
                      "the earlier one. The last release of 4.4 sends them.",
                      graph::quoted_name(key)));
  fmt::print("{} equals the source in nodes, relationships, values and schema ({}).\n",
             rules_left_out_.empty() && values_left_out_.empty() ? "The copy" : "Otherwise the copy",
             counted(rules_.size(), "definition"));
}

}  // namespace graft::tools
