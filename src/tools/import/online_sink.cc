#include "tools/client/client.h"
#include "tools/formats/bad_input.h"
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
  bool online() const override { return true; }

  Status find_nodes(const std::string& label, const std::string& key, IdSpace* space) override {
    const std::string statement =
        fmt::format("MATCH (n:{0}) WHERE n.{1} IS NOT NULL RETURN n.{1}, id(n)", cypher_name(label), cypher_name(key));
    return client_.run(statement, {}, [&](const graph::List& row) -> Status {
      const Value id = id_key(row[0]);
      const auto node = static_cast<graph::NodeId>(row[1].as_integer());
      if (const graph::NodeId other = space->find(id); other != graph::kNoId && other != node)
        return bad_input("{}.{} cannot serve as an id: several nodes of the database have the value {}", label, key,
                         to_text(id));
      space->set(id, node);
      return {};
    });
  }

  // The server rejects a transaction as a whole, so bisect to find the offending rows.
  Status add(graph::EntityKind entity, ImportBatch* batch, bool continue_on_error) override {
    for (std::vector<Rows> pending = {batch->rows}; !pending.empty();) {
      const Rows rows = pending.back();
      pending.pop_back();
      const Status sent = client_.transaction_with_retries([&] { return send(entity, batch, rows); });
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

  static bool is_about_rows(ErrorCode code) {
    return code == ErrorCode::kConstraintViolation || code == ErrorCode::kEntityNotFound ||
           code == ErrorCode::kTransactionTooLarge;
  }

  static Error interrupted(Error error, Rows rows) {
    error.message += fmt::format("\nThe rows before line {} are in the database", rows.front().line);
    if (error.code == ErrorCode::kUnknownOutcome)
      error.message += fmt::format("; of those up to line {}, either all are or none", rows.back().line);
    error.message += '.';
    return error;
  }

  // Each row holds its position, endpoints and properties.
  static std::string statement_for(graph::EntityKind entity, const ImportBatch& batch, uint32_t names) {
    std::string pattern = cypher_labels(batch.names[names]) + " {";
    for (size_t i = 0; i < batch.keys.size(); ++i)
      pattern += fmt::format("{}{}: row[{}]", i == 0 ? "" : ", ", cypher_name(batch.keys[i]), i + 3);
    pattern += '}';
    if (entity == graph::EntityKind::kNode)
      return fmt::format("UNWIND $rows AS row CREATE (n{}) RETURN row[0], id(n)", pattern);
    return fmt::format(
        "UNWIND $rows AS row MATCH (a) WHERE id(a) = row[1] MATCH (b) WHERE id(b) = row[2] "
        "CREATE (a)-[{}]->(b) RETURN count(*)",
        pattern);
  }

  Status send(graph::EntityKind entity, ImportBatch* batch, Rows rows) {
    std::map<uint32_t, graph::List> by_names;
    for (size_t i = 0; i < rows.size(); ++i) {
      graph::List fields;
      for (uint64_t number : {i, rows[i].start, rows[i].end})
        fields.push_back(Value::integer(static_cast<int64_t>(number)));
      for (const Value& value : batch->properties(rows[i])) fields.push_back(value);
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
      GRAFT_TRY(client_.run(statement_for(entity, *batch, names), {{"rows", Value::list(std::move(list))}}, on_row));
    }
    return {};
  }

  Client client_;
};

}  // namespace

Result<std::unique_ptr<ImportSink>> make_online_sink(const Target& target) {
  GRAFT_TRY_ASSIGN(Client client, Client::connect(target, Client::Mode::kWrite));
  return {std::make_unique<OnlineSink>(std::move(client))};
}

}  // namespace graft::tools
