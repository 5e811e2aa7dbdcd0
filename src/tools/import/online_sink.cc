#include "base/checksum.h"
#include "graph/catalog/shape_rules.h"
#include "tables/bad_input.h"
#include "tools/client/client.h"
#include "tools/formats/cypher_text.h"
#include "tools/import/sink.h"

namespace graft::tools {

using graph::Value;

namespace {

class OnlineSink final : public ImportSink {
 public:
  explicit OnlineSink(ImportJournal& journal) : journal_(journal), client_(journal.client()) {}

  Status change_schema(const std::string& statement) override {
    Status done = Client::repeat_until_done([&] { return client_.run(statement); });
    for (ErrorCode exists :
         {ErrorCode::kConstraintAlreadyExists, ErrorCode::kIndexAlreadyExists, ErrorCode::kEquivalentRuleExists})
      if (!done.ok() && done.error().code == exists) return {};
    // An earlier run of the import may have added the same element types.
    if (done.ok() || !statement.contains("ALTER CURRENT GRAPH TYPE")) return done;
    const auto shown = client_.rows_with_retries("CYPHER 25 SHOW CURRENT GRAPH TYPE", {});
    return shown.ok() && graph::add_elements_statement(shown->at(0)[0].as_string()) == statement ? Status() : done;
  }

  Result<std::shared_ptr<const graph::CatalogData>> catalog() override {
    GRAFT_TRY_ASSIGN(const auto rows, client_.rows_with_retries("CALL db.exportCatalog() YIELD catalog", {}));
    GRAFT_TRY_ASSIGN(auto catalog, graph::CatalogData::decode(rows.at(0)[0].as_bytes()));
    return {std::move(catalog)};
  }
  ImportJournal* journal() override { return &journal_; }

  // The server rejects a transaction as a whole, so bisect to find the offending rows.
  Status add(graph::EntityKind entity, ImportBatch* batch, bool continue_on_error) override {
    GRAFT_TRY_ASSIGN(const Rows unsent, skip_stored_rows(batch));
    if (unsent.empty()) return {};
    for (std::vector<Rows> pending = {unsent}; !pending.empty();) {
      const Rows rows = pending.back();
      pending.pop_back();
      const Step step{.count = rows.size(), .digest = digest_of(rows)};
      const Status sent = journal_.commit(step, [&](Step* attempt) { return send(entity, batch, rows, attempt); });
      if (sent.ok()) continue;
      const char* const note = journal_.has_committed() ? "" : "\nNothing was imported.";
      if (!is_about_rows(sent.error().code)) return Error{sent.error().code, sent.error().message + note};
      if (rows.size() > 1) {
        pending.push_back(rows.subspan(rows.size() / 2));
        pending.push_back(rows.first(rows.size() / 2));
        continue;
      }
      rows.front().node = graph::kNoId;
      batch->reject(rows.front(), sent.error().message);
      if (!continue_on_error) break;
      journal_.note({.count = 1, .digest = step.digest, .result = sent.error().message, .is_refusal = true});
    }
    return {};
  }
  Status finish() override { return journal_.take_earlier_step() ? diverged() : Status(); }

 private:
  using Step = ImportJournal::Step;
  using Rows = std::span<ImportBatch::Row>;
  // A row of a request holds a node's position or a relationship's ends, then the common properties, and finally a map
  // of the rare ones, if any row has those.
  static size_t first_property_field(graph::EntityKind entity) { return entity == graph::EntityKind::kNode ? 1 : 2; }

  static bool is_about_rows(ErrorCode code) {
    return code == ErrorCode::kConstraintViolation || code == ErrorCode::kEntityNotFound ||
           code == ErrorCode::kTransactionTooLarge;
  }

  static Error diverged() {
    return bad_input(
        "the rows no longer give the nodes and relationships that the first run stored, because others have "
        "changed the nodes to which the rows refer. Undo that change, or delete the imported data");
  }

  // The journal has checked the files, so only the choice of the rows and their ends can differ between two runs.
  static uint64_t digest_of(Rows rows) {
    std::vector<uint64_t> words;
    words.reserve(3 * rows.size());
    for (const ImportBatch::Row& row : rows) words.insert(words.end(), {row.place, row.start, row.end});
    return checksum64({reinterpret_cast<const char*>(words.data()), words.size() * sizeof(uint64_t)},
                      rows.front().line);
  }

