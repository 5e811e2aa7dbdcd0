// lgraph_server: a member of a cluster, or a standalone server (a cluster of one).

#include "server/program.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <optional>

#include <fmt/format.h>

#include "backup/repository_key.h"
#include "base/user_text.h"
#include "base/version.h"
#include "env/heap.h"
#include "env/memory_shortage.h"
#include "env/posix/key_memory.h"
#include "env/posix/machine.h"
#include "env/posix/process.h"
#include "env/posix/service.h"
#include "env/posix/shared/holder.h"
#include "env/posix/supervisor.h"
#include "env/posix/temporary.h"
#include "env/posix/trace.h"
#include "env/trace.h"
#include "server/admin/openable.h"
#include "server/admin/reports.h"
#include "server/auth/users.h"
#include "server/config/command_line.h"
#include "server/config/config.h"
#include "server/crash_announcer.h"
#include "server/posix_server.h"

namespace graft::server {
namespace {

constexpr env::Duration kStopTime = replication::kLongestRequestAtStop + std::chrono::seconds(60);
// A server ends by itself in time for a supervisor that waits for kStopTime.
constexpr env::Duration kOwnStopTime = kStopTime - std::chrono::seconds(10);

constexpr const char* kCrashLoopAdvice =
    "The lines above have the cause. If only this member fails, replace it (docs/operate/members.md). If all members "
    "crash while they apply the log, use lgraph_backup to restore an earlier moment or to recover "
    "(docs/operate/disaster-recovery.md).";

// EX_CONFIG of sysexits.h. The systemd unit names this code in RestartPreventExitStatus.
constexpr int kHopelessStart = 78;

int complain(const std::string& message, int exit_code = 1) {
  std::fprintf(stderr, "lgraph_server: %s\n", escape_controls_in_lines(message).c_str());
  return exit_code;
}

std::string_view from_environment(const char* name, std::string_view fallback = {}) {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? fallback : value;
}

std::string pid_path(const Config& config) { return config.directory + "/lgraph_server.pid"; }

env::TraceOptions trace_options(const Config& config, bool foreground) {
  constexpr env::TraceLevel kLevels[] = {env::TraceLevel::kWarning, env::TraceLevel::kInfo, env::TraceLevel::kDebug};
  return {kLevels[config.verbose], foreground, config.log_dir};
}

Status leave_root(const Config& config) {
  const std::string user(from_environment("GRAFT_RUN_AS"));
  if (user.empty()) return {};
  const std::string backups = config.backup_to.find("://") == std::string::npos ? config.backup_to : "";
  const Status left = env::drop_privileges(
      user, {{config.directory}, {config.log_dir, "lgraph."}, {config.audit_log_dir, "audit."}, {backups}});
  if (left.ok()) return {};
  return Error{left.error().code,
               fmt::format("GRAFT_RUN_AS is {}: {}. Name another user, or start the server as that user.", user,
                           left.error().message)};
}

// Standard output gets the URI alone, for scripts. False if nobody reads it.
bool announce(const std::string& host, env::SharedPorts ports, bool tls) {
  std::fprintf(stderr, "Graft Browser is at %s://%s\n", tls ? "https" : "http",
               env::Address{host, ports.http}.to_string().c_str());
  std::printf("%s://%s\n", tls ? "bolt+s" : "bolt", env::Address{host, ports.bolt}.to_string().c_str());
  return std::fflush(stdout) == 0;
}

// Returns when a temporary server is to stop.
void attend_temporary(const PosixServer& server, const Config& config, pid_t parent) {
  const auto runs_after = [parent](int wait_ms) {
    return env::wait_for_signal(std::chrono::milliseconds(wait_ms)) != env::Signal::kStop &&
           env::parent_process() == parent;
  };
  while (!reports_ready(server.status())) {
    if (!runs_after(5)) return;
  }
  if (!announce(own_member(config).ip, {config.bolt_port, config.port}, config.ssl_auth == "required")) return;
  while (runs_after(100)) {
  }
}

// Returns when the server of an opened directory is to stop.
Status attend_holders(PosixServer& server, env::Holders& holders) {
  GRAFT_TRY(holders.exit_when_deleted("lock"));
  while (true) {
    GRAFT_TRY_ASSIGN(const bool is_ready, server.is_ready_alone());
    if (is_ready) break;
    if (!holders.attend(std::chrono::milliseconds(1))) return {};
  }
  holders.welcome();
  while (holders.attend(std::chrono::milliseconds(250))) {
  }
  return {};
}

// Call once the server has locked its directory.
Status note_whether_openable(const Config& config) {
  env::PosixFileSystem files;
  if (!config.is_temporary || !config.disable_auth) return set_openable(files, config.directory, false);
  // A full disk must not keep a server from starting.
  if (const Status noted = set_openable(files, config.directory, true); !noted.ok())
    env::trace(env::TraceLevel::kWarning, "server", "--open may refuse this directory: {}", noted.error().message);
  return {};
}

// How a server was started. The server of an opened directory is a temporary one that has holders.
struct ServingMode {
  bool is_temporary = false;
  env::Launch* launch = nullptr;    // -d start
  env::Holders* holders = nullptr;  // --open
};

// Runs in the serving process.
Status serve(const ParsedConfig& parsed, const ServingMode& mode, ExtendRegistry extend) {
  const auto [temporary, launch, holders] = mode;
  const pid_t parent = env::parent_process();
  Config config = parsed.config;
  config.is_temporary = temporary;
  config.needs_own_password = !from_environment("GRAFT_REQUIRE_PASSWORD").empty();
  if (temporary && std::ranges::count(config.given, "directory") == 0) config.directory.clear();
  fill_memory_limits(env::memory_bytes(), &config);
  if (holders == nullptr) GRAFT_TRY(leave_root(config));
  if (config.log_format == "json") env::trace_as_json();
  const env::TraceOptions trace = trace_options(config, launch == nullptr && holders == nullptr);
  const env::CrashReportOptions crash_log = env::crash_report_options(fmt::format("lgraph_server {}", kVersion), trace);
  if (launch != nullptr) env::supervise({pid_path(config), crash_log, kCrashLoopAdvice}, *launch);
  std::unique_ptr<env::TemporaryFolder> folder;
  if (temporary && config.directory.empty()) {
    GRAFT_TRY_ASSIGN(folder, env::TemporaryFolder::create());
    config.directory = folder->path();
  }
  const bool keys_are_safe = env::protect_key_memory();
  env::take_signals();
  env::require_thread_stacks();
  env::limit_stop_time(kOwnStopTime);
  env::wait_for_memory_when_short();
  env::return_free_memory_in_background();
  std::unique_ptr<env::PidFile> pid_file;  // outlives the server: -d restart and -d stop wait until the ports are free
  PosixServer server(config, env::raise_descriptor_limit(), extend);
  if (Status usable = server.probe(/*running=*/holders != nullptr); !usable.ok()) {
    // After a restart, no terminal waits for this error.
    if (launch != nullptr) env::write_crash_line(crash_log, usable.error().message);
    return usable;
  }
  GRAFT_TRY(env::trace_setup(trace));
  env::report_fatal_signals(crash_log);
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
  cypher::contain_failed_checks();
#endif
  if (!parsed.ignored.empty())
    env::trace(env::TraceLevel::kWarning, "config", "{}", ignored_keys_warning(parsed.ignored));
  if (!keys_are_safe) env::trace(env::TraceLevel::kWarning, "server", "core files would have private keys in them");
  if (config.disable_auth && holders == nullptr)
    env::trace(env::TraceLevel::kWarning, "config", "disable_auth is true: everybody who connects is an administrator");
  // A clean stop removes the pid file. Unlike a signal handler, this sign also reveals the OOM killer and a power cut.
  if (const Result<bool> left = env::PosixFileSystem().exists(pid_path(config)); left.ok() && *left)
    server.report_crash();
  // The environment of a program that opens a directory may have the password of another server.
  GRAFT_TRY(server.start(holders != nullptr ? kDefaultPassword : from_environment("GRAFT_PASSWORD", kDefaultPassword)));
  if (folder == nullptr) GRAFT_TRY(note_whether_openable(config));
  prepare_crash_announcer(config);
  GRAFT_TRY_ASSIGN(pid_file, env::claim_pid_file(pid_path(config)));
  const auto status_socket = env::StatusSocket::open(pid_path(config), [&server] { return server.status(); });
  if (!status_socket.ok())
    env::trace(env::TraceLevel::kWarning, "server", "-d status will get no answer: {}", status_socket.error().message);
  env::trace(env::TraceLevel::kInfo, "server", "lgraph_server {} serves, node {}", kVersion, config.bolt_raft_node_id);
  if (launch != nullptr) launch->ready();
  if (holders != nullptr) {
    const Status attended = attend_holders(server, *holders);
    server.stop();
    return attended;
  }
  env::notify_started();
  if (temporary) {
    attend_temporary(server, config, parent);
  } else {
    while (env::wait_for_signal(env::Duration(0)) != env::Signal::kStop) {
    }
  }
  server.stop();
  return {};
}

// Exit codes 3 and 4 are those of init scripts.
int show_status(const Config& config) {
  const Result<std::string> report = env::ask_status(pid_path(config));
  if (report.ok()) {
    fmt::print("{}", *report);
    if (!reports_ready(*report)) return 1;
    return reports_refused_writes(*report) ? 2 : 0;
  }
  const bool stopped = report.error().code == ErrorCode::kNotFound;
  fmt::print("state:     {}\nreason:    {}\ndata:      {}\n", stopped ? "stopped" : "unknown", report.error().message,
             config.directory);
  return stopped ? 3 : 4;
}

std::vector<CertificateWarning> check_certificates(const Config& config) {
  if (config.ssl_auth == "false") return {};
  const env::Duration now = env::PosixClock().wall();
  const std::optional<env::TlsValidity> validity = env::read_validity(config.server_cert, config.client_ca, now);
  return validity ? certificate_warnings(config, *validity, now) : std::vector<CertificateWarning>();
}

int check_configuration(ParsedConfig parsed) {
  fill_memory_limits(env::memory_bytes(), &parsed.config);
  const bool running = env::pid_file_holder(pid_path(parsed.config)).has_value();
  const Status usable = PosixServer(parsed.config, env::raise_descriptor_limit()).probe(running);
  if (!usable.ok()) return complain(usable.error().message);
  env::PosixFileSystem files;
  const Result<std::string> report = config_report(parsed, files);
  if (!report.ok()) return complain(report.error().message);
  const std::vector<CertificateWarning> warnings = check_certificates(parsed.config);
  for (const CertificateWarning& warning : warnings) {
    if (warning.invalid) return complain(warning.text);
  }
  fmt::print("{}{}The configuration is valid.{}\n", *report, certificate_lines(warnings),
             running ? " The server runs, so its ports were not tried." : "");
  return 0;
}

int run_command(Command command, const ParsedConfig& parsed, ExtendRegistry extend) {
  if (command == Command::kStatus) return show_status(parsed.config);
  if (command == Command::kCheck) return check_configuration(parsed);
  if (command == Command::kRestart && env::holder_keeps_container_alive(pid_path(parsed.config))) {
    return complain(
        "the server is this container's main process, so -d restart would end the container; use `docker restart`");
  }
  if (command == Command::kStop || command == Command::kRestart) {
    const Status stopped = env::stop_pid_file_holder(pid_path(parsed.config), kStopTime);
    const bool none = !stopped.ok() && stopped.error().code == ErrorCode::kNotFound;
    if (!stopped.ok() && !(none && command == Command::kRestart)) return complain(stopped.error().message);
    if (command == Command::kStop) return 0;
  }
  const bool background = command == Command::kStart || command == Command::kRestart;
  if (background && env::pid_file_holder(pid_path(parsed.config))) {
    return complain("the server runs already with directory " + parsed.config.directory +
                    "; stop it first, or use -d restart");
  }
  // A pipe may be out of reach once the process has left its terminal or changed its user. The process remembers the
  // content of a pipe, and serve() reports errors.
  env::PosixFileSystem files;
  static_cast<void>(backup::read_passphrase(files, parsed.config.backup_key_file));
  const std::unique_ptr<env::Launch> launch = background ? env::go_to_background() : nullptr;
  const Status status = serve(parsed, {.is_temporary = command == Command::kTemporary, .launch = launch.get()}, extend);
  if (!status.ok() && launch != nullptr) env::trace(env::TraceLevel::kError, "server", "{}", status.error().message);
  env::trace_flush();
  if (status.ok()) return 0;
  env::tell_supervisor(env::ServerEvent::kStartRefused);
  if (launch == nullptr) return complain(status.error().message);
  launch->failed("lgraph_server: " + status.error().message);
  return 1;
}

// Stands for the file, so that flags win.
Result<std::string> temporary_configuration() {
  std::string text = R"({"host": "127.0.0.1", "disable_auth": true, "verbose": 0)";
  for (const char* key : {"port", "bolt_port", "bolt_raft_port"}) {
    GRAFT_TRY_ASSIGN(const uint16_t port, env::reserve_port());
    text += fmt::format(R"(, "{}": {})", key, port);
  }
  return text + "}";
}

Result<ParsedConfig> load(const CommandLine& line) {
  std::string text = "{}";
  env::PosixFileSystem files;
  if (line.command == Command::kTemporary) {
    GRAFT_TRY_ASSIGN(text, temporary_configuration());
  } else if (!line.file.empty()) {
    GRAFT_TRY_ASSIGN(text, files.read_file(line.file));
  }
  GRAFT_TRY_ASSIGN(ParsedConfig parsed, parse_config(text, line.file.empty() ? "command line" : line.file, line.flags));
  GRAFT_TRY(check_paths(parsed.config, files));
  return parsed;
}

// The server names its files relative to the working directory, so it follows a directory that is renamed, and never
// writes into another one that has taken its name.
Status serve_opened(env::Holders& holders, ExtendRegistry extend) {
  env::PosixFileSystem files;
  GRAFT_TRY_ASSIGN(const raft::MemberId id, claim_working_directory(files, holders.is_restart()));
  const CommandLine line{.command = Command::kTemporary,
                         .flags = {{"directory", "."},
                                   {"log_dir", "logs"},
                                   {"bolt_raft_node_id", std::to_string(id)},
                                   {"bolt_port", std::to_string(holders.ports().bolt)},
                                   {"port", std::to_string(holders.ports().http)}}};
  GRAFT_TRY_ASSIGN(const ParsedConfig parsed, load(line));
  const Status served = serve(parsed, {.is_temporary = true, .holders = &holders}, extend);
  env::trace_flush();
  return served;
}

int hold_directory(const std::string& directory, ExtendRegistry extend) {
  if (const std::string problem = unexpanded_path_problem(directory); !problem.empty())
    return complain(fmt::format("cannot open {}: {}.", directory, problem));
  if (directory.contains("://"))
    return complain(
        fmt::format("cannot open {}: it is a URI. Give a directory, or connect to that server.", directory));
  const Status held = env::hold_shared_server(
      directory, {.serve = [extend](env::Holders& holders) { return serve_opened(holders, extend); },
                  .announce = [](env::SharedPorts ports) { return announce("127.0.0.1", ports, /*tls=*/false); }});
  if (held.ok()) return 0;
  const std::string& reason = held.error().message;
  return complain(fmt::format("cannot open {}: {}{}", directory, reason, reason.ends_with('.') ? "" : "."));
}

}  // namespace

int run_program(const std::vector<std::string>& arguments, ExtendRegistry extend) {
  if (arguments.size() == 2 && arguments[0] == kAnnounceCrashFlag) run_crash_announcer(arguments[1]);
  const Result<CommandLine> line = parse_command_line(arguments);
  if (!line.ok()) return complain(line.error().message);
  switch (line->command) {
    case Command::kHelp: std::fputs(help_text().c_str(), stdout); return 0;
    case Command::kHelpMarkdown: std::fputs(config_markdown().c_str(), stdout); return 0;
    case Command::kVersion:
      std::printf("lgraph_server %.*s (Graft)\n", static_cast<int>(kVersion.size()), kVersion.data());
      return 0;
    case Command::kOpen: return hold_directory(line->directory, extend);
    default: break;
  }
  const Result<ParsedConfig> parsed = load(*line);
  // Scripts rely on the exit code 1, so a service manager has to ask for kHopelessStart.
  const std::string start_record(line->command == Command::kRun ? from_environment("GRAFT_START_RECORD") : "");
  if (!parsed.ok()) return complain(parsed.error().message, start_record.empty() ? 1 : kHopelessStart);
  if (const Status recorded = start_record.empty() ? Status() : env::record_start(start_record); !recorded.ok())
    return complain(fmt::format("{}. {}", recorded.error().message, kCrashLoopAdvice), kHopelessStart);
  return run_command(line->command, *parsed, extend);
}

}  // namespace graft::server
