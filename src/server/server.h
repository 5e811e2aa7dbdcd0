#pragma once

// A complete server. Its access to the outside (the doors: clock, random numbers, files, network) and its task runners
// (the roles) are injected, so that lgraph_server (posix_server.h) and the simulator run the same code.

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "backup/schedule.h"
#include "backup/sessions.h"
#include "cypher/query.h"
#include "cypher/runtime/spill_space.h"
#include "env/file_loader.h"
#include "env/input/downloader.h"
#include "env/processors.h"
#include "replication/replica.h"
#include "server/admin/activity_history.h"
#include "server/admin/certificate_watch.h"
#include "server/admin/information.h"
#include "server/admin/statement_files.h"
#include "server/audit/audit_log.h"
#include "server/bolt_server.h"
#include "server/cluster/first_password.h"
#include "server/config/config.h"
#include "server/http/health_polls.h"
#include "server/http/query_api.h"
#include "server/http/rest_api.h"
#include "server/http/site.h"
#include "server/memory_watch.h"
#include "server/stall_watch.h"
#include "server/stored/owner_sessions.h"

namespace graft::server {

// The server's interfaces to the outside. All must outlive the server.
struct ServerDoors {
  env::Clock& clock;
  env::Random& random;
  env::FileSystem& files;
  env::DiskMeter& disk;
  env::MemberTransport& members;          // its handlers run on the role `members_io`
  env::Transport& bolt;                   // its handlers run on the `io_roles`
  env::Transport& http;                   // its handlers run on the first io role
  env::Downloader* downloader = nullptr;  // needed if the configuration has import_hosts or oidc
};

// The server's task runners, described in docs/internals/architecture.md. All must outlive the server.
struct ServerRoles : replication::Roles {
  env::TaskRunner& members_io;
  env::TaskRunner& helper;
  env::TaskRunner& control;
  env::TaskRunner& login;
  env::TaskRunner& watch;
  env::TaskRunner& load;
  env::TaskRunner& audit;
  env::TaskRunner& backup;
  // Bolt connections are spread over these roles. The first must be `io`, which also serves HTTP and forwarded clients,
  // and owns the authenticator's state.
  std::vector<env::TaskRunner*> io_roles;
  env::TaskRunner* vector = nullptr;    // null: the role `load` builds vector indexes too
  env::TaskRunner* identity = nullptr;  // needed if the configuration has oidc
};

// Properties of the machine, and hooks into the operating system.
struct ServerPlatform {
  size_t processors = 1;  // the role `helper` has one thread fewer
  size_t login_threads = 1;
  uint64_t descriptors = UINT64_MAX;  // the limit on open file descriptors
  std::function<uint64_t()> available_memory_bytes;
  std::function<int64_t()> disk_waits;  // how often the calling thread has waited for a page
  // Returns the CPU time that the lane or apply role has used so far. Called on the watch role.
  std::function<env::Duration(env::TaskRunner& role)> processor_time;
  // Waits for the role's running tasks, and drops its queued tasks. Afterwards no task or handler runs on the role.
  std::function<void(env::TaskRunner& role)> stop_role;
  std::function<uint64_t()> anonymous_bytes;  // see MemoryWatch
  size_t max_workers = UINT32_MAX;            // the most threads that the worker role may have
  bool workers_can_wait = true;               // whether a worker may block on rows from another member
  void (*add_procedures)(cypher::ProcedureRegistry&) = nullptr;  // the test-only server's faults
  std::string program;  // the path of the running program, beside which the manual lies; empty in the simulator
  // See env/posix/local_network.h. Both are null in the simulator.
  std::vector<std::string> (*local_addresses)() = nullptr;
  bool (*is_own_account)(std::string_view peer, std::span<const uint16_t> ports) = nullptr;
};

// Derives the replica's options from the configuration. The caller must set default_password_record.
replication::ReplicaOptions replica_options(const Config& config);

// Null if the configuration offers no TLS.
std::unique_ptr<env::TlsFiles> tls_files(const Config& config);

class Server {
 public:
  // Does no I/O and posts no task.
  Server(Config config, const ServerDoors& doors, const ServerRoles& roles, ServerPlatform platform);
  // Stops all roles, and therefore must not run on one.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Tells operators that the previous process did not stop cleanly. Call before start().
  void report_crash();
  // Recovers the data and listens on all ports. Call once. After an error, destroy the server.
  // `first_password` is that of options.default_password_record. If it is empty, no password is replaced.
  Status start(replication::ReplicaOptions options, std::string_view first_password = {});
  // Hands over leadership while clients are still served, and then ends their connections. Any thread, once, after a
  // successful start. `done` runs on the first io role; then destroy the server.
  void stop(std::function<void()> done);

