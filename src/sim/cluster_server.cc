// A server on a machine's simulated doors, and its configuration.
#include <algorithm>

#include "graph/access/access_records.h"
#include "graph/access/password.h"
#include "graph/access/password_cost.h"
#include "server/server.h"
#include "sim/cluster.h"

namespace graft::sim {
namespace {

constexpr uint16_t kRaftPort = 9687;

std::string admin_record() {
  SimRandom salt(1);
  return graph::encode_user(
      {.password_hash = graph::hash_password(kPassword, salt), .roles = {std::string(graph::kAdminRole)}});
}

server::ServerPlatform simulated_platform(SimProcess& process) {
  server::ServerPlatform platform;
  platform.available_memory_bytes = [] { return uint64_t{0}; };  // the simulated disks need no cache
  platform.disk_waits = [&process, waits = int64_t{0}]() mutable {
    return waits += process.random().chance(0.2) ? 1 : 0;
  };
  platform.processor_time = [](env::TaskRunner& role) { return dynamic_cast<SimTaskRunner&>(role).processor_time(); };
  platform.stop_role = [](env::TaskRunner&) {};  // a server is destroyed after its process has died
  platform.workers_can_wait = false;             // all roles of all members share one thread
  return platform;
}

// As on a machine whose graph is larger than its memory.
void keep_evicting(SimProcess& process, env::ModelPageCache& cache) {
  ++cache.evictions;
  process.watch.post_after(std::chrono::milliseconds(700), [&process, &cache] { keep_evicting(process, cache); });
}

}  // namespace

replication::Member SimCluster::member(int i, bool learner) const {
  const Machine& m = *machines_[static_cast<size_t>(i)];
  replication::Member member;
  member.id = m.id;
  member.ip = m.host;
  member.bolt_port = kBoltPort;
  member.bolt_raft_port = kRaftPort;
  member.learner = learner;
  return member;
}

server::Config SimCluster::config(const Machine& own) const {
  server::Config config;
  config.directory = "/data";
  config.audit_log_dir = kAuditDirectory;
  config.host = own.host;
  config.zone = own.zone;
  config.leader_priority = own.leader_priority;
  config.bolt_port = kBoltPort;
  config.bolt_raft_port = kRaftPort;
  config.bolt_raft_node_id = own.id;
  config.reservation_timeout_ms = ignores_reservations_ ? 0 : static_cast<uint32_t>(kReservationTimeout.count());
  std::vector<replication::Member>& peers = config.bolt_raft_init_peers;
  // As docs/operate/members.md prescribes, a newcomer lists the current members, because the founders may all be
  // removed.
  for (const auto& m : machines_) {
    const bool listed = std::ranges::find(peers, m->id, &replication::Member::id) != peers.end();
    if (((own.founder ? m->founder : m->member) || m.get() == &own) && !listed)
      peers.push_back(member(m->number, false));
  }
  // Far above any workload's needs. Statements measure the real heap, which must not influence a simulated run.
  server::fill_memory_limits(uint64_t{16} << 30, &config);
  return config;
}

replication::ReplicaOptions SimCluster::options(const Machine& m, const server::Config& config) const {
  replication::ReplicaOptions o = server::replica_options(config);
  o.default_password_record = admin_record();
  // Small limits, so that a short run sees checkpoints, compaction and snapshots.
  o.checkpoint_log_bytes = (seed_ / 3 % 2 == 0 ? 64 : 8) * uint64_t{1024};
  o.checkpoint_dirty_bytes = 1 << 20;
  o.checkpoint_interval = std::chrono::seconds(3);
  o.scrub_interval = std::chrono::seconds(2);
  o.log_segment_bytes = 12 << 10;
  // Damage may go unnoticed for long, and the only whole member may fall behind meanwhile.
  if (m.needs_log) o.kept_log_bytes = uint64_t{1} << 40;
  o.store.map_reserve_bytes = uint64_t{1} << 30;
  o.store.move_all_every = seed_ % 2 == 0 ? 5 : 0;  // a store this small is never worth compacting
  o.store.min_cold_bytes = 0;
  o.cold_writes = {.writes_until_warm = 3, .min_announced_pages = 6};
  if (seed_ % 3 == 1) o.checkpoint_in_runs_bytes = 0;
  // Reported a moment later, since checkers discard their findings while they read a damaged store.
  o.store.on_use_after_free = [&process = *m.process, &report = report_, &m](const Error& error) {
    process.scheduler().after(Duration(0), [&report, text = m.host + ": " + error.message] { report.violation(text); });
  };
  o.max_in_index_slice = seed_ % 2 == 0 ? 24 : 96;
  // In one of three runs most commits reach the log in parts, and in another the larger ones do.
  const uint64_t large_bytes[] = {o.large_bytes, 48, 160};
  if (tiny_parts_) o.large_bytes = large_bytes[seed_ % 3];
  if (tiny_parts_ && seed_ % 6 >= 4) o.huge_bytes = o.large_bytes * 3 / 2;  // from five or ten changes on
  o.disk_reserve_bytes = 64 << 10;
  if (seed_ % 4 == 1) o.memory->apply_backlog.set_limit(2000);  // members that catch up read from their logs
  return o;
}

Status SimCluster::start_server(Machine& m) {
  graph::use_cheapest_password_hashes();  // so that a login takes microseconds
  SimProcess& p = *m.process;
  m.process_clock = std::make_unique<ProcessClock>(p, *m.clock);
  m.files = std::make_unique<SimFileSystem>(m.process, m.disk, m.faults);
  m.transport = std::make_unique<SimTransport>(network_, m.process, m.host);
  const server::ServerDoors doors{*m.process_clock, p.door(),     *m.files,    *m.files,
                                  *m.transport,     *m.transport, *m.transport};
  const server::ServerRoles roles{{p.raft, p.log, p.lane, p.apply, p.background, p.io, p.worker, p.prefetch},
                                  p.members_io,
                                  p.helper,
                                  p.control,
                                  p.login,
                                  p.watch,
                                  p.load,
                                  p.audit,
                                  p.backup,
                                  {&p.io, &p.second_io}};
  if (seed_ % 5 < 2) keep_evicting(p, m.faults.page_cache);
  const server::Config configured = config(m);
  m.server = std::make_shared<server::Server>(configured, doors, roles, simulated_platform(p));
  replication::ReplicaOptions chosen = options(m, configured);
  m.memory = chosen.memory;
  GRAFT_TRY(m.server->start(std::move(chosen)));
  m.replica = &m.server->replica();
  return {};
}

void SimCluster::stop(int i) {
  constexpr Duration kCleanStopTime = std::chrono::seconds(15);
  Machine& m = machine(i);
  if (!m.up() || std::exchange(m.stopping, true)) return;
  report_.count("clean stops");
  const auto runs = [&m, life = m.lives] { return m.lives == life && m.process != nullptr; };
  m.server->stop([this, &m, runs] {
    scheduler_.after(Duration::zero(), [&m, runs] {
      if (runs()) m.process->die();
    });
  });
  scheduler_.after(kCleanStopTime, [this, &m, runs] {
    if (!runs()) return;
    report_.count("clean stops that took too long");
    m.process->die();
  });
}

}  // namespace graft::sim
