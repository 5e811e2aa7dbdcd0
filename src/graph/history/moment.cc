#include "graph/history/moment.h"

#include <algorithm>

#include <fmt/format.h>

#include "graph/history/event_values.h"
#include "graph/history/time_limit.h"
#include "graph/read/dense_ids.h"
#include "graph/value/calendar.h"

namespace graft::graph {
namespace {

constexpr int64_t kMomentMicros = 1'000'000;

// Clamps to about 15,000 years before or after 1970, to avoid overflow.
int64_t micros_of(int64_t seconds, int32_t nanos) {
  constexpr int64_t kMost = 500'000'000'000;
  return std::clamp(seconds, -kMost, kMost) * kMomentMicros + nanos / 1000;
}

int64_t micros_of(const Duration& d) {
  constexpr int64_t kMostDays = 1'000'000, kAverageMonthSeconds = 2'629'746;
  const int64_t calendar = std::clamp(d.months, -kMostDays, kMostDays) * kAverageMonthSeconds +
                           std::clamp(d.days, -kMostDays, kMostDays) * kSecondsPerDay;
  return micros_of(calendar, 0) + micros_of(d.seconds, d.nanos);
}

Error before_the_window(const Value& moment, const HistoryState& state) {
  const bool timed = state.since_us != kUnknownTime && state.since_us != 0;
  return {ErrorCode::kArgument,
          fmt::format("The moment {} is before the history's window. The earliest state that can be read is AT {}{}. "
                      "The database's option `history` sets how much is kept.",
                      to_text(moment), state.base_tx, timed ? ", of " + to_text(time_value(state.since_us)) : "")};
}

}  // namespace

Result<TxId> commit_at(const GraphView& view, const Value& moment, uint64_t now_us) {
  HistoryCursor history(view.reader());
  const HistoryState state = readable_history(view, now_us);
  if (moment.type() == ValueType::kInteger) {
    const auto tx = static_cast<TxId>(moment.as_integer());
    if (moment.as_integer() < 0 || tx < state.base_tx) return before_the_window(moment, state);
    if (tx <= state.last_tx) return tx;
    return Error{ErrorCode::kArgument, fmt::format("There is no commit {}: the last one is {}.", tx, state.last_tx)};
  }
  const bool relative = moment.type() == ValueType::kDuration;
  if (!relative && moment.type() != ValueType::kDateTime) {
    return Error{ErrorCode::kArgument, fmt::format("{} is no moment: give a txId, a datetime with its zone, or a "
                                                   "negative duration such as -PT10M.",
                                                   to_text(moment))};
  }
  const auto now = static_cast<int64_t>(now_us);
  const int64_t time = relative ? now + micros_of(moment.as_duration())
                                : micros_of(moment.as_date_time().seconds, moment.as_date_time().nanos);
  // Clocks differ a little, between members and from the client's.
  constexpr int64_t kClockSkew = 60 * kMomentMicros;
  if (time > (relative ? now : std::max(now, static_cast<int64_t>(state.last_time_us)) + kClockSkew)) {
    return Error{ErrorCode::kArgument, fmt::format("The moment {} lies in the future.{}", to_text(moment),
                                                   relative ? " A duration must be negative, such as -PT10M." : "")};
  }
  const bool never_written = state.last_tx == 0 && DenseIds(view, EntityKind::kNode).size() == 0;
  const auto wanted = static_cast<uint64_t>(std::max<int64_t>(time, 0));
  if (wanted < state.since_us && !never_written) return before_the_window(moment, state);
  return history.seek_time(wanted) ? std::max(history.fragment().tx, state.base_tx) : state.base_tx;
}

}  // namespace graft::graph