  // Any thread, after a successful start.
  std::string status() const;  // for `-d status`
  replication::Replica& replica() { return *replica_; }
  CertificateWatch& certificates() { return certificates_; }
  // Checks the Origin of a browser's connection. With authentication on, any origin is allowed, since the page must
  // still log in, which it cannot do with the public password.
  Status check_page_origin(std::string_view origin, std::string_view host) const;

 private:
  AuditLog* audit_log() { return audit_log_ ? &*audit_log_ : nullptr; }
  Status start_backups(prometheus::Registry& metrics);
  Status start_audit_log();
  std::shared_ptr<cypher::VectorIndexes> make_vector_indexes();
  SharedServices shared_services();
  SessionOptions session_options(Authenticator& authenticator);
  std::vector<SessionServices> session_services(const SharedServices& shared, const SessionOptions& options);
  HttpServices http_services(const Site& site);
  void await_other_routes(bool is_replaced, env::Duration deadline, std::function<void()> done);
  void drain_clients(env::Duration deadline, const std::function<void()>& done);
  void watch_for_stalls();
  void watch_memory(std::shared_ptr<PastVersions> past);
  Status check_account(const std::string& peer) const;
  Status check_public_password(const std::string& peer, const env::WebHeaders& headers) const;
  void warn_of_default_password();
  void load_pages();
  void load_next();

  const Config config_;
  const ServerDoors doors_;
  const ServerRoles roles_;
  const ServerPlatform platform_;
  const std::shared_ptr<replication::Problems> problems_ =
      std::make_shared<replication::Problems>(config_.bolt_raft_node_id, doors_.clock);
  env::Processors processors_;
  std::deque<env::Processors> fewer_processors_;         // for databases with queryThreads
  std::shared_ptr<replication::MemoryBudget> memory_;    // shared with the replica
  std::shared_ptr<replication::Quarantine> quarantine_;  // likewise
  std::shared_ptr<Tenants> tenants_;
  std::optional<MemoryWatch> memory_watch_;
  const std::unique_ptr<env::FileSystem> import_files_ =
      files_for_statements(doors_.files, config_, config_.import_directory);
  const std::unique_ptr<env::FileSystem> export_files_ =
      files_for_statements(doors_.files, config_, config_.export_directory);
  const cypher::ImportDirectory imports_{import_files_.get(), config_.import_directory};
  cypher::ImportHosts import_hosts_{doors_.downloader,
                                    {},
                                    uint64_t{config_.import_download_mb} << 20,
                                    std::chrono::seconds(config_.import_download_timeout_s)};
  cypher::SpillSpace spill_{
      doors_.files,
      {config_.temp_directory.empty() ? config_.directory + "/temp" : config_.temp_directory,
       uint64_t{config_.temp_limit_mb} << 20, config_.test_spill_rows, &doors_.disk, &roles_.worker}};
  CertificateWatch certificates_{config_, doors_.clock, *problems_};
  std::optional<Information> information_;
  const std::shared_ptr<OwnerSessions> owner_sessions_ = std::make_shared<OwnerSessions>();
  std::unique_ptr<replication::Replica> replica_;
  std::shared_ptr<cypher::VectorIndexes> vector_indexes_;
  std::unique_ptr<cypher::QueryEngine> engine_;
  std::unique_ptr<backup::Sessions> backup_sessions_;
  std::unique_ptr<backup::Schedule> backup_schedule_;
  std::optional<ActivityHistory> activity_;
  std::optional<AuditLog> audit_log_;
  std::optional<Authenticator> authenticator_;
  std::shared_ptr<FirstPassword> first_password_;
  std::optional<TokenVerifier> token_verifier_;
  std::deque<IoStatement> io_statements_;  // one for each io role
  StallWatch stalls_{roles_.watch, doors_.clock};
  std::optional<env::FileLoader> loader_;  // load role only
  std::unique_ptr<BoltServer> bolt_;
  std::atomic<BoltServer*> clients_{nullptr};  // bolt_ once it is serving, for forwarded clients
  HealthPolls health_polls_;
  std::optional<Site> site_;
  std::shared_ptr<HttpForwarder> http_forwarder_;
  std::optional<QueryApi> query_api_;
  std::optional<RestApi> rest_api_;
  std::unique_ptr<HttpServer> http_;
  std::atomic<HttpServer*> http_clients_{nullptr};  // http_ once it is serving, for forwarded requests
  bool closing_connections_ = false;                // first io role only
};

}  // namespace graft::server
