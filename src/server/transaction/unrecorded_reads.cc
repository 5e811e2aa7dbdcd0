#include "server/transaction/unrecorded_reads.h"

#include <algorithm>
#include <utility>

#include "server/transaction/transaction_history.h"

namespace graft::server {
namespace {

constexpr size_t kMaxUnrecordedBytes = size_t{1} << 20;  // small, because this memory is not charged to any pool
constexpr uint64_t kRowsDroppedAtOnce = 1024;

}  // namespace

bool UnrecordedReads::has_room_for(const Statement& statement, const cypher::PreparedQuery& prepared) const {
  return bytes_ + kept_bytes(statement) + prepared.memory_bytes() <= kMaxUnrecordedBytes;
}

void UnrecordedReads::add(const StatementSetting& setting, std::shared_ptr<const Statement> statement,
                          const StatementResult& result) {
  bytes_ += kept_bytes(*statement) + result.prepared()->memory_bytes();
  entries_.push_back({setting, std::move(statement), result.prepared(), result.told()});
}

Status UnrecordedReads::record(const graph::GraphTransaction& transaction, const Statement& write) {
  if (entries_.empty()) return {};
  GRAFT_CHECK(!transaction.has_changes());
  const PastVersions::View all(std::shared_ptr<void>(), &transaction.view().everything());
  for (const Entry& entry : std::exchange(entries_, {})) {
    Statement statement = *entry.statement;
    statement.timeout = write.timeout;
    statement.timeout_code = write.timeout_code;
    StatementResult result(entry.setting, entry.prepared, write.canceller);
    result.start(statement, visible_part(all, entry.setting));
    const uint64_t wanted = entry.told->all_produced ? UINT64_MAX : entry.told->rows_produced;
    Status status;
    while (status.ok() && !result.done() && result.told()->rows_produced < wanted) {
      status = result.produce(std::min(kRowsDroppedAtOnce, wanted - result.told()->rows_produced), 1);
      result.rows().clear();
    }
    result.abandon();
    GRAFT_TRY(std::move(status));
  }
  bytes_ = 0;
  return {};
}

}  // namespace graft::server
