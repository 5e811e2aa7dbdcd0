#include "server/posix_server.h"

#include <algorithm>

#include <fmt/format.h>

#include "backup/repository_key.h"
#include "env/mapped.h"
#include "env/memory_shortage.h"
#include "env/posix/local_network.h"
#include "env/posix/machine.h"
#include "env/posix/process.h"
#include "env/posix/supervisor.h"
#include "env/posix/trace.h"
#include "env/subnet.h"
#include "env/trace.h"
#include "server/admin/openable.h"
#include "server/admin/reports.h"
#include "server/auth/users.h"
#include "server/config/advertised.h"

namespace graft::server {
namespace {

constexpr env::Duration kCertificateInterval = std::chrono::seconds(1);
// An interrupted backup leaves its repository consistent, so a stop does not wait long for one.
constexpr env::Duration kBackupStopTime = std::chrono::seconds(5);

// Client connections leave an eighth of the descriptor limit for other members and the server's own files. Member
// connections leave half of that.
uint64_t descriptors_of_clients(uint64_t limit) { return limit - limit / 8; }
uint64_t descriptors_of_members(uint64_t limit) { return limit - limit / 16; }

// More threads than processors: long statements must not block short ones, and the OS schedules threads fairly.
size_t worker_threads() { return std::max<size_t>(16, 4 * env::processor_count()); }
// One database may occupy up to two thirds of the worker threads.
size_t max_worker_threads() { return 12 * worker_threads(); }

// Short reads run on these threads. Half of the processors are left to the roles that commit, the workers and the
// kernel's network code. Each read takes a few global locks, so more threads would only contend.
size_t io_threads(const Config& config) {
  return config.io_threads != 0 ? config.io_threads : std::clamp<size_t>(env::processor_count() / 2, 1, 16);
}

// Hashing a password takes 20 ms of CPU time, so logins must never occupy all processors.
size_t login_threads() { return std::clamp<size_t>(env::processor_count() / 4, 1, 4); }

}  // namespace

PosixServer::PosixServer(const Config& config, uint64_t descriptors, AddProcedures add_procedures)
    : config_(config),
      helper_("helper", std::max<size_t>(env::processor_count(), 2) - 1),
      worker_("worker", worker_threads()),
      login_("login", login_threads()),
      raft_transport_("raft", 1, descriptors_of_members(descriptors)),
      bolt_transport_("bolt-io", io_threads(config), descriptors_of_clients(descriptors)),
      web_sockets_(
          bolt_transport_, advertised_http(config_).port,
          [this](std::string_view origin, std::string_view host) { return server_.check_page_origin(origin, host); }),
      server_(config, doors(), roles(), platform(descriptors, add_procedures)) {}

ServerDoors PosixServer::doors() {
  return {clock_, random_, files_, files_, raft_transport_, web_sockets_, bolt_transport_, &downloader_};
}

ServerRoles PosixServer::roles() {
  return {{raft_transport_.runner(), log_, lane_, apply_, background_, bolt_transport_.runner(), worker_, prefetch_},
          raft_transport_.runner(),
          helper_,
          control_,
          login_,
          watch_,
          load_,
          audit_,
          backup_,
          bolt_transport_.runners(),
          &vector_,
          &identity_};
}

ServerPlatform PosixServer::platform(uint64_t descriptors, AddProcedures add_procedures) {
  return {env::processor_count(),
          login_threads(),
          descriptors,
          env::available_memory_bytes,
          env::thread_disk_waits,
          [](env::TaskRunner& role) { return dynamic_cast<env::ThreadRunner&>(role).processor_time(); },
          [this](env::TaskRunner& role) { stop_role(role); },
          env::anonymous_bytes,
          max_worker_threads(),
          /*workers_can_wait=*/true,
          add_procedures,
          "/proc/self/exe",
          env::local_addresses,
          env::is_own_account};
}

void PosixServer::stop_role(env::TaskRunner& role) {
  for (env::AsioTransport* transport : {&raft_transport_, &bolt_transport_}) {
    if (std::ranges::count(transport->runners(), &role) > 0) return transport->stop();
  }
  const auto stop = [&role] { dynamic_cast<env::ThreadRunner&>(role).stop(); };
  if (&role != &backup_ || config_.backup_to.empty()) return stop();
  env::finish_stop_within(kBackupStopTime, "the repository in 'backup_to' does not answer: the stop does not wait",
                          stop);
}

Status PosixServer::probe(bool running) {
  for (const auto& [key, path] : {std::pair("directory", config_.directory), std::pair("log_dir", config_.log_dir)}) {
    if (Status status = path.empty() ? Status() : env::check_directory_writable(path); !status.ok()) {
      return Error{ErrorCode::kIo, fmt::format("'{}' is {}: {}. Give a directory that this user may write to.", key,
                                               path, status.error().message)};
    }
  }
  if (!config_.backup_to.empty()) {
    const auto store = backup::open_object_store(config_.backup_to, files_, random_);
    if (!store.ok()) return Error{store.error().code, "'backup_to': " + store.error().message};
    const auto key = backup::read_passphrase(files_, config_.backup_key_file);
    if (!key.ok()) return Error{key.error().code, "'backup_key_file': " + key.error().message};
  }
  if (!running) {
    GRAFT_TRY(try_port("bolt_raft_port", config_.bolt_raft_port, nullptr));
    GRAFT_TRY(try_port("bolt_port", config_.bolt_port, nullptr));
    GRAFT_TRY(try_port("port", config_.port, nullptr));
  }
  return try_port("bolt_port", 0, tls_files(config_).get());  // port 0 checks only the host and the certificates
}

Status PosixServer::try_port(const char* key, uint16_t port, const env::TlsFiles* tls) {
  const auto refuse = [](std::shared_ptr<env::Connection> connection) -> std::shared_ptr<env::ConnectionHandler> {
    connection->abort();
    return nullptr;
  };
  auto listener = bolt_transport_.listen({config_.host, port}, tls, refuse);
  if (listener.ok()) return {};
  if (listener.error().code == ErrorCode::kInvalidArgument && tls != nullptr)
    return Error{
        listener.error().code,
        fmt::format("'server_cert', 'server_key' or 'client_ca' cannot be used: {}. Give PEM files that belong "
                    "together.",
                    listener.error().message)};
  if (listener.error().code == ErrorCode::kNotFound) {
    return Error{ErrorCode::kNotFound,
                 fmt::format("'host' is {}: {}. Give one that it has, or 0.0.0.0 for all of them.", config_.host,
                             listener.error().message)};
  }
  return Error{
      listener.error().code,
      fmt::format("'{}' is {} on host {}: {}. Give a free port of this machine, or end the program that uses it.", key,
                  port, config_.host, listener.error().message)};
}

Status PosixServer::start(std::string_view first_password) {
  // These roles run short, latency-critical tasks, such as heartbeats.
  for (env::TaskRunner* role : std::initializer_list<env::TaskRunner*>{&log_, &raft_transport_.runner()})
    role->post(env::raise_thread_priority);
  for (env::TaskRunner* role : bolt_transport_.runners()) role->post(env::wait_briefly_for_memory_here);
  replication::ReplicaOptions options = replica_options(config_);
  options.default_password_record = default_user_record(random_, first_password);
  options.default_password_is_public = first_password == kDefaultPassword;
  if (config_.needs_own_password && options.default_password_is_public && !config_.is_temporary &&
      !config_.disable_auth && !env::is_loopback(config_.host) && config_.host != "localhost") {
    options.refusal_of_default_password =
        "a new cluster needs a password for the user admin, because a published port can make any client look like one "
        "of a private network. Set GRAFT_PASSWORD, as in `docker run -e GRAFT_PASSWORD=choose-one ...`";
  }
  GRAFT_TRY(server_.start(std::move(options), first_password));
  watch_.post([this] { grow_pools(max_worker_threads()); });
  sum_up_trace();
  if (tls_files(config_) != nullptr) renew_certificates();
  return {};
}

Result<bool> PosixServer::is_ready_alone() {
  using enum replication::ReplicaState;
  const replication::ReplicaStatus status = server_.replica().status();
  if (status.members.size() > 1) return member_is_not_openable();
  if (status.state == kFailed || status.state == kRemoved || status.state == kHealing || status.fenced)
    return Error{ErrorCode::kUnavailable, "its server cannot serve: " + status.reason};
  return check_ready(server_.replica()).ok();
}

void PosixServer::stop() {
  server_.stop(env::wake_up);
  while (env::wait_for_signal(env::Duration(0)) != env::Signal::kWakeUp) {
  }
  env::trace_suppressed();
  env::trace(env::TraceLevel::kInfo, "server", "stopped");
}

// Repeats on the load role, because reading the files may block.
void PosixServer::renew_certificates() {
  server_.certificates().note(bolt_transport_.renew_certificates());
  load_.post_after(kCertificateInterval, [this] { renew_certificates(); });
}

// Watch role. A long statement keeps its thread, so short ones may need more threads.
void PosixServer::grow_pools(size_t max_workers) {
  constexpr size_t kMaxControlThreads = 16;
  worker_.grow_if_stuck(max_workers);
  control_.grow_if_stuck(kMaxControlThreads);
  watch_.post_after(std::chrono::milliseconds(50), [this, max_workers] { grow_pools(max_workers); });
}

void PosixServer::sum_up_trace() {
  env::trace_suppressed();
  load_.post_after(std::chrono::minutes(1), [this] { sum_up_trace(); });
}

}  // namespace graft::server
