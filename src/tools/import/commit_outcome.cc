#include "tools/import/commit_outcome.h"

#include "base/checksum.h"
#include "tables/bad_input.h"

namespace graft::tools {
namespace {

// A receipt records the parameters, so the server tells these two uses of a key apart.
enum class KeyUse : int8_t { kProbe = -1, kEmptyTransaction = -2 };

Status commit_with_key(Client& client, const std::string& key, KeyUse use) {
  const graph::Map parameters{{"id", graph::Value::integer(static_cast<int64_t>(use))}};
  const auto work = [&] { return client.run("MATCH (n) WHERE id(n) = $id RETURN count(n)", parameters); };
  return Client::repeat_until_done([&] { return client.transaction(work, key); });
}

// If the key has no receipt, the probe stores its own. A commit that is still on its way then conflicts with the probe.
Result<bool> has_receipt_of_work(Client& client, const std::string& key) {
  const Status probed = commit_with_key(client, key, KeyUse::kProbe);
  if (probed.ok()) return false;
  if (probed.error().code == ErrorCode::kAlreadyCommitted) return true;
  return probed.error();
}

graph::Map parameters_of_witness(const CommitEvidence& evidence) {
  return {{"id", graph::Value::integer(static_cast<int64_t>(evidence.witness_id))}};
}

uint64_t digest_of_witness(const graph::List& row) { return checksum64(to_text(graph::Value::list(row))); }

}  // namespace

Status commit_empty_transaction(Client& client, const std::string& key) {
  return commit_with_key(client, key, KeyUse::kEmptyTransaction);
}

Status observe_witness(Client& client, CommitEvidence* evidence) {
  if (evidence->witness.empty()) return {};
  GRAFT_TRY_ASSIGN(const auto rows, client.rows(evidence->witness, parameters_of_witness(*evidence)));
  if (rows.empty()) evidence->witness.clear();
  else evidence->witness_digest = digest_of_witness(rows.front());
  return {};
}

Result<WitnessState> look_at_witness(Client& client, const CommitEvidence& evidence) {
  GRAFT_CHECK(!evidence.witness.empty());
  GRAFT_TRY_ASSIGN(const auto rows, client.rows_with_retries(evidence.witness, parameters_of_witness(evidence)));
  if (rows.empty()) return WitnessState::kMissing;
  return digest_of_witness(rows.front()) == evidence.witness_digest ? WitnessState::kSame : WitnessState::kChanged;
}

Result<bool> was_committed(Client& client, const CommitEvidence& evidence) {
  GRAFT_CHECK(!evidence.key.empty() && !evidence.earlier_key.empty());
  GRAFT_TRY_ASSIGN(const bool has_receipt, has_receipt_of_work(client, evidence.key));
  if (has_receipt) return true;
  // If an older receipt still exists after that probe, the missing one cannot have expired.
  GRAFT_TRY_ASSIGN(const bool keeps_receipts, has_receipt_of_work(client, evidence.earlier_key));
  if (keeps_receipts || !evidence.is_complete) return false;
  if (!evidence.witness.empty()) {
    GRAFT_TRY_ASSIGN(const WitnessState state, look_at_witness(client, evidence));
    if (state != WitnessState::kChanged) return state == WitnessState::kSame;
  }
  return bad_input(
      "the database no longer tells whether the import's last transaction was committed, because its "
      "idempotencyWindow has passed. Delete the imported data, and import it again");
}

}  // namespace graft::tools
