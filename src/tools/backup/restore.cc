#include "tools/backup/restore.h"

#include <algorithm>

#include <absl/time/time.h>
#include <fmt/format.h>

#include "backup/log_entry.h"
#include "tables/progress.h"

namespace graft::tools {
namespace {

class Restoration {
 public:
  Restoration(backup::Repository& repository, const backup::ClusterFiles& files, const RestoreTarget& target,
              SeedBuilder& builder)
      : repository_(repository), files_(files), target_(target), builder_(builder) {}

  Result<backup::Manifest> run() {
    GRAFT_TRY_ASSIGN(const backup::Moment chosen, choose_backup());
    GRAFT_TRY_ASSIGN(base_, repository_.manifest(chosen));
    reach_ = files_.reach(chosen.position.index);
    // Before the pages, which may take hours.
    GRAFT_TRY_ASSIGN(const raft::LogIndex last, find_last_entry());
    GRAFT_TRY(copy_pages());
    Progress progress("log entries", Progress::Unit::kRows, last - chosen.position.index);
    GRAFT_TRY(read_archive(repository_, files_, base_, last, [&](const raft::LogEntry& entry) -> Result<bool> {
      GRAFT_TRY(builder_.apply(entry));
      progress.advance(1);
      return true;
    }));
    return base_;
  }

 private:
  Result<backup::Moment> choose_backup() const {
    const backup::Moment* best = nullptr;
    for (const backup::Moment& candidate : files_.backups) {
      const replication::Position& at = candidate.position;
      if (target_.time == candidate.time) return candidate;
      if (target_.time && candidate.time > *target_.time) continue;
      if (target_.position && (at.epoch != target_.position->epoch || at.index > target_.position->index)) continue;
      // A later backup has an earlier state if its member was cut off.
      if (best == nullptr || best->position.index <= at.index) best = &candidate;
    }
    if (best != nullptr) return *best;
    return Error{ErrorCode::kNotFound,
                 "there is no backup from before that moment; the oldest is from " + describe(files_.backups.front())};
  }

  Result<raft::LogIndex> find_last_entry() {
    if (target_.time) return find_entry_at(*target_.time);
    if (target_.position && target_.position->index <= reach_) return target_.position->index;
    if (!target_.position && !gap()) return reach_;
    return beyond_the_archive();
  }

  // The entry before the first later one: the clocks of two leaders may differ, so the order of the log decides.
  Result<raft::LogIndex> find_entry_at(env::Duration time) {
    raft::LogIndex earliest = base_.moment.position.index;  // the last entry that is known not to be later
    if (time == base_.moment.time) return earliest;
    GRAFT_TRY(check_clock_of_base(time));
    raft::LogIndex last = earliest;  // the last entry with the same state as `earliest`
    bool found_later = false, found_untimed = false;
    GRAFT_TRY(read_archive(repository_, files_, base_, reach_, [&](const raft::LogEntry& entry) -> Result<bool> {
      const std::optional<env::Duration> written = backup::time_of(entry);
      found_later = written > time;
      if (found_later) return false;
      if (written) earliest = entry.index;
      found_untimed = !written && (found_untimed || backup::is_untimed_commit(entry));
      if (!found_untimed) last = entry.index;
      return true;
    }));
    if ((found_later && !found_untimed) || has_later_backup(time, earliest, last)) return last;
    if (!found_untimed) return beyond_the_archive();
    return Error{ErrorCode::kNotFound,
                 fmt::format("the commits after {} have no times, as the cluster wrote them in format 1, so the state "
                             "at that moment is unknown. Find the commit with `lgraph_backup commits`, and give the "
                             "bookmark before it as --at",
                             bookmark(last))};
  }

  // A backup is named by its member's clock. If that was slow, the backup has commits that are later than its name.
  Status check_clock_of_base(env::Duration time) {
    std::optional<env::Duration> written = std::chrono::microseconds(base_.last_entry_time_us);
    if (base_.last_entry_time_us == 0) {
      const auto archived = archived_time(repository_, files_, base_.moment.position.index);
      if (!archived.ok() && archived.error().code != ErrorCode::kCorruption) return archived.error();
      written = archived.ok() ? *archived : std::nullopt;
    }
    if (!written || *written <= time) return {};
    return Error{ErrorCode::kNotFound,
                 fmt::format("the members' clocks disagree about that moment: the backup of {} has a commit of {}. "
                             "Find the commit with `lgraph_backup commits`, and give the bookmark before it as --at",
                             describe(base_.moment), backup::time_text(*written))};
  }

