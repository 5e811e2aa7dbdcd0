#include "server/transaction/stepped_write.h"

#include "server/statement/admission.h"

namespace graft::server {

Result<AutocommitStatement::SteppedWrite::Step> AutocommitStatement::SteppedWrite::admit_step() {
  if (std::optional<Error> cancelled = owner_->statement_.canceller->error()) return *std::move(cancelled);
  GRAFT_TRY(admit_again(&owner_->setting_, owner_->statement_, *owner_->prepared_));
  return next_step();
}

void AutocommitStatement::SteppedWrite::run_step() {
  const Result<Step> step = admit_step();
  if (!step.ok()) return give_up(step.error());
  const bool is_visible = step->is_visible;
  const auto then = [self = shared_from_this(), is_visible](const Result<replication::CommitOutcome>& outcome) {
    if (!outcome.ok()) return self->give_up(outcome.error());
    self->owner_->has_had_effect_ |= is_visible;
    self->step_committed(*outcome);
  };
  // For the audit log only visible commits count: a client that leaves before the first one has changed nothing.
  if (std::optional<TransactionEntries>& audited = owner_->audited_)
    audited->note(Error{is_visible ? ErrorCode::kUnknownOutcome : ErrorCode::kCancelled, ""});
  owner_->services_.replica.autocommit(
      step->write, is_visible ? owner_->on_commit(then)
                              : owner_->flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit, then,
                                                                                   owner_->statement_.canceller));
}

}  // namespace graft::server