  // Gives the rows that an earlier run has stored or skipped their results of that run. Returns the other rows.
  Result<Rows> skip_stored_rows(ImportBatch* batch) {
    Rows rest = batch->rows;
    while (!rest.empty()) {
      const std::optional<Step> step = journal_.take_earlier_step();
      if (!step) break;
      if (step->count > rest.size() || digest_of(rest.first(step->count)) != step->digest) return diverged();
      if (step->is_refusal) batch->reject(rest.front(), step->result);
      size_t next = 0;
      for (const auto& [first, count] : step->nodes) {
        GRAFT_CHECK(next + count <= step->count);
        for (uint64_t i = 0; i < count; ++i) rest[next++].node = first + i;
      }
      rest = rest.subspan(step->count);
    }
    return rest;
  }

  static void describe_nodes(const ImportBatch& batch, Rows rows, Step* step) {
    for (const ImportBatch::Row& row : rows) {
      if (step->nodes.empty() || step->nodes.back().first + step->nodes.back().second != row.node)
        step->nodes.emplace_back(row.node, 0);
      ++step->nodes.back().second;
    }
    const ImportBatch::Row& row = rows.front();
    step->evidence.witness = {.kind = Witness::Kind::kNode, .id = row.node, .labels = batch.names[row.names]};
    for (const uint32_t key : std::span(batch.value_keys).subspan(row.first_value, row.value_count))
      step->evidence.witness.keys.push_back((*batch.keys)[key]);
  }

  // Keys that at least half of the rows have get a field in each row, which is the faster way; the others go into a
  // map. So a request grows with its values, not with rows times keys. Returns the fields by the keys' places.
  static std::map<uint32_t, size_t> common_keys(const ImportBatch& batch, Rows rows, size_t first_field) {
    std::map<uint32_t, size_t> counts, fields;
    for (const ImportBatch::Row& row : rows)
      for (size_t i = 0; i < row.value_count; ++i) ++counts[batch.value_keys[row.first_value + i]];
    for (const auto& [key, count] : counts)
      if (2 * count >= rows.size()) fields.emplace(key, first_field + fields.size());
    return fields;
  }

  static std::string statement_for(graph::EntityKind entity, const ImportBatch& batch, uint32_t names,
                                   const std::map<uint32_t, size_t>& common, bool has_rare_keys) {
    std::string pattern = cypher_labels(batch.names[names]) + " {";
    for (const auto& [key, field] : common)
      pattern += fmt::format("{}{}: row[{}]", field == first_property_field(entity) ? "" : ", ",
                             graph::quoted_name((*batch.keys)[key]), field);
    pattern += '}';
    const std::string rare =
        has_rare_keys ? fmt::format("SET n += row[{}] ", first_property_field(entity) + common.size()) : "";
    if (entity == graph::EntityKind::kNode)
      return fmt::format("UNWIND $rows AS row CREATE (n{}) {}RETURN row[0], id(n)", pattern, rare);
    return fmt::format(
        "UNWIND $rows AS row MATCH (a) WHERE id(a) = row[0] MATCH (b) WHERE id(b) = row[1] "
        "CREATE (a)-[n{}]->(b) {}RETURN count(*)",
        pattern, rare);
  }

  // With a step, the last relationship becomes its witness. That row is sent alone, since asking for ids slows the
  // others.
  Status create_relationships(const std::string& statement, graph::List rows, Step* step) {
    const auto create = [&](const std::string& text, graph::List part) -> Result<graph::List> {
      const int64_t count = std::ssize(part);
      GRAFT_TRY_ASSIGN(const auto answer, client_.rows(text, {{"rows", Value::list(std::move(part))}}));
      if (answer.at(0)[0].as_integer() != count)
        return Error{ErrorCode::kEntityNotFound, "one of its nodes has been deleted"};
      return answer.front();
    };
    const Value last = rows.back();
    if (step != nullptr) rows.pop_back();
    if (!rows.empty()) GRAFT_TRY(create(statement, std::move(rows)));
    if (step == nullptr) return {};
    GRAFT_TRY_ASSIGN(const graph::List answer, create(statement + ", max(id(n))", {last}));
    step->evidence.witness = {.kind = Witness::Kind::kRelationship,
                              .id = static_cast<uint64_t>(answer[1].as_integer())};
    return {};
  }

