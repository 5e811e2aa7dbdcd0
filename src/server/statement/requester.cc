#include "server/statement/requester.h"

#include <array>

#include "base/checksum.h"

namespace graft::server {

replication::Requester requester_of(const StatementSetting& setting, const Statement& first,
                                    std::shared_ptr<const Canceller> canceller, TimeLimit limit) {
  const std::array<uint64_t, 3> parts{checksum64(setting.user), setting.database->number(), checksum64(first.text)};
  auto interruption = [canceller = std::move(canceller), weak = first.entry, limit,
                       &clock = setting.services->clock]() -> std::optional<Error> {
    if (std::optional<Error> cancelled = canceller->error()) return cancelled;
    const std::shared_ptr<RunningTransaction> entry = weak.lock();
    if (entry == nullptr) return std::nullopt;
    if (entry->terminated()) return Error{ErrorCode::kTransactionTerminated, Canceller::kTerminatedMessage};
    if (limit.time == env::Duration(0) || clock.monotonic() - entry->origin().monotonic < limit.time)
      return std::nullopt;
    return Error{limit.code,
                 "The transaction reached its timeout while it waited for another one or for the disks, and was rolled "
                 "back. SHOW TRANSACTIONS tells which transactions block others."};
  };
  return {first.transaction_number, checksum64({reinterpret_cast<const char*>(parts.data()), sizeof(parts)}),
          std::move(interruption)};
}

}  // namespace graft::server
