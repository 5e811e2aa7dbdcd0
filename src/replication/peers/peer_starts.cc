#include "replication/peers/peer_starts.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/disk_space.h"
#include "env/trace.h"

namespace graft::replication {
namespace {

// A live member sends something twice a second; on a busy machine it may take this long.
constexpr env::Duration kAlive = std::chrono::seconds(1);

}  // namespace

void PeerStarts::use_file() {
  uses_file_ = true;
  const Result<bool> exists = fs_.exists(path_);
  if (!exists.ok() || !*exists) return;
  const Result<std::string> text = fs_.read_file(path_);
  Result<KnownStarts> known = text.ok() ? decode_known_starts(*text) : Result<KnownStarts>(text.error());
  if (known.ok()) {
    known_ = std::move(*known);
  } else {
    env::trace(env::TraceLevel::kWarning, "peers", "{} cannot be used: {}", path_, known.error().message);
  }
}

bool PeerStarts::another_answers(raft::MemberId id, const std::optional<std::string>& other) const {
  return other && reports_.silence_of(id) < kAlive;
}

std::optional<Refusal> PeerStarts::judge(const Hello& hello, const std::optional<std::string>& other) {
  GRAFT_CHECK(role_.is_current());
  if (!hello.history) return std::nullopt;
  const raft::MemberId id = hello.from.id;
  switch (known_.judge(id, hello.start, *hello.history, another_answers(id, other), reports_.applied(id))) {
    case KnownStarts::Verdict::kAccepted:
      if (known_.remember(id, hello.start)) store([](const Status&) {});
      return std::nullopt;
    case KnownStarts::Verdict::kSecondProcess:
      return Refusal{RefusalCode::kSecondProcess, describe_second_process(id, *other)};
    case KnownStarts::Verdict::kOutdated: break;
  }
  return Refusal{RefusalCode::kOutdated,
                 fmt::format("the data directory is a copy or an older state of node {}'s: node {} knows more of what "
                             "node {} has done",
                             id, self_, id)};
}

std::string PeerStarts::describe_second_process(raft::MemberId id, const std::string& other) const {
  return fmt::format(
      "node {} runs already, and node {} hears it: {}. One of the two data directories is a copy of the "
      "other: only one may be used as node {}",
      id, self_, other, id);
}

env::Duration PeerStarts::silence_before(raft::MemberId id, uint64_t start) const {
  const auto admitted = admissions_.find(id);
  if (admitted == admissions_.end()) return reports_.silence_of(id);
  if (admitted->second.start == start) return env::Duration::max();
  return std::min(reports_.silence_of(id), clock_.monotonic() - admitted->second.at);
}

void PeerStarts::admit(raft::MemberId id, uint64_t start, std::function<void(Status)> done) {
  GRAFT_CHECK(role_.is_current());
  known_.remember(id, start);
  admissions_[id] = {start, clock_.monotonic()};
  store(std::move(done));
}

// If the disk is full, this change is written with the next one. A failed sync must not be repeated.
void PeerStarts::store(std::function<void(Status)> done) {
  if (!uses_file_) return done({});
  background_.post([this, text = encode_known_starts(known_), done = std::move(done)]() mutable {
    if (!writable_) return;
    Status stored = env::replace_file(fs_, path_, text);
    writable_ = stored.ok() || env::lacks_room(stored);
    role_.post([this, stored = std::move(stored), done = std::move(done)]() mutable {
      if (!stored.ok() && !env::lacks_room(stored)) return failed_(std::move(stored).error());
      if (!stored.ok())
        env::trace(env::TraceLevel::kWarning, "peers", "{} is not up to date: {}", path_, stored.error().message);
      done(std::move(stored));
    });
  });
}

}  // namespace graft::replication