  // Whether a backup proves that the cluster was still within [first, last] of its log at `time`.
  bool has_later_backup(env::Duration time, raft::LogIndex first, raft::LogIndex last) {
    for (const backup::Moment& later : files_.backups) {
      if (later.time < time) continue;
      if (later.position.index > last) return false;  // and any backup after it that has less was behind
      if (later.position.index < first) continue;
      const Result<backup::Manifest> manifest = repository_.manifest(later);
      if (manifest.ok() && manifest->unconfirmed == 0) return true;
    }
    return false;
  }

  std::string bookmark(raft::LogIndex index) const {
    return replication::Position{files_.cluster, base_.moment.position.epoch, index}.bookmark();
  }

  std::optional<backup::LogRange> gap() const {
    for (const backup::LogRange& segment : files_.segments) {
      if (segment.first > reach_) return backup::LogRange{files_.cluster, reach_ + 1, segment.first - 1};
    }
    return std::nullopt;
  }

  Error beyond_the_archive() const {
    const std::optional<backup::LogRange> missing = gap();
    std::string text = fmt::format("{}. The nearest earlier moment is --at {}",
                                   missing ? describe_gap(*missing) : "the log has not been archived up to that moment",
                                   bookmark(reach_));
    const auto later = std::ranges::find_if(
        files_.backups, [this](const backup::Moment& candidate) { return candidate.position.index > reach_; });
    if (later != files_.backups.end()) {
      text += fmt::format(
          "; the next backup is of {}. Moments between backups need `create --archive` or the servers' "
          "backup_archive",
          describe(*later));
    } else if (!missing) {
      text += fmt::format(". If the cluster still runs, archive the rest first: lgraph_backup create --archive --to {}",
                          repository_.store().location());
    }
    return {ErrorCode::kNotFound, text};
  }

  Status copy_pages() {
    Progress progress("restore", Progress::Unit::kBytes, base_.bytes);
    for (const backup::Slice& slice : base_.slices) {
      GRAFT_TRY(repository_.read_pages(slice, std::bind_front(&SeedBuilder::add_page, &builder_)));
      progress.advance(slice.bytes);
    }
    return builder_.end_pages(base_);
  }

  backup::Repository& repository_;
  const backup::ClusterFiles& files_;
  const RestoreTarget& target_;
  SeedBuilder& builder_;
  backup::Manifest base_;     // the backup that the restore begins with
  raft::LogIndex reach_ = 0;  // how far the archive leads from it
};

}  // namespace

std::optional<env::Duration> parse_zoned_time(const std::string& text) {
  if (text.find("infinite") != std::string::npos) return std::nullopt;  // Abseil takes these in any format
  // A space in a format stands for any number of them.
  for (const char* day : {"%Y-%m-%d%ET", "%Y-%m-%d "}) {
    for (const char* clock : {"%H:%M:%E*S", "%H:%M"}) {
      for (const char* zone : {" %Ez", " UTC"}) {
        absl::Time time;
        if (absl::ParseTime(std::string(day) + clock + zone, text, &time, nullptr))
          return env::Duration(absl::ToUnixNanos(time));
      }
    }
  }
  return std::nullopt;
}

Result<RestoreTarget> parse_restore_target(const std::string& text) {
  if (text.empty()) return RestoreTarget{};
  if (const auto position = replication::parse_bookmark(text); position.ok())
    return RestoreTarget{.position = *position};
  if (const std::optional<env::Duration> time = parse_zoned_time(text)) return RestoreTarget{.time = time};
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("--at is '{}': give a time with its zone (2026-01-31T12:00Z, 2026-01-31T13:00:30+01:00) "
                           "or a bookmark (graft:<cluster>:<epoch>:<index>)",
                           text)};
}

Result<backup::Manifest> restore_moment(backup::Repository& repository, const backup::ClusterFiles& files,
                                        const RestoreTarget& target, SeedBuilder& builder) {
  GRAFT_CHECK(!files.backups.empty() && (!target.position || target.position->cluster == files.cluster));
  return Restoration(repository, files, target, builder).run();
}

}  // namespace graft::tools
