#include "server/session/io_watch.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "env/trace.h"

namespace graft::server {
namespace {

constexpr env::Duration kInterval = std::chrono::milliseconds(250);

}  // namespace

IoWatch::IoWatch(env::TaskRunner& io, env::TaskRunner& watch, const env::Clock& clock, std::function<void()> on_silence)
    : io_(io), watch_(watch), clock_(clock), on_silence_(std::move(on_silence)) {}

void IoWatch::start() {
  watch_.post([this] { look(); });
}

void IoWatch::set_running(std::shared_ptr<Canceller> canceller) {
  GRAFT_CHECK(io_.is_current());
  MutexLock lock(mutex_);
  running_.swap(canceller);
}

void IoWatch::look() {
  GRAFT_CHECK(watch_.is_current());
  const env::Duration now = clock_.monotonic(), before = std::exchange(silence_, env::Duration(0));
  if (!asked_) {
    ask();
  } else {
    // A pause of the whole process is not an io stall, so each check counts for at most two intervals.
    silence_ = before + std::min(now - last_look_, 2 * kInterval);
    if (before < kLimit && silence_ >= kLimit) {
      std::shared_ptr<Canceller> guilty;
      {
        MutexLock lock(mutex_);
        guilty = running_;
      }
      if (guilty != nullptr)
        guilty->cancel(ErrorCode::kTimeout);  // which drivers do not retry: it must not visit the next leader
      env::trace(env::TraceLevel::kWarning, "server", "clients have had no answer for {} s",
                 std::chrono::duration_cast<std::chrono::seconds>(kLimit).count());
    }
    if (silence_ >= kLimit) on_silence_();
  }
  last_look_ = now;
  watch_.post_after(kInterval, [this] { look(); });
}

void IoWatch::ask() {
  asked_ = true;
  io_.post([this] { watch_.post([this] { asked_ = false; }); });
}

}  // namespace graft::server
