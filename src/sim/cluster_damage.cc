// Damage to the files of a machine, as bad sectors and operators cause it: never more at once than can heal.
#include <algorithm>

#include "replication/replica.h"
#include "sim/cluster.h"

namespace graft::sim {
namespace {

constexpr const char* kData = "/data/";
constexpr uint64_t kFirstPage = 1 << 20;  // skips the superblocks: rot in the newest one looks like a torn write

std::string newest_damaged(const Disk& disk) {
  std::string newest;
  for (const std::string& name : disk.list("/data")) {
    if (!name.starts_with("damaged-")) continue;
    if (name.size() > newest.size() || (name.size() == newest.size() && name > newest)) newest = name;
  }
  return newest;
}

}  // namespace

int SimCluster::voters_to_spare(raft::MemberId without) {
  const int l = leader();
  if (l < 0) return 0;
  int voters = 0, whole = 0;
  for (const replication::Member& member : machine(l).replica->status().members) {
    if (member.learner || member.promoting || member.id == without) continue;
    voters++;
    for (const auto& m : machines_) {
      const bool stays = m->member && !m->leaving;  // a removal may take effect after the next damage
      if (stays && m->id == member.id && !m->damaged && !m->outdated && machines_of(m->id) == 1) whole++;
    }
  }
  return whole - (voters / 2 + 1);
}

bool SimCluster::may_damage(int i) {
  return machine(i).member && machine(i).lives > 0 && machines_of(machine(i).id) == 1 && !machine(i).needs_log &&
         (machine(i).damaged || voters_to_spare() > 0);
}

void SimCluster::note_damage(Machine& m) {
  m.damaged = true;
  m.healed_before = newest_damaged(m.disk);
}

// A member has healed when it serves and the damaged files have been set aside.
void SimCluster::note_healed(Machine& m) {
  if (newest_damaged(m.disk) == m.healed_before || m.disk.find(std::string(kData) + "healing")) return;
  m.damaged = m.needs_log = false;
  report_.count("members healed");
}

void SimCluster::flip_bits(const Disk::FilePtr& file, uint64_t begin, uint64_t times) {
  for (uint64_t k = 0; k < times && file->bytes.size() > begin; k++) {
    file->bytes.data()[begin + random_.below(file->bytes.size() - begin)] ^= static_cast<char>(1 << random_.below(8));
  }
}

bool SimCluster::rot(int i) {
  Machine& m = machine(i);
  if (!may_damage(i)) return false;
  std::vector<std::string> pages, segments;
  for (const std::string& path : m.disk.files()) {
    if (path.starts_with(std::string(kData) + "store/") && path.ends_with("pages.graft")) pages.push_back(path);
    if (path.starts_with(std::string(kData) + "log/log-") && !path.ends_with(".tmp")) segments.push_back(path);
  }
  std::sort(segments.begin(), segments.end());
  if (!segments.empty()) segments.pop_back();  // rot in its last batch cannot be told from a torn write
  const bool page = m.process == nullptr && !pages.empty() && (segments.empty() || random_.chance(0.6));
  const std::vector<std::string>& from = page ? pages : segments;
  if (from.empty()) return false;
  const Disk::FilePtr file = m.disk.find(from[random_.below(from.size())]);
  const uint64_t begin = page ? kFirstPage : 0;
  if (file->bytes.size() <= begin) return false;
  flip_bits(file, begin, page ? random_.between(1, 200) : 1);  // much of a page file is free space
  note_damage(m);
  report_.count(page ? "page files damaged" : "log segments damaged");
  return true;
}

bool SimCluster::lose_files(int i, bool log, bool store) {
  Machine& m = machine(i);
  if (m.process != nullptr || !may_damage(i)) return false;
  if (log) m.disk.lose(std::string(kData) + "log");
  if (store) m.disk.lose(std::string(kData) + "store");
  note_damage(m);
  report_.count(log && store ? "logs and stores lost" : log ? "logs lost" : "stores lost");
  return true;
}

bool SimCluster::damage_pages_of_others(int keeper) {
  const auto serves = [](const Machine& m) {
    return m.member && m.up() && m.replica->status().state == replication::ReplicaState::kServing;
  };
  const auto whole = [this](const auto& m) {
    return !m->member || (!m->damaged && !m->outdated && !m->faults.full && machines_of(m->id) == 1);
  };
  if (!serves(machine(keeper)) || machine(keeper).leaving || !std::ranges::all_of(machines_, whole)) return false;
  const raft::LogIndex applied = machine(keeper).replica->applied().position.index;
  std::vector<int> victims;
  for (int i = 0; i < size(); i++) {
    if (i == keeper || !serves(machine(i)) || random_.chance(0.1)) continue;
    const replication::ReplicaStatus status = machine(i).replica->status();
    const replication::Member* known = replication::find_member(status.members, machine(keeper).id);
    if (status.log_first > applied + 1 || known == nullptr || known->promoting || known->learner) return false;
    victims.push_back(i);
  }
  for (int i : victims) {
    Machine& m = machine(i);
    kill(i, random_.chance(0.5));
    note_damage(m);
    m.needs_log = true;
    m.stays_down = scheduler_.now() + std::chrono::milliseconds(2);
    scheduler_.after(std::chrono::milliseconds(1), [this, &m] { damage_pages(m); });
  }
  if (victims.size() > 1) report_.count("page files damaged on several members at once");
  return !victims.empty();
}

void SimCluster::damage_pages(Machine& m) {
  if (m.process != nullptr) return;
  const std::string store = std::string(kData) + "store";
  if (random_.chance(0.3)) return m.disk.lose(store);
  for (const std::string& path : m.disk.files()) {
    if (path.starts_with(store) && path.ends_with("pages.graft"))
      flip_bits(m.disk.find(path), kFirstPage, random_.between(1, 400));
  }
}

int SimCluster::machines_of(raft::MemberId id) const {
  return static_cast<int>(std::ranges::count_if(machines_, [id](const auto& m) { return m->member && m->id == id; }));
}

bool SimCluster::put_back(int i, const Disk& files) {
  Machine& m = machine(i);
  if (m.process != nullptr || m.damaged || !may_damage(i)) return false;
  m.disk.copy_from(files);
  m.outdated = true;
  report_.count("older files put back");
  return true;
}

// A member is reinstated once its start file no longer records a doubt.
void SimCluster::note_reinstated(Machine& m) {
  const Disk::FilePtr file = m.disk.find(std::string(kData) + "start");
  if (std::string_view(file->bytes.data(), file->bytes.size()).find("\ndoubt ") != std::string_view::npos) return;
  m.outdated = false;
  report_.count("members reinstated");
}

int SimCluster::copy_member(int i) {
  Machine& m = machine(i);
  const int to = size() - 1;
  Machine& copy = machine(to);
  if (!copy.for_copies || copy.member || copy.process != nullptr || !may_damage(i) || m.damaged || m.outdated)
    return -1;
  copy.disk.copy_from(m.disk);
  copy.id = m.id;
  copy.host = m.host;
  copy.founder = m.founder;
  copy.member = true;
  report_.count("members copied");
  return to;
}

// Retires a machine that has yielded to another running on a copy of the same directory.
void SimCluster::retire(int i) {
  Machine& m = machine(i);
  report_.count(m.for_copies ? "copies that gave way" : "members replaced by their copies");
  m.member = m.founder = false;
  m.retired = !m.for_copies;
  m.process->die();
}

}  // namespace graft::sim
