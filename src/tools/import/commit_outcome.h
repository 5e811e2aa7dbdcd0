#pragma once

// Finds out whether a transaction was committed, although its client got no answer. docs/migrate/import.md

#include "tools/client/client.h"

namespace graft::tools {

// One entity that a transaction has created. It is described by values and never by a statement, because whoever can
// write to the working directory can write a journal.
struct Witness {
  enum class Kind : uint8_t { kNone, kNode, kRelationship };

  Kind kind = Kind::kNone;
  uint64_t id = 0;
  std::vector<std::string> labels;  // of a node
  std::vector<std::string> keys;    // of a node's properties
  uint64_t digest = 0;              // of the entity as the transaction saw it

  bool exists() const { return kind != Kind::kNone; }
};

// What a client knows of a transaction before it sends the commit.
struct CommitEvidence {
  std::string key;          // the transaction's idempotency key, which no other transaction has
  std::string earlier_key;  // that of an earlier committed transaction; its receipt expires first
  Witness witness;
  bool is_complete = false;  // the work has ended, so the commit may have been sent
};

// Commits a transaction that changes nothing, so that `key` can serve as CommitEvidence::earlier_key.
Status commit_empty_transaction(Client& client, const std::string& key);
// Call this last in the transaction. Sets the digest, or clears the witness if the user may not read the entity.
Status observe_witness(Client& client, CommitEvidence* evidence);

enum class WitnessState : uint8_t { kMissing, kChanged, kSame };
Result<WitnessState> look_at_witness(Client& client, const CommitEvidence& evidence);

// Whether the database shows a transaction that was committed: by the witness, or else by the receipt. A database that
// has been dropped or restored since then has neither.
Result<bool> is_still_stored(Client& client, const CommitEvidence& evidence);

// If the result is false, the transaction can no longer be committed. Fails if the cluster stays unavailable, or if the
// receipt has expired and the witness does not tell.
Result<bool> was_committed(Client& client, const CommitEvidence& evidence);

}  // namespace graft::tools
