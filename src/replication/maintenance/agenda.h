#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "env/clock.h"
#include "graph/value/ids.h"

namespace graft::replication {

// The times at which a maintenance job has to look at databases, so that it spends nothing on the others.
class Agenda {
 public:
  // Has no effect if the database has an earlier time already.
  void add(graph::DatabaseNo database, env::Duration time) {
    const auto [known, is_new] = times_.try_emplace(database, time);
    if (!is_new && known->second <= time) return;
    by_time_.erase({std::exchange(known->second, time), database});
    by_time_.emplace(time, database);
  }

  env::Duration first_time() const { return by_time_.empty() ? env::Duration::max() : by_time_.begin()->first; }

  // Removes the database with the earliest time, if that time has come.
  std::optional<graph::DatabaseNo> take_due(env::Duration now) {
    if (first_time() > now) return std::nullopt;
    const graph::DatabaseNo database = by_time_.extract(by_time_.begin()).value().second;
    times_.erase(database);
    return database;
  }

 private:
  std::map<graph::DatabaseNo, env::Duration> times_;
  std::set<std::pair<env::Duration, graph::DatabaseNo>> by_time_;
};

}  // namespace graft::replication
