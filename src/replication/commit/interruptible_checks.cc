#include "replication/commit/interruptible_checks.h"

#include <optional>

#include "base/work_meter.h"
#include "graph/write/transaction.h"

namespace graft::replication {

Status check_interruptibly(graph::GraphTransaction& transaction, const Requester::Interruption& interruption,
                           absl::FunctionRef<Status()> check) {
  if (interruption == nullptr || !transaction.awaits_costly_checks()) return check();
  std::optional<Error> why;
  // The checks stop by themselves once they may cost nothing more.
  auto look = [&] {
    if (!why) why = interruption();
    if (why) transaction.limit_cost(graph::ReplayCost(0));
  };
  const WorkMeter::Scope meter([](void* owner) { (*static_cast<decltype(look)*>(owner))(); }, &look);
  Status status = check();
  if (!why) return status;
  transaction.limit_cost(std::nullopt);
  const ErrorCode code = why->code;
  if (code == ErrorCode::kCancelled || code == ErrorCode::kTransactionTerminated || code == ErrorCode::kOutOfMemory)
    return *std::move(why);
  return Error{code, "The transaction reached its timeout while its constraints were checked, and was rolled back."};
}

}  // namespace graft::replication
