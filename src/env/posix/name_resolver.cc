#include "env/posix/name_resolver.h"

#include <netdb.h>
#include <pthread.h>
#include <sys/socket.h>

#include <map>
#include <system_error>
#include <thread>
#include <utility>

#include "base/mutex.h"
#include "env/posix/crash_report.h"

namespace graft::env {

Result<HostAddresses> look_up_in_system(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int failure = ::getaddrinfo(host.c_str(), nullptr, &hints, &found))
    return Error{ErrorCode::kUnavailable, ::gai_strerror(failure)};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  HostAddresses addresses;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    char text[NI_MAXHOST];
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, text, sizeof(text), nullptr, 0, NI_NUMERICHOST) == 0)
      addresses.emplace_back(text);
  }
  return addresses;
}

struct NameResolver::State {
  struct Name {
    HostAddresses last_good;
    uint64_t last_good_number = 0;                  // the sequence number of the look-up that found last_good
    std::map<uint64_t, std::vector<Done>> lookups;  // the callbacks of running look-ups, by sequence number
  };

  explicit State(NameLookup lookup) : lookup(std::move(lookup)) {}

  void finish(const std::string& host, uint64_t number, const Result<HostAddresses>& found) {
    MutexLock lock(mutex);
    if (stopped) return;
    Name& name = names[host];
    if (found.ok() && !found->empty() && number > name.last_good_number) {
      name.last_good = *found;
      name.last_good_number = number;
    }
    for (const Done& done : name.lookups[number]) done(name.last_good.empty() ? found : name.last_good);
    name.lookups.erase(number);
    if (name.lookups.empty() && name.last_good.empty()) names.erase(host);
  }

  const NameLookup lookup;
  Mutex mutex;
  std::map<std::string, Name> names ABSL_GUARDED_BY(mutex);
  uint64_t last_number ABSL_GUARDED_BY(mutex) = 0;
  bool stopped ABSL_GUARDED_BY(mutex) = false;
};

NameResolver::NameResolver(NameLookup lookup) : state_(std::make_shared<State>(std::move(lookup))) {}

HostAddresses NameResolver::resolve(const std::string& host, Done done) {
  HostAddresses last_good;
  uint64_t number = 0;
  {
    MutexLock lock(state_->mutex);
    if (state_->stopped) return {};
    State::Name& name = state_->names[host];
    last_good = name.last_good;
    if (name.lookups.size() >= kMaxLookupsOfName) {
      name.lookups.rbegin()->second.push_back(std::move(done));
      return last_good;
    }
    number = ++state_->last_number;
    name.lookups[number].push_back(std::move(done));
  }
  try {
    std::thread([state = state_, host, number] {
      use_signal_stack();
      ::pthread_setname_np(::pthread_self(), "resolver");
      state->finish(host, number, state->lookup(host));
    }).detach();
  } catch (const std::system_error& error) {
    state_->finish(host, number, Error{ErrorCode::kUnavailable, std::string("no thread for it: ") + error.what()});
  }
  return last_good;
}

void NameResolver::stop() {
  MutexLock lock(state_->mutex);
  state_->stopped = true;
  state_->names.clear();
}

}  // namespace graft::env
