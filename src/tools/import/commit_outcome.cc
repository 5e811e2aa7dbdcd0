#include "tools/import/commit_outcome.h"

#include "base/checksum.h"
#include "tables/bad_input.h"

namespace graft::tools {
namespace {

// A receipt records the parameters, so the server tells these two uses of a key apart.
enum class KeyUse : int8_t { kProbe = -1, kEmptyTransaction = -2 };

Status commit_with_key(Client& client, const std::string& key, KeyUse use) {
  const graph::Map parameters{{"id", graph::Value::integer(static_cast<int64_t>(use))}};
  // The answer has no rows. The server would withhold rows after a change of privileges, with kAlreadyCommitted.
  const auto work = [&] { return client.run("MATCH (n) WHERE id(n) = $id RETURN id(n)", parameters); };
  return Client::repeat_until_done([&] { return client.transaction(work, key); });
}

// If the key has no receipt, the probe stores its own. A commit that is still on its way then conflicts with the probe.
Result<bool> has_receipt_of_work(Client& client, const std::string& key) {
  const Status probed = commit_with_key(client, key, KeyUse::kProbe);
  if (probed.ok()) return false;
  if (probed.error().code == ErrorCode::kAlreadyCommitted) return true;
  return probed.error();
}

const char* statement_of_witness(const Witness& witness) {
  if (witness.kind == Witness::Kind::kRelationship)
    return "MATCH (a)-[n]->(b) WHERE id(n) = $id RETURN type(n), id(a), id(b)";
  return "MATCH (n) WHERE id(n) = $id AND all(label IN $labels WHERE label IN labels(n)) RETURN [key IN $keys | "
         "n[key]]";
}

graph::Map parameters_of_witness(const Witness& witness) {
  const auto list_of = [](const std::vector<std::string>& names) {
    graph::List values;
    for (const std::string& name : names) values.push_back(graph::Value::string(name));
    return graph::Value::list(std::move(values));
  };
  return {{"id", graph::Value::integer(static_cast<int64_t>(witness.id))},
          {"keys", list_of(witness.keys)},
          {"labels", list_of(witness.labels)}};
}

uint64_t digest_of_witness(const graph::List& row) { return checksum64(to_text(graph::Value::list(row))); }

}  // namespace

Status commit_empty_transaction(Client& client, const std::string& key) {
  return commit_with_key(client, key, KeyUse::kEmptyTransaction);
}

Status observe_witness(Client& client, CommitEvidence* evidence) {
  Witness& witness = evidence->witness;
  if (!witness.exists()) return {};
  GRAFT_TRY_ASSIGN(const auto rows, client.rows(statement_of_witness(witness), parameters_of_witness(witness)));
  if (rows.empty()) witness = {};
  else witness.digest = digest_of_witness(rows.front());
  return {};
}

Result<WitnessState> look_at_witness(Client& client, const CommitEvidence& evidence) {
  const Witness& witness = evidence.witness;
  GRAFT_CHECK(witness.exists());
  GRAFT_TRY_ASSIGN(const auto rows,
                   client.rows_with_retries(statement_of_witness(witness), parameters_of_witness(witness)));
  if (rows.empty()) return WitnessState::kMissing;
  return digest_of_witness(rows.front()) == witness.digest ? WitnessState::kSame : WitnessState::kChanged;
}

Result<bool> is_still_stored(Client& client, const CommitEvidence& evidence) {
  GRAFT_CHECK(!evidence.key.empty());
  if (evidence.witness.exists()) {
    GRAFT_TRY_ASSIGN(const WitnessState state, look_at_witness(client, evidence));
    if (state != WitnessState::kChanged) return state == WitnessState::kSame;
  }
  return has_receipt_of_work(client, evidence.key);
}

Result<bool> was_committed(Client& client, const CommitEvidence& evidence) {
  GRAFT_CHECK(!evidence.key.empty() && !evidence.earlier_key.empty());
  GRAFT_TRY_ASSIGN(const bool has_receipt, has_receipt_of_work(client, evidence.key));
  if (has_receipt) return true;
  // If an older receipt still exists after that probe, the missing one cannot have expired.
  GRAFT_TRY_ASSIGN(const bool keeps_receipts, has_receipt_of_work(client, evidence.earlier_key));
  if (keeps_receipts || !evidence.is_complete) return false;
  if (evidence.witness.exists()) {
    GRAFT_TRY_ASSIGN(const WitnessState state, look_at_witness(client, evidence));
    if (state != WitnessState::kChanged) return state == WitnessState::kSame;
  }
  return bad_input(
      "the database no longer tells whether the import's last transaction was committed, because its "
      "idempotencyWindow has passed. Delete the imported data, and import it again");
}

}  // namespace graft::tools
