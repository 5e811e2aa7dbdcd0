#include "tools/backup/restore.h"

#include <algorithm>

#include <absl/time/time.h>
#include <fmt/format.h>

#include "backup/archive.h"
#include "tools/client/progress.h"

namespace graft::tools {
namespace {

class Restoration {
 public:
  Restoration(backup::Repository& repository, const std::vector<backup::Moment>& backups, const RestoreTarget& target,
              SeedBuilder& builder)
      : repository_(repository), backups_(backups), target_(target), builder_(builder) {}

  Status run() {
    GRAFT_TRY_ASSIGN(const backup::Moment base, choose_backup());
    GRAFT_TRY_ASSIGN(segments_, repository_.segments());
    std::erase_if(segments_, [&](const backup::LogRange& segment) {
      return segment.cluster != base.position.cluster || segment.last <= base.position.index;
    });
    // Before the pages, which may take hours.
    GRAFT_TRY_ASSIGN(const raft::LogIndex last, find_last_entry(base));
    GRAFT_TRY(copy_pages(base));
    Progress progress("log entries", Progress::Unit::kRows, last - base.position.index);
    return read_log(base.position.index, last, [&](const raft::LogEntry& entry) -> Result<bool> {
      GRAFT_TRY(builder_.apply(entry));
      progress.advance(1);
      return true;
    });
  }

 private:
  Result<backup::Moment> choose_backup() const {
    const backup::Moment* best = nullptr;
    for (const backup::Moment& candidate : backups_) {
      const replication::Position& at = candidate.position;
      if (target_.time == candidate.time) return candidate;
      if (target_.time && candidate.time > *target_.time) continue;
      if (target_.position && (at.cluster != target_.position->cluster || at.index > target_.position->index)) continue;
      // A later backup has an earlier state if its member was cut off.
      if (best == nullptr || best->position.cluster != at.cluster || best->position.index <= at.index)
        best = &candidate;
    }
    if (best != nullptr) return *best;
    return Error{ErrorCode::kNotFound,
                 fmt::format("there is no backup {}from before that moment; the oldest is from {}",
                             target_.position ? "of that cluster " : "", describe(backups_.front()))};
  }

  Result<raft::LogIndex> find_last_entry(const backup::Moment& base) {
    replication::Position reach = base.position;
    reach.index = reach_of(segments_, base.position);
    if (target_.time) return find_entry_at(*target_.time, base, reach);
    if (target_.position && target_.position->index <= reach.index) return target_.position->index;
    if (!target_.position && !gap_after(reach)) return reach.index;
    return unreachable(reach);
  }

  // The entry before the first later one: the clocks of two leaders may differ, so the order of the log decides.
  Result<raft::LogIndex> find_entry_at(env::Duration time, const backup::Moment& base,
                                       const replication::Position& reach) {
    if (time == base.time) return base.position.index;
    raft::LogIndex last = base.position.index;
    GRAFT_TRY(read_log(last, reach.index, [&](const raft::LogEntry& entry) -> Result<bool> {
      if (time_of(entry) > time) return false;
      last = entry.index;
      return true;
    }));
    const auto shows_no_change = [&](const backup::Moment& later) {
      return later.time >= time && later.position.cluster == reach.cluster && later.position.index == last;
    };
    if (last < reach.index || std::ranges::any_of(backups_, shows_no_change)) return last;
    return unreachable(reach);
  }

  std::optional<backup::LogRange> gap_after(const replication::Position& reach) const {
    for (const backup::LogRange& segment : segments_) {
      if (segment.first > reach.index) return backup::LogRange{reach.cluster, reach.index + 1, segment.first - 1};
    }
    return std::nullopt;
  }

  Error unreachable(const replication::Position& reach) const {
    const std::optional<backup::LogRange> gap = gap_after(reach);
    std::string text =
        fmt::format("{}. The nearest earlier moment is --at {}",
                    gap ? describe_gap(*gap) : "the log has not been archived up to that moment", reach.bookmark());
    const auto later = std::ranges::find_if(backups_, [&](const backup::Moment& candidate) {
      return candidate.position.cluster == reach.cluster && candidate.position.index > reach.index;
    });
    if (later != backups_.end()) text += "; the next backup is of " + describe(*later);
    return {ErrorCode::kNotFound, text};
  }

  Status copy_pages(const backup::Moment& base) {
    GRAFT_TRY_ASSIGN(const backup::Manifest manifest, repository_.manifest(base));
    Progress progress("restore", Progress::Unit::kBytes, manifest.bytes);
    for (const backup::Slice& slice : manifest.slices) {
      GRAFT_TRY(repository_.read_pages(slice, std::bind_front(&SeedBuilder::add_page, &builder_)));
      progress.advance(slice.bytes);
    }
    return builder_.end_pages(manifest);
  }

  // Visits each entry of (after, last] once, until the visitor returns false. There is no gap in that range.
  Status read_log(raft::LogIndex after, raft::LogIndex last,
                  const std::function<Result<bool>(const raft::LogEntry&)>& visit) {
    for (const backup::LogRange& segment : segments_) {
      if (segment.last <= after || after == last) continue;
      GRAFT_TRY_ASSIGN(const std::vector<raft::LogEntry> entries, repository_.entries(segment));
      for (const raft::LogEntry& entry : entries) {
        if (entry.index <= after || entry.index > last) continue;
        GRAFT_TRY_ASSIGN(const bool more, visit(entry));
        if (!more) return {};
        after = entry.index;
      }
    }
    return {};
  }

  backup::Repository& repository_;
  const std::vector<backup::Moment>& backups_;
  const RestoreTarget& target_;
  SeedBuilder& builder_;
  std::vector<backup::LogRange> segments_;  // after the chosen backup
};

}  // namespace

Result<RestoreTarget> parse_restore_target(const std::string& text) {
  if (text.empty()) return RestoreTarget{};
  if (const auto position = replication::parse_bookmark(text); position.ok())
    return RestoreTarget{.position = *position};
  for (const char* format : {"%Y-%m-%dT%H:%M:%E*S%Ez", "%Y-%m-%d %H:%M:%E*S%Ez"}) {
    absl::Time time;
    if (absl::ParseTime(format, text, &time, nullptr))
      return RestoreTarget{.time = env::Duration(absl::ToUnixNanos(time))};
  }
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("--at is '{}': give a time with its zone (2026-01-31T12:00:00Z, 2026-01-31T13:00:00+01:00) "
                           "or a bookmark (graft:<cluster>:<epoch>:<index>)",
                           text)};
}

Status restore_moment(backup::Repository& repository, const std::vector<backup::Moment>& backups,
                      const RestoreTarget& target, SeedBuilder& builder) {
  GRAFT_CHECK(!backups.empty());
  return Restoration(repository, backups, target, builder).run();
}

}  // namespace graft::tools
