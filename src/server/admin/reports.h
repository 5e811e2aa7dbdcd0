#pragma once

// The output of `lgraph_server -d status` and `--check`.

#include <string>
#include <string_view>

#include "env/file.h"
#include "replication/replica.h"
#include "server/admin/certificate_watch.h"
#include "server/config/config.h"

namespace graft::server {

// Whether the member serves reads, and has caught up with a leader since its start; kUnavailable says why not. Any
// thread.
Status check_ready(const replication::Replica& replica);
// Whether it is ready, has heard a leader lately and keeps up with it. Any thread.
Status check_current(const replication::Replica& replica);

// Lines "name: value", for people and scripts. Any thread.
std::string status_report(const replication::Replica& replica, const Config& config);
std::string backup_report(std::string_view health);  // its line for backup::Schedule::report, if there is one
bool reports_ready(std::string_view report);
bool reports_refused_writes(std::string_view report);

// Reports what a server would do with this configuration, and any risks. Writes nothing. Fails if the server would
// reject its data directory.
Result<std::string> config_report(const ParsedConfig& parsed, env::FileSystem& fs);

// Further lines for that report.
std::string certificate_lines(const std::vector<CertificateWarning>& warnings);

}  // namespace graft::server
