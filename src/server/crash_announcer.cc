#include "server/crash_announcer.h"

#include <cstdlib>

#include "env/posix/asio_transport.h"
#include "env/posix/clock.h"
#include "env/posix/crash_notice.h"
#include "env/posix/file_system.h"
#include "env/posix/process.h"
#include "env/trace.h"
#include "replication/health/quarantine.h"
#include "replication/recovery/crash_announcement.h"

namespace graft::server {
namespace {

// Other users can read a process's arguments, but not its environment.
constexpr const char* kAnnouncerSecret = "GRAFT_ANNOUNCER_SECRET";

}  // namespace

void prepare_crash_announcer(const Config& config) {
  const Status prepared =
      env::prepare_crash_notice({.record_file = replication::crash_record_path(config.directory),
                                 .arguments = {"graft-announcer", std::string(kAnnounceCrashFlag), config.directory},
                                 .environment = {fmt::format("{}={}", kAnnouncerSecret, config.cluster_secret)},
                                 .member_port = config.bolt_raft_port});
  if (prepared.ok()) return;
  env::trace(env::TraceLevel::kWarning, "server", "a statement that crashes this member will not be quarantined: {}",
             prepared.error().message);
}

void run_crash_announcer(const std::string& directory) {
  env::become_announcer();
  env::take_signals();
  env::PosixClock clock;
  env::PosixFileSystem files;
  env::AsioTransport transport("announcer");
  transport.runner().post([&] {
    const char* const secret = std::getenv(kAnnouncerSecret);
    const Status begun = replication::announce_crash(
        {directory, secret == nullptr ? "" : secret, files, clock, transport, transport.runner()},
        [] { std::_Exit(0); });
    if (begun.ok()) return;
    env::trace(env::TraceLevel::kWarning, "crash", "no member was warned: {}", begun.error().message);
    std::_Exit(1);
  });
  while (true) env::wait_for_signal(env::Duration(0));
}

}  // namespace graft::server
