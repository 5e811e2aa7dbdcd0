#include "cypher/procedures/server_calls.h"

#include <algorithm>

#include <fmt/format.h>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

void ServerCalls::begin_run() {
  effects_passed_ = 0;
  pending_.reset();
}

std::unique_ptr<ProcedureRows> ServerCalls::rows_of(const ProcedureInfo& procedure, const ProcedureCall& call) {
  const bool by_server = procedure.server_side && (makes_bulk_changes_ || !procedure.bulk_change);
  const bool describes_member = !procedure.outputs.empty() && procedure.effects.only({Effect::kAsksMember});
  if (!by_server && !describes_member) return nullptr;
  if (const Rows* known = find(procedure, call.arguments)) return make_rows(*known);
  if (!may_interrupt_) return nullptr;
  call.query.room_for(bytes_);
  if (by_server) interrupt(procedure, call);
  if (observations_.size() >= kMaxCalls) return nullptr;
  Rows rows;
  const std::unique_ptr<ProcedureRows> source = procedure.call(call);
  for (std::vector<graph::Value> row; source != nullptr && source->next(&row); QueryContext::tick())
    rows.push_back(row);
  record({&procedure, call.arguments, nullptr}, rows, &observations_);
  return make_rows(std::move(rows));
}

const ServerCalls::Rows* ServerCalls::find(const ProcedureInfo& procedure, const std::vector<graph::Value>& arguments) {
  const auto matches = [&](const Answer& answer) {
    return answer.call.procedure == &procedure && answer.effects_before == effects_passed_ &&
           std::ranges::equal(answer.call.arguments, arguments,
                              [](const graph::Value& a, const graph::Value& b) { return graph::identical(a, b); });
  };
  if (effects_passed_ < effects_.size() && matches(effects_[effects_passed_])) return &effects_[effects_passed_++].rows;
  const auto found = std::ranges::find_if(observations_, matches);
  return found == observations_.end() ? nullptr : &found->rows;
}

void ServerCalls::interrupt(const ProcedureInfo& procedure, const ProcedureCall& call) {
  if (effects_passed_ < effects_.size()) {
    throw_error(ErrorCode::kProcedureCallFailed,
                fmt::format("The data from which the statement computes its calls of {} has changed since the first "
                            "call. Read the arguments first, and pass them as parameters.",
                            procedure.name));
  }
  if (calls_ >= kMaxCalls) {
    throw_error(ErrorCode::kProcedureCallFailed,
                fmt::format("A statement can make at most {} different calls that wait for the cluster, as {} does. "
                            "Use several statements.",
                            kMaxCalls, procedure.name));
  }
  ServerCall wanted{&procedure, call.arguments, nullptr};
  if (procedure.bulk_change) wanted.bulk_change = procedure.bulk_change(call.caller.view->catalog(), call.arguments);
  pending_ = std::move(wanted);
  // No clause or procedure can continue after a cancellation.
  call.query.request_cancel(ErrorCode::kCancelled);
  throw_error(ErrorCode::kCancelled, "The statement was cancelled while it called " + procedure.name);
}

void ServerCalls::answer(Rows rows, bool has_had_effect) {
  GRAFT_CHECK(pending_.has_value() && effects_passed_ == effects_.size());
  ++calls_;
  record(std::move(*pending_), std::move(rows), has_had_effect ? &effects_ : &observations_);
  pending_.reset();
}

void ServerCalls::record(ServerCall call, Rows rows, std::vector<Answer>* answers) {
  for (const graph::Value& argument : call.arguments) bytes_ += argument.heap_bytes();
  for (const std::vector<graph::Value>& row : rows) {
    for (const graph::Value& value : row) bytes_ += sizeof(value) + value.heap_bytes();
  }
  answers->push_back({std::move(call), std::move(rows), effects_passed_});
}

}  // namespace graft::cypher
