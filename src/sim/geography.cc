#include "sim/geography.h"

#include <chrono>
#include <string>

namespace graft::sim {

// Most seeds get short links, because more operations then fit between two faults.
Geography::Geography(SimCluster& cluster, uint64_t seed) : cluster_(cluster) {
  SimRandom random(seed, 31);
  const auto draw_ms = [&](uint64_t most, double chance) {
    return std::chrono::milliseconds(random.chance(chance) ? random.between(1, random.chance(0.5) ? most : most / 10)
                                                           : 0);
  };
  round_trip_ = draw_ms(350, 0.5);
  fsync_ = draw_ms(200, 0.3);
  bytes_per_second_ = 2'500'000 * (random.chance(0.5) ? 1 : random.between(2, 50));
  const uint64_t sites = random.between(2, 5);
  const bool has_priorities = random.chance(0.25), has_equal_disks = random.chance(0.6);
  for (int i = 0; i < cluster.size(); i++) {
    sites_.push_back(static_cast<uint64_t>(i) % sites);
    fsyncs_.push_back(has_equal_disks || random.chance(0.5) ? fsync_ : fsync_ / 4);
    if (round_trip_ != Duration::zero()) cluster.machine(i).zone = "site-" + std::to_string(sites_.back());
    if (has_priorities) cluster.machine(i).leader_priority = static_cast<uint32_t>(random.below(3));
  }
}

void Geography::apply() {
  for (size_t i = 0; i < sites_.size(); i++) {
    const auto from = static_cast<int>(i);
    cluster_.machine(from).faults.base_sync_time = fsyncs_[i];
    for (size_t k = 0; k < sites_.size() && round_trip_ != Duration::zero(); k++) {
      if (sites_[i] != sites_[k])
        cluster_.network().long_links[{from, static_cast<int>(k)}] = {round_trip_ / 2, bytes_per_second_};
    }
  }
}

void Geography::lift() {
  cluster_.network().long_links.clear();
  for (int i = 0; i < cluster_.size(); i++) cluster_.machine(i).faults.base_sync_time = Duration::zero();
}

}  // namespace graft::sim
