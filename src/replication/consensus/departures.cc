#include "replication/consensus/departures.h"

#include <utility>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr const char* kClientsHaveLeft = "left";
constexpr env::Duration kLeaveRequestInterval = std::chrono::milliseconds(200);
// Longer than a call that times out, and than the election after which a client repeats its removal.
constexpr env::Duration kLeaveRequestLifetime = std::chrono::seconds(5);
// A member ends its own wait sooner, unless its threads hang.
constexpr env::Duration kLongestDeparture = kLongestRequestAtStop + kLongestSilenceAtStop;

}  // namespace

Status RemovalRequest::check_wanted() const {
  const std::optional<Error> why = interruption ? interruption() : std::nullopt;
  if (!why) return {};
  return Error{why->code, fmt::format("The statement was terminated or has timed out, so node {} stays a member.", id)};
}

void Departures::begin(RemovalRequest request, std::function<void(Done)> remove, Done done) {
  if (Status serving = board_.check_serving(); !serving.ok()) return done(std::move(serving));
  removals_.push_back(std::make_shared<Removal>(std::move(request), std::move(remove), std::move(done),
                                                clock_.monotonic() + kLongestDeparture));
}

void Departures::ask(const std::shared_ptr<Removal>& removal) {
  const auto take_answer = [removal, &clock = clock_](const Result<std::string>& answer) {
    removal->has_answered |= answer.ok();
    removal->has_left |= answer.ok() ? *answer == kClientsHaveLeft : !removal->has_answered;
    if (removal->has_answered) removal->next_request = clock.monotonic() + kLeaveRequestInterval;
  };
  removal->next_request = env::Duration::max();
  if (removal->request.id == board_.self()) return take_answer(answer());
  if (board_.presence(removal->request.id).is_away(clock_.monotonic()) ||
      !directory_.call(removal->request.id, CallKind::kLeave, "", take_answer))
    removal->has_left = true;
}

std::string Departures::answer() {
  if (board_.halted()) return kClientsHaveLeft;
  returns_at_ = clock_.monotonic() + kLeaveRequestLifetime + board_.latency().failover();
  if (is_drained_ == nullptr) {
    env::trace(env::TraceLevel::kInfo, "replica", "node {} is about to be removed, and lets its clients leave",
               board_.self());
    board_.set_leaving();
    is_drained_ = std::make_shared<std::atomic<bool>>(drain_ == nullptr);
    if (drain_ != nullptr) drain_([is_drained = is_drained_] { *is_drained = true; });
  }
  return *is_drained_ ? kClientsHaveLeft : "";
}

void Departures::on_tick() {
  if (removals_.empty() && is_drained_ == nullptr) return;
  const env::Duration now = clock_.monotonic();
  std::erase_if(removals_, [](const std::shared_ptr<Removal>& removal) { return removal->has_ended.load(); });
  for (const std::shared_ptr<Removal>& removal : std::vector(removals_)) {  // a callback may begin another removal
    if (now >= removal->next_request) ask(removal);
    if (removal->remove == nullptr) continue;
    if (Status wanted = removal->request.check_wanted(); !wanted.ok()) {
      removal->remove = nullptr;
      removal->has_ended = true;
      removal->done(std::move(wanted));
      continue;
    }
    if (!removal->has_left && now < removal->deadline) continue;
    std::exchange(removal->remove, nullptr)([removal](Status removed) {
      removal->has_ended = true;
      removal->done(std::move(removed));
    });
  }
  if (is_drained_ == nullptr || now < returns_at_) return;
  env::trace(env::TraceLevel::kInfo, "replica", "node {} has not been removed, and takes clients again", board_.self());
  is_drained_ = nullptr;
  board_.take_back_leaving();
}

void Departures::abandon(const Error& error) {
  for (const std::shared_ptr<Removal>& removal : std::exchange(removals_, {})) {
    if (removal->remove != nullptr) removal->done(error);
  }
}

}  // namespace graft::replication
