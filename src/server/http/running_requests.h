#pragma once

// Counts the Query API's running requests by user. A connection that waits for its response is never closed to make
// room for a new one, so such connections must not fill the server. Io role.

#include <map>
#include <string>

#include "base/result.h"

namespace graft::server {

class RunningRequests {
 public:
  static constexpr size_t kMax = 1000;
  // The last places are reserved for users who have only a few requests running.
  static constexpr size_t kReserved = 100, kFew = 10;

  Status add(const std::string& user);   // kOverloaded: too many are running
  void remove(const std::string& user);  // once for each add() that succeeded

 private:
  std::map<std::string, size_t> by_user_;
  size_t all_ = 0;
};

}  // namespace graft::server