  Status update(graph::EntityKind entity, const ImportBatch& batch, Rows rows) {
    const bool nodes = entity == graph::EntityKind::kNode;
    std::map<uint32_t, graph::List> by_names;
    for (ImportBatch::Row& row : rows) {
      if (row.stored == graph::kNoId) continue;
      if (nodes) row.node = row.stored;
      graph::Map properties;
      for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
        properties.emplace_back((*batch.keys)[batch.value_keys[at]], batch.values[at]);
      const auto given = std::span(batch.value_keys).subspan(row.first_value, row.value_count);
      for (uint32_t key = 0; batch.has_true_nulls && key < batch.keys->size(); ++key)
        if (!std::ranges::contains(given, key)) properties.emplace_back((*batch.keys)[key], Value());
      by_names[row.names].push_back(
          Value::list({Value::integer(static_cast<int64_t>(row.stored)), Value::map(std::move(properties))}));
    }
    for (auto& [names, list] : by_names) {
      const std::string labels = cypher_labels(batch.names[names]);
      const std::string statement =
          fmt::format("UNWIND $rows AS row MATCH {} WHERE id(n) = row[0] SET n += row[1]{} RETURN count(*)",
                      nodes ? "(n)" : "()-[n]->()", nodes && batch.names[names].size() > 1 ? ", n" + labels : "");
      const int64_t count = std::ssize(list);
      GRAFT_TRY_ASSIGN(const auto answer, client_.rows(statement, {{"rows", Value::list(std::move(list))}}));
      if (answer.at(0)[0].as_integer() != count)
        return Error{ErrorCode::kEntityNotFound, "what it updates has been deleted"};
    }
    return {};
  }

  Status send(graph::EntityKind entity, ImportBatch* batch, Rows rows, Step* step) {
    GRAFT_TRY(update(entity, *batch, rows));
    const std::map<uint32_t, size_t> common = common_keys(*batch, rows, first_property_field(entity));
    const bool has_rare_keys = std::ranges::any_of(rows, [&](const ImportBatch::Row& row) {
      const auto keys = std::span(batch->value_keys).subspan(row.first_value, row.value_count);
      return std::ranges::any_of(keys, [&](uint32_t key) { return !common.contains(key); });
    });
    std::map<uint32_t, graph::List> by_names;
    for (size_t i = 0; i < rows.size(); ++i) {
      if (rows[i].stored != graph::kNoId) continue;
      graph::List fields(first_property_field(entity) + common.size() + (has_rare_keys ? 1 : 0));
      fields[0] = Value::integer(static_cast<int64_t>(entity == graph::EntityKind::kNode ? i : rows[i].start));
      if (entity == graph::EntityKind::kRelationship) fields[1] = Value::integer(static_cast<int64_t>(rows[i].end));
      graph::Map rare;
      for (size_t at = rows[i].first_value; at < rows[i].first_value + rows[i].value_count; ++at) {
        if (const auto field = common.find(batch->value_keys[at]); field != common.end())
          fields[field->second] = batch->values[at];
        else rare.emplace_back((*batch->keys)[batch->value_keys[at]], batch->values[at]);
      }
      if (has_rare_keys) fields.back() = Value::map(std::move(rare));
      by_names[rows[i].names].push_back(Value::list(std::move(fields)));
    }
    for (auto& [names, list] : by_names) {
      const std::string statement = statement_for(entity, *batch, names, common, has_rare_keys);
      if (entity == graph::EntityKind::kRelationship) {
        GRAFT_TRY(create_relationships(statement, std::move(list), names == by_names.rbegin()->first ? step : nullptr));
        continue;
      }
      GRAFT_TRY(client_.run(statement, {{"rows", Value::list(std::move(list))}}, [&](const graph::List& answer) {
        const int64_t number = answer[0].as_integer();
        GRAFT_CHECK(number >= 0 && number < std::ssize(rows));
        rows[number].node = static_cast<graph::NodeId>(answer[1].as_integer());
        return Status();
      }));
    }
    if (entity == graph::EntityKind::kNode) describe_nodes(*batch, rows, step);
    return {};
  }

  ImportJournal& journal_;
  Client& client_;
};

}  // namespace

Result<Client> connect_for_import(const Target& target) {
  GRAFT_TRY_ASSIGN(Client client, Client::connect(target, Client::Mode::kWrite));
  if (target.database.find('@') != std::string::npos)
    return bad_input("{} is the past, which is read-only: leave out @ and the moment", target.database);
  // Before the files are read.
  if (const Status found = client.run("CALL db.labels()");
      !found.ok() && found.error().code == ErrorCode::kDatabaseNotFound) {
    return bad_input("{} To create it, run CREATE DATABASE {} in lgraph_cli.", found.error().message,
                     target.database.empty() ? "NAME" : graph::quoted_name(target.database));
  }
  return client;
}

std::unique_ptr<ImportSink> make_online_sink(ImportJournal& journal) { return std::make_unique<OnlineSink>(journal); }

}  // namespace graft::tools
