#include "replication/maintenance/scheduler.h"

#include <algorithm>

#include "replication/commit/lane_jobs.h"

namespace graft::replication {

void MaintenanceScheduler::add(std::shared_ptr<MaintenanceJob> job) {
  Entry& entry = *entries_.emplace_back(std::make_unique<Entry>());
  entry.needs = job->needs();
  entry.job = std::move(job);
}

raft::Term MaintenanceScheduler::leading_term() const {
  const std::shared_ptr<Leadership> leadership = deps_.chain.leadership();
  return leadership == nullptr ? 0 : leadership->term;
}

void MaintenanceScheduler::set_term(raft::Term term) {
  GRAFT_CHECK(deps_.raft.is_current());
  const raft::Term before = std::exchange(term_, term);
  if (before == 0 || before == term) return;
  deps_.background.post([this] {
    for (const std::unique_ptr<Entry>& entry : entries_) {
      entry->job->on_leadership_lost();
      entry->due = env::Duration(0);
    }
  });
}

bool MaintenanceScheduler::is_due(const Entry& entry, env::Duration now) const {
  return entry.running_commits == 0 && now >= entry.due.load() && deps_.board.format() >= entry.needs.format;
}

std::vector<PeerProgram> MaintenanceScheduler::peer_programs() const {
  GRAFT_CHECK(deps_.raft.is_current());
  const PeerTransport& transport = deps_.transport;
  std::vector<PeerProgram> peers;
  for (const Member& member : deps_.board.cluster().members) {
    if (member.id == deps_.self) continue;
    peers.push_back({member, transport.connected(member.id) ? transport.format_of(member.id) : std::nullopt,
                     transport.text_libraries_of(member.id)});
  }
  return peers;
}

void MaintenanceScheduler::on_tick() {
  set_term(leading_term());
  if (term_ == 0 || round_is_queued_) return;
  const env::Duration now = deps_.clock.monotonic();
  if (std::ranges::none_of(entries_, [&](const auto& entry) { return is_due(*entry, now); })) return;
  round_is_queued_ = true;
  deps_.background.post([this, term = term_, peers = peer_programs()]() mutable {
    run_due_jobs(term, std::move(peers));
    round_is_queued_ = false;
  });
}

void MaintenanceScheduler::run_due_jobs(raft::Term term, std::vector<PeerProgram> peers) {
  GRAFT_CHECK(deps_.background.is_current());
  if (leading_term() != term) return;
  const env::Duration now = deps_.clock.monotonic();
  const std::optional<env::Duration> time = deps_.board.cluster_time();
  MaintenanceRound round{deps_.chain.applied().version, time.value_or(env::Duration(0)), std::move(peers), nullptr};
  for (const std::unique_ptr<Entry>& entry : entries_) {
    if (!is_due(*entry, now) || (entry->needs.time && !time)) continue;
    round.commit = std::bind_front(&MaintenanceScheduler::commit, this, std::ref(*entry));
    entry->due = now + entry->job->poll(round);
  }
}

void MaintenanceScheduler::commit(Entry& entry, graph::DatabaseNo database, MaintenanceRound::Work work) {
  auto done = [&entry, role = deps_.background](const Result<raft::LogIndex>& result) {
    role.post([&entry, committed = result.ok()] {
      if (committed) entry.due = env::Duration(0);
      --entry.running_commits;
    });
  };
  ++entry.running_commits;
  deps_.lane.submit(std::make_shared<SystemJob>(std::move(work), std::nullopt, std::move(done), database));
}

}  // namespace graft::replication
