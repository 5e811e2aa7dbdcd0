#include "tables/bad_input.h"
#include "tools/client/client.h"
#include "tools/formats/cypher_text.h"
#include "tools/import/sink.h"

namespace graft::tools {

using graph::Value;

namespace {

class OnlineSink final : public ImportSink {
 public:
  explicit OnlineSink(Client client) : client_(std::move(client)) {}

  Status change_schema(const std::string& statement) override {
    Status done = client_.run(statement);
    for (ErrorCode exists :
         {ErrorCode::kConstraintAlreadyExists, ErrorCode::kIndexAlreadyExists, ErrorCode::kEquivalentRuleExists})
      if (!done.ok() && done.error().code == exists) return {};
    return done;
  }

  Result<std::shared_ptr<const graph::CatalogData>> catalog() override {
    GRAFT_TRY_ASSIGN(const auto rows, client_.rows("CALL db.exportCatalog() YIELD catalog"));
    GRAFT_TRY_ASSIGN(auto catalog, graph::CatalogData::decode(rows.at(0)[0].as_bytes()));
    return {std::move(catalog)};
  }
  Client* database() override { return &client_; }
  bool has_committed() const override { return has_committed_; }

  // The server rejects a transaction as a whole, so bisect to find the offending rows.
  Status add(graph::EntityKind entity, ImportBatch* batch, bool continue_on_error) override {
    for (std::vector<Rows> pending = {batch->rows}; !pending.empty();) {
      const Rows rows = pending.back();
      pending.pop_back();
      const Status sent = client_.transaction_with_retries([&] { return send(entity, batch, rows); });
      has_committed_ = has_committed_ || sent.ok() || sent.error().code == ErrorCode::kUnknownOutcome;
      if (sent.ok()) continue;
      if (!is_about_rows(sent.error().code)) return interrupted(sent.error(), rows);
      if (rows.size() > 1) {
        pending.push_back(rows.subspan(rows.size() / 2));
        pending.push_back(rows.first(rows.size() / 2));
        continue;
      }
      rows.front().node = graph::kNoId;
      batch->reject(rows.front(), sent.error().message);
      if (!continue_on_error) break;
    }
    return {};
  }
  Status finish() override { return {}; }

 private:
  using Rows = std::span<ImportBatch::Row>;
  // A row of a request holds its position, its ends, a map of its rare properties, and then the common ones.
  static constexpr size_t kFirstPropertyField = 4;

  static bool is_about_rows(ErrorCode code) {
    return code == ErrorCode::kConstraintViolation || code == ErrorCode::kEntityNotFound ||
           code == ErrorCode::kTransactionTooLarge;
  }

  Error interrupted(Error error, Rows rows) const {
    if (!has_committed_) return {error.code, error.message + "\nNothing was imported."};
    error.message += fmt::format("\nThe rows before line {} are in the database", rows.front().line);
    if (error.code == ErrorCode::kUnknownOutcome)
      error.message += fmt::format("; of those up to line {}, either all are or none", rows.back().line);
    error.message += '.';
    return error;
  }

  // Keys that at least half of the rows have get a field in each row, which is the faster way; the others go into a
  // map. So a request grows with its values, not with rows times keys. Returns the fields by the keys' places.
  static std::map<uint32_t, size_t> common_keys(const ImportBatch& batch, Rows rows) {
    std::map<uint32_t, size_t> counts, fields;
    for (const ImportBatch::Row& row : rows)
      for (size_t i = 0; i < row.value_count; ++i) ++counts[batch.value_keys[row.first_value + i]];
    for (const auto& [key, count] : counts)
      if (2 * count >= rows.size()) fields.emplace(key, kFirstPropertyField + fields.size());
    return fields;
  }

  static std::string statement_for(graph::EntityKind entity, const ImportBatch& batch, uint32_t names,
                                   const std::map<uint32_t, size_t>& common, bool has_rare_keys) {
    std::string pattern = cypher_labels(batch.names[names]) + " {";
    for (const auto& [key, field] : common)
      pattern += fmt::format("{}{}: row[{}]", field == kFirstPropertyField ? "" : ", ",
                             graph::quoted_name((*batch.keys)[key]), field);
    pattern += '}';
    const char* rare = has_rare_keys ? "SET n += row[3] " : "";
    if (entity == graph::EntityKind::kNode)
      return fmt::format("UNWIND $rows AS row CREATE (n{}) {}RETURN row[0], id(n)", pattern, rare);
    return fmt::format(
        "UNWIND $rows AS row MATCH (a) WHERE id(a) = row[1] MATCH (b) WHERE id(b) = row[2] "
        "CREATE (a)-[n{}]->(b) {}RETURN count(*)",
        pattern, rare);
  }

  Status send(graph::EntityKind entity, ImportBatch* batch, Rows rows) {
    const std::map<uint32_t, size_t> common = common_keys(*batch, rows);
    bool has_rare_keys = false;
    std::map<uint32_t, graph::List> by_names;
    for (size_t i = 0; i < rows.size(); ++i) {
      graph::List fields;
      for (uint64_t number : {i, rows[i].start, rows[i].end})
        fields.push_back(Value::integer(static_cast<int64_t>(number)));
      fields.resize(kFirstPropertyField + common.size());
      graph::Map rare;
      for (size_t at = rows[i].first_value; at < rows[i].first_value + rows[i].value_count; ++at) {
        if (const auto field = common.find(batch->value_keys[at]); field != common.end())
          fields[field->second] = batch->values[at];
        else rare.emplace_back((*batch->keys)[batch->value_keys[at]], batch->values[at]);
      }
      has_rare_keys = has_rare_keys || !rare.empty();
      fields[kFirstPropertyField - 1] = Value::map(std::move(rare));
      by_names[rows[i].names].push_back(Value::list(std::move(fields)));
    }
    for (auto& [names, list] : by_names) {
      const auto on_row = [&, count = std::ssize(list)](const graph::List& answer) -> Status {
        const int64_t number = answer[0].as_integer();
        if (entity == graph::EntityKind::kRelationship)
          return number == count ? Status() : Error{ErrorCode::kEntityNotFound, "one of its nodes has been deleted"};
        GRAFT_CHECK(number >= 0 && number < std::ssize(rows));
        rows[number].node = static_cast<graph::NodeId>(answer[1].as_integer());
        return {};
      };
      GRAFT_TRY(client_.run(statement_for(entity, *batch, names, common, has_rare_keys),
                            {{"rows", Value::list(std::move(list))}}, on_row));
    }
    return {};
  }

  Client client_;
  bool has_committed_ = false;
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

Result<std::unique_ptr<ImportSink>> make_online_sink(const Target& target) {
  GRAFT_TRY_ASSIGN(Client client, connect_for_import(target));
  return {std::make_unique<OnlineSink>(std::move(client))};
}

}  // namespace graft::tools
