#include "server/statement/requester.h"

#include <array>

#include "base/checksum.h"

namespace graft::server {
namespace {

uint64_t hash_in_setting(const StatementSetting& setting, uint64_t statement) {
  const std::array<uint64_t, 3> parts{checksum64(setting.user), setting.database->number(), statement};
  return checksum64({reinterpret_cast<const char*>(parts.data()), sizeof(parts)});
}

}  // namespace

replication::StatementTag tag_of(const StatementSetting& setting, const Statement& statement, const Prepared& prepared,
                                 uint64_t number) {
  replication::StatementTag tag{.number = number};
  if (statement.run != nullptr) tag.waits = {statement.run, &statement.run->waits};
  if (prepared == nullptr) return tag;
  tag.shape = std::make_shared<const std::string>(prepared->shape().text);  // must not keep a large plan alive
  tag.key = hash_in_setting(setting, prepared->shape().hash);
  return tag;
}

replication::Requester requester_of(const StatementSetting& setting, const Statement& statement) {
  replication::Requester requester =
      requester_of(setting, statement, statement.canceller, {statement.timeout, statement.timeout_code});
  if (statement.run != nullptr) requester.tag = tag_of(setting, statement, statement.run->prepared);
  return requester;
}

replication::Requester requester_of(const StatementSetting& setting, const Statement& first,
                                    std::shared_ptr<const Canceller> canceller, TimeLimit limit) {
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
  return {.transaction = first.transaction_number,
          .statement = hash_in_setting(setting, checksum64(first.text)),
          .interruption = std::move(interruption),
          .user = setting.identity()};
}

}  // namespace graft::server
