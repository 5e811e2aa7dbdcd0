#pragma once

// Resolves host names so that no look-up waits for another. getaddrinfo cannot be cancelled, and takes up to minutes
// when name servers are silent, as Docker's are about a stopped container. So each look-up has a thread of its own,
// which nothing waits for. Unlike a DNS library, getaddrinfo follows all of the system's configuration.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"

namespace graft::env {

using HostAddresses = std::vector<std::string>;  // numeric, in the order to try them
// May block, and may outlive the resolver.
using NameLookup = std::function<Result<HostAddresses>(const std::string& host)>;
Result<HostAddresses> look_up_in_system(const std::string& host);

// Thread-safe.
class NameResolver {
 public:
  // Further requests for a name share its newest look-up.
  static constexpr size_t kMaxLookupsOfName = 32;

  explicit NameResolver(NameLookup lookup);
  ~NameResolver() { stop(); }
  NameResolver(const NameResolver&) = delete;
  NameResolver& operator=(const NameResolver&) = delete;

  // Begins a look-up, and returns the name's last good addresses, if any. They are also the answer if it fails. `done`
  // is called on any thread, under the resolver's lock: it should only post a task.
  using Done = std::function<void(Result<HostAddresses>)>;
  HostAddresses resolve(const std::string& host, Done done);
  // Nothing is called back afterwards.
  void stop();

 private:
  struct State;
  const std::shared_ptr<State> state_;  // shared with the threads
};

}  // namespace graft::env
