#pragma once

// The connections whose clients are logged in, for dbms.listConnections. Thread-safe.

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "graph/access/owner.h"

namespace graft::server {

struct OpenConnection {
  uint64_t number = 0;
  env::Duration wall{0};  // the wall-clock time of the login
  graph::Owner owner;
  std::string user_agent, client_address;
};

class ConnectionRegistry {
 public:
  // Keeps a connection registered for the Entry's lifetime.
  class Entry {
   public:
    Entry(std::shared_ptr<ConnectionRegistry> registry, OpenConnection connection)
        : registry_(std::move(registry)), number_(connection.number) {
      MutexLock lock(registry_->mutex_);
      registry_->open_[number_] = std::move(connection);
    }
    ~Entry() {
      MutexLock lock(registry_->mutex_);
      registry_->open_.erase(number_);
    }
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

   private:
    const std::shared_ptr<ConnectionRegistry> registry_;
    const uint64_t number_;
  };

  // Oldest first.
  std::vector<OpenConnection> all() const {
    std::vector<OpenConnection> connections;
    MutexLock lock(mutex_);
    connections.reserve(open_.size());
    for (const auto& [number, connection] : open_) connections.push_back(connection);
    return connections;
  }

 private:
  mutable Mutex mutex_;
  std::map<uint64_t, OpenConnection> open_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
