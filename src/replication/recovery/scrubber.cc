#include "replication/recovery/scrubber.h"

#include <algorithm>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr env::Duration kMinPause = std::chrono::milliseconds(1);

}  // namespace

Scrubber::Scrubber(env::Duration interval, env::RoleHandle role, const env::Clock& clock,
                   std::function<storage::VersionRef()> newest, std::function<void(Error)> differs)
    : interval_(interval),
      role_(std::move(role)),
      clock_(clock),
      newest_(std::move(newest)),
      differs_(std::move(differs)),
      last_at_(clock.monotonic()) {}

void Scrubber::poll() {
  role_.post([this] { check(); });
}

void Scrubber::stop() {
  role_.post([this] {
    stopped_ = true;
    recount_.reset();
  });
}

void Scrubber::check() {
  GRAFT_CHECK(role_.is_current());
  if (stopped_ || recount_ || clock_.monotonic() - last_at_ < interval_) return;
  last_at_ = clock_.monotonic();
  storage::VersionRef version = newest_();
  if (!version) return;
  const auto turn = static_cast<uint64_t>(clock_.wall() / std::max(interval_, kMinPause));  // goes on after a restart
  recount_ = std::make_unique<graph::StateSumsRecount>(graph::GraphView(std::move(version)), turn);
  step();
}

void Scrubber::step() {
  GRAFT_CHECK(role_.is_current());
  if (!recount_) return;
  if (recount_->view().pin_cancelled())
    return recount_.reset();  // it kept too much memory pinned; a newer version is read later
  const env::Duration begun = clock_.monotonic();
  if (recount_->step(kSliceItems)) return finish();
  const env::Duration pause = std::max<env::Duration>(kPauseFactor * (clock_.monotonic() - begun), kMinPause);
  role_.post_after(pause, [this] { step(); });
}

void Scrubber::finish() {
  const std::string counted = recount_->sums().to_string();
  const std::string carried = graph::state_sums(recount_->view()).to_string();
  recount_.reset();
  if (counted == carried) return env::trace(env::TraceLevel::kInfo, "scrub", "all pages match the state sums");
  differs_(Error{ErrorCode::kCorruption,
                 fmt::format("the pages do not match the state sums: counted {}, expected {}", counted, carried)});
}

}  // namespace graft::replication
