#pragma once

// Resolves host names concurrently. getaddrinfo cannot be cancelled, and can take minutes if the name server does not
// respond, as happens in Docker for a stopped container. Each look-up therefore runs on its own detached thread. We use
// getaddrinfo rather than a DNS library because getaddrinfo honours all of the system's configuration.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"

namespace graft::env {

using HostAddresses = std::vector<std::string>;  // numeric, in the order to try them
// Performs one look-up. The call may block, and may outlive the resolver.
using NameLookup = std::function<Result<HostAddresses>(const std::string& host)>;
Result<HostAddresses> look_up_in_system(const std::string& host);

// Thread-safe.
class NameResolver {
 public:
  // The limit on concurrent look-ups of one name. Further requests share the result of the newest look-up.
  static constexpr size_t kMaxLookupsOfName = 32;

  explicit NameResolver(NameLookup lookup);
  ~NameResolver() { stop(); }
  NameResolver(const NameResolver&) = delete;
  NameResolver& operator=(const NameResolver&) = delete;

  // Starts a look-up, and returns the cached addresses from the last successful look-up of the name, if any. If the new
  // look-up fails, `done` receives the cached addresses too. `done` runs on any thread with the resolver's lock held,
  // and should only post a task.
  using Done = std::function<void(Result<HostAddresses>)>;
  HostAddresses resolve(const std::string& host, Done done);
  // No callback runs after stop() has returned.
  void stop();

 private:
  struct State;
  const std::shared_ptr<State> state_;  // shared with the threads
};

}  // namespace graft::env
