#pragma once

// Lets a process that crashes in a statement warn the other members before the statement's client notices the crash.
//
// The crashing process cannot trust its heap or its locks. It therefore only writes a CrashRecord, freezes its other
// threads, and starts a fresh process of the same program, the announcer. The client's connection stays open until the
// announcer has ended, so even a driver that retries at once comes after the warning.

#include <string>
#include <vector>

#include "base/result.h"
#include "env/crash/running_statement.h"

namespace graft::env {

// The most time that an announcer gets. The calls to other members have shorter timeouts of their own.
inline constexpr unsigned kCrashNoticeSeconds = 5;

struct CrashNoticeOptions {
  std::string record_file;               // allocated at once, because the disk may be full at the crash
  std::vector<std::string> arguments;    // of the announcer, beginning with the program's name
  std::vector<std::string> environment;  // "NAME=value", in addition to this process's environment
  uint16_t member_port = 0;              // where the other members' announcers call this process
};

// Call once, from the main thread, after report_fatal_signals. Keeps a record that the file already has.
Status prepare_crash_notice(CrashNoticeOptions options);

// For the handler of fatal signals. Returns when the announcer has ended, or at once if no notice is prepared.
void give_crash_notice(const StatementIdentity& statement);

// Call first in the announcer. Closes the inherited sockets, and limits the process's lifetime.
void become_announcer();

}  // namespace graft::env
