#pragma once

// Counts all roots of a newly opened store, a slice at a time. The store caches the sizes, so that the lane can judge a
// database's maxSize without reading from the disk. Background role.

#include <memory>
#include <optional>
#include <utility>

#include "env/role_handle.h"
#include "storage/store.h"

namespace graft::replication {

class SizeCounter {
 public:
  explicit SizeCounter(env::RoleHandle role) : role_(std::move(role)) {}

  // Call periodically with the current store, which a snapshot may have replaced.
  void poll(const std::shared_ptr<storage::Store>& store);

 private:
  void count_slice();

  env::RoleHandle role_;
  std::weak_ptr<storage::Store> store_;
  int polls_ = 0;
  std::optional<storage::RootNo> next_;  // set exactly while a slice is running or posted
};

}  // namespace graft::replication
