// lgraph_server: a member of a cluster, or a standalone server (a cluster of one).

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <optional>

#include <fmt/format.h>

#include "backup/schedule.h"
#include "backup/sessions.h"
#include "base/user_text.h"
#include "base/version.h"
#include "cypher/query.h"
#include "env/file_loader.h"
#include "env/heap.h"
#include "env/memory_shortage.h"
#include "env/posix/asio_transport.h"
#include "env/posix/clock.h"
#include "env/posix/curl_downloader.h"
#include "env/posix/file_system.h"
#include "env/posix/key_memory.h"
#include "env/posix/machine.h"
#include "env/posix/process.h"
#include "env/posix/random.h"
#include "env/posix/service.h"
#include "env/posix/thread_runner.h"
#include "env/posix/trace.h"
#include "env/posix/web_socket.h"
#include "env/trace.h"
#include "graph/access/access_records.h"
#include "graph/access/password.h"
#include "replication/recovery/page_file_in_use.h"
#include "server/admin/certificate_watch.h"
#include "server/admin/dbms_procedures.h"
#include "server/admin/information.h"
#include "server/admin/jmx_metrics.h"
#include "server/admin/procedures.h"
#include "server/admin/reports.h"
#include "server/audit/audit_log.h"
#include "server/auth/users.h"
#include "server/bolt_server.h"
#include "server/config/advertised.h"
#include "server/config/command_line.h"
#include "server/config/config.h"
#include "server/http/origin.h"
#include "server/http/query_api.h"
#include "server/http/site.h"
#include "server/stall_watch.h"

namespace graft::server {
namespace {

constexpr env::Duration kStopTime = std::chrono::seconds(60);
// Timeout for stopping the replica. Its files are consistent in any case.
constexpr env::Duration kReplicaStopTime = std::chrono::seconds(20);
constexpr env::Duration kDrainTime = std::chrono::seconds(5);  // for open transactions

constexpr uint64_t kLogKeptForArchive = 256 << 20;

constexpr env::Duration kCertificateInterval = std::chrono::seconds(1);

// Client connections leave an eighth of the descriptor limit for other members and the server's own files. Member
// connections leave half of that.
uint64_t descriptors_of_clients(uint64_t limit) { return limit - limit / 8; }
uint64_t descriptors_of_members(uint64_t limit) { return limit - limit / 16; }

int complain(const std::string& message) {
  std::fprintf(stderr, "lgraph_server: %s\n", escape_controls_in_lines(message).c_str());
  return 1;
}

size_t threads_per_query(const Config& config) {
  const size_t processors = env::processor_count();
  return config.query_threads == 0 ? processors : std::min<size_t>(config.query_threads, processors);
}

// More threads than processors: long statements must not block short ones, and the OS schedules threads fairly.
size_t worker_threads() { return std::max<size_t>(16, 4 * env::processor_count()); }

// Hashing a password takes 20 ms of CPU time, so logins must never occupy all processors.
size_t login_threads() { return std::clamp<size_t>(env::processor_count() / 4, 1, 4); }

std::string_view from_environment(const char* name, std::string_view fallback = {}) {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? fallback : value;
}

std::string pid_path(const Config& config) { return config.directory + "/lgraph_server.pid"; }

env::TraceOptions trace_options(const Config& config, bool foreground) {
  constexpr env::TraceLevel kLevels[] = {env::TraceLevel::kWarning, env::TraceLevel::kInfo, env::TraceLevel::kDebug};
  return {kLevels[config.verbose], foreground, config.log_dir};
}

// "port=7070, ssl_auth=true"
std::string given_keys(const Config& config) {
  std::string text;
  for (const ConfigKey& key : config_keys()) {
    if (std::find(config.given.begin(), config.given.end(), key.name) == config.given.end()) continue;
    text += fmt::format("{}{}={}", text.empty() ? "" : ", ", key.name, value_text(key, config));
  }
  return text;
}

replication::ReplicaOptions replica_options(const Config& config, env::Random& random) {
  replication::ReplicaOptions options;
  options.directory = config.directory;
  options.self = own_member(config);
  options.initial_peers = config.bolt_raft_init_peers;
  if (options.initial_peers.empty()) options.initial_peers.push_back(options.self);
  options.advertised = advertised_to_members(config);
  options.raft_listen = {config.host, config.bolt_raft_port};
  options.tick_interval = std::chrono::milliseconds(config.bolt_raft_tick_interval);
  options.heartbeat_ticks = config.bolt_raft_heartbeat_tick;
  options.election_ticks = config.bolt_raft_election_tick;
  options.kept_log_bytes = uint64_t{config.backup_log_keep_mb} << 20;
  if (options.kept_log_bytes == 0 && config.backup_archive) options.kept_log_bytes = kLogKeptForArchive;
  options.store.retained_budget_bytes = std::min(options.store.retained_budget_bytes, env::memory_bytes() / 4);
  options.default_password_record = default_user_record(random, from_environment("GRAFT_PASSWORD", kDefaultPassword));
  options.cluster_secret = config.cluster_secret;
  return options;
}

// The process: doors, roles and what runs on them, in the order in which they are made.
class Server {
 public:
  // descriptors: how many files may be open.
  Server(const Config& config, uint64_t descriptors) : config_(config), descriptors_(descriptors) {}
  ~Server() { end(); }

  // Preflight checks, made before anything is written. running: this server already holds its ports.
  Status probe(bool running = false) {
    for (const auto& [key, path] : {std::pair("directory", config_.directory), std::pair("log_dir", config_.log_dir)}) {
      if (Status status = path.empty() ? Status() : env::check_directory_writable(path); !status.ok()) {
        return Error{ErrorCode::kIo, fmt::format("'{}' is {}: {}. Give a directory that this user may write to.", key,
                                                 path, status.error().message)};
      }
    }
    if (!config_.backup_to.empty()) {
      const auto store = backup::open_object_store(config_.backup_to, files_, random_);
      if (!store.ok()) return Error{store.error().code, "'backup_to': " + store.error().message};
    }
    if (!running) {
      GRAFT_TRY(try_port("bolt_raft_port", config_.bolt_raft_port, nullptr));
      GRAFT_TRY(try_port("bolt_port", config_.bolt_port, nullptr));
      GRAFT_TRY(try_port("port", config_.port, nullptr));
    }
    const env::TlsFiles tls = tls_files();
    return try_port("bolt_port", 0, offers_tls() ? &tls : nullptr);  // any port will do for host and certificates
  }

  Status start() {
    // Their tasks are short and latency-critical: heartbeats, for example.
    for (env::TaskRunner* role : std::initializer_list<env::TaskRunner*>{&raft_, &log_, &raft_transport_.runner()})
      role->post(env::raise_thread_priority);
    bolt_transport_.runner().post(env::wait_briefly_for_memory_here);
    const replication::Roles roles{raft_, log_, lane_, apply_, background_, bolt_transport_.runner(), worker_};
    replication::ReplicaOptions options = replica_options(config_, random_);
    options.disk = &files_;
    options.accept_client = [this](std::shared_ptr<env::Connection> connection) {
      BoltServer* const clients = clients_;
      return clients == nullptr ? nullptr : clients->accept(std::move(connection), true);
    };
    GRAFT_TRY_ASSIGN(replica_, replication::Replica::start(options, roles, clock_, random_, files_, raft_transport_));
    const auto dialect = config_.dialect == "tugraph" ? cypher::Dialect::kTuGraph : cypher::Dialect::kCypher;
    auto registry = cypher::make_procedure_registry(make_vector_indexes(), dialect);
    add_server_procedures(*registry, *replica_, config_, clock_);
    add_jmx_procedure(*registry, *replica_, files_, config_.directory);
    if (config_.test_procedures) cypher::add_test_procedures(registry);
    engine_ = cypher::QueryEngine::create(registry);
    if (config_.enable_audit_log) GRAFT_TRY(start_audit_log());
    authenticator_.emplace(clock_, random_, bolt_transport_.runner(), login_, login_threads(), audit_log());
    SessionServices services{{clock_, random_, bolt_transport_.runner(), worker_, *replica_, *engine_},
                             *authenticator_};
    services.disable_auth = config_.disable_auth;
    services.require_password_change = config_.require_password_change;
    services.check_hosts = config_.enable_ip_check;
    services.server_side_routing = config_.server_side_routing;
    services.receive_timeout_s = config_.receive_timeout_s;
    services.javascript_receive_timeout_s = config_.javascript_receive_timeout_s;
    services.audit = audit_log();
    services.route_to_client_address = routes_to_client_address(config_);
    services.limits.memory_bytes = uint64_t{config_.query_memory_mb} << 20;
    services.limits.memory_pool = &query_memory_;
    services.limits.transaction_timeout = std::chrono::milliseconds(config_.transaction_timeout_ms);
    services.limits.idle_timeout = std::chrono::milliseconds(config_.idle_transaction_timeout_ms);
    services.control = &control_;
    services.timers = &watch_;
    services.processors = &processors_;
    services.max_unauthenticated = std::min<size_t>(services.max_unauthenticated, descriptors_ / 4);
    io_watch_.emplace(bolt_transport_.runner(), watch_, clock_,
                      [this] { replica_->hand_over_because("this member does not answer its clients"); });
    services.io_watch = &*io_watch_;
    information_.emplace(config_, clock_, services.transactions);
    services.information = &*information_;
    add_dbms_procedures(*registry, config_, services.transactions, services.connections);
    GRAFT_TRY(start_backups(options.metrics->registry));
    services.backups = backup_sessions_.get();
    if (!config_.import_directory.empty()) services.imports = &imports_;
    GRAFT_TRY_ASSIGN(import_hosts_.allowed, env::AllowedHosts::parse(config_.import_hosts));
    if (!import_hosts_.allowed.empty()) services.import_hosts = &import_hosts_;
    const env::TlsFiles files = tls_files();
    const env::TlsFiles* tls = offers_tls() ? &files : nullptr;
    const MetricSources metrics{*replica_,
                                *engine_,
                                query_memory_,
                                *services.transactions,
                                options.metrics,
                                services.metrics,
                                [this] { return bolt_->connections(); },
                                certificates_};
    site_.emplace(Site::Sources{config_, *replica_, metrics}, Page(files_, config_.web));
    GRAFT_TRY_ASSIGN(bolt_,
                     BoltServer::start(std::move(services), web_sockets_, {config_.host, config_.bolt_port}, tls));
    clients_ = bolt_.get();
    GRAFT_TRY_ASSIGN(http_, HttpServer::start(bolt_transport_, http_services(), {config_.host, config_.port}, tls));
    io_watch_->start();
    watch_for_stalls();
    sum_up_trace();
    load_.post([this] { load_pages(); });
    if (!config_.disable_auth) login_.post([this] { warn_of_default_password(); });
    if (offers_tls()) renew_certificates();
    return {};
  }

  // Any thread, after start.
  std::string status() const {
    return status_report(*replica_) + backup_report(backup_schedule_->report()) +
           certificate_lines(certificates_.warnings());
  }

  // Leadership is handed over while clients are still served; then their connections end.
  void stop() {
    env::trace(env::TraceLevel::kInfo, "server", "stopping");
    replica_->stop([] { env::wake_up(); });
    while (env::wait_for_signal(kReplicaStopTime) == env::Signal::kStop) {
    }
    bolt_->drain(kDrainTime);
    http_->stop();
    bolt_->stop();
    env::trace_suppressed();
    env::trace(env::TraceLevel::kInfo, "server", "stopped");
  }

 private:
  AuditLog* audit_log() { return audit_log_ ? &*audit_log_ : nullptr; }

  Status start_backups(prometheus::Registry& metrics) {
    backup_sessions_ = std::make_unique<backup::Sessions>(*replica_, clock_, random_);
    backup_sessions_->expire_on(load_);
    const backup::Schedule::Options options{config_.backup_to, std::chrono::seconds(config_.backup_interval_s),
                                            config_.backup_keep, config_.backup_archive};
    backup_schedule_ = std::make_unique<backup::Schedule>(options, *replica_, backup_, clock_, random_, metrics);
    return backup_schedule_->start(files_);
  }

  Status start_audit_log() {
    AuditLog::Options options;
    options.file = {config_.audit_log_dir.empty() ? config_.directory + "/audit" : config_.audit_log_dir,
                    uint64_t{config_.audit_log_file_mb} << 20, config_.audit_log_files};
    options.member = config_.bolt_raft_node_id;
    options.statements = config_.audit_log_statements;
    audit_log_.emplace(files_, clock_, audit_, watch_, options);
    const Status status = audit_log_->start({AuditEvent::kStart, "", "", given_keys(config_), "ok"});
    if (status.ok()) return {};
    audit_log_.reset();
    return Error{status.error().code,
                 fmt::format("'audit_log_dir' is {}: {}. Give a directory that this user may write "
                             "to, or set enable_audit_log to false.",
                             options.file.directory, status.error().message)};
  }

  // Login role, as it hashes.
  void warn_of_default_password() {
    const replication::ReadVersion applied = replica_->applied();
    const std::string record =
        applied.version ? graph::GraphView(applied.version).system_record(graph::user_key(kDefaultUser)) : "";
    const std::optional<graph::UserRecord> user = graph::decode_user(record);
    if (!user) {  // the cluster has not been founded, or this member has not seen it yet
      login_.post_after(std::chrono::seconds(1), [this] { warn_of_default_password(); });
    } else if (graph::verify_password(user->password_hash, kDefaultPassword)) {
      env::trace(env::TraceLevel::kWarning, "auth",
                 "the user {} has the default password, which is publicly known: change it with CALL "
                 "dbms.security.changePassword",
                 kDefaultUser);
    }
  }

  bool offers_tls() const { return config_.ssl_auth != "false"; }
  env::TlsFiles tls_files() const {
    return {config_.server_cert, config_.server_key, config_.client_ca, config_.client_cert_required,
            config_.ssl_auth == "required"};
  }

  // Repeats on the load role, as it waits for the disk.
  void renew_certificates() {
    certificates_.note(bolt_transport_.renew_certificates());
    load_.post_after(kCertificateInterval, [this] { renew_certificates(); });
  }

  std::shared_ptr<cypher::VectorIndexes> make_vector_indexes() {
    const auto newest = [replica = replica_.get()]() -> std::optional<graph::GraphView> {
      replication::ReadVersion read = replica->applied();
      if (!read.version) return std::nullopt;
      return graph::GraphView(std::move(read.version));
    };
    return std::make_shared<cypher::VectorIndexes>(background_, newest, uint64_t{config_.vector_index_memory_mb} << 20);
  }

  HttpServices http_services() {
    const env::Address address{own_member(config_).ip, config_.port};
    query_api_.emplace(
        bolt_transport_.runner(), worker_, clock_, random_, &query_memory_, address.to_string(),
        [this](std::shared_ptr<env::Connection> connection) { return bolt_->accept(connection); }, origin_check());
    return {bolt_transport_.runner(), clock_, &query_memory_,
            [this](const env::HttpReader& request) { return site_->answer(request); },
            [this](const env::HttpReader& request, HttpReply& reply) { return query_api_->respond(request, reply); }};
  }

  void watch_for_stalls() {
    // Raft does not notice a leader whose lane or apply role is blocked.
    const auto needed_to_lead = [this](const char* name, env::ThreadRunner& role, const char* effect) {
      const std::string reason = fmt::format("thread '{}' is blocked, perhaps by the disk", name);
      return StallWatch::Role{name, role, effect, [&role] { return role.processor_time(); },
                              [this, reason] { replica_->hand_over_because(reason); }};
    };
    stalls_.add({"raft", raft_, "this node neither votes nor replicates"});
    stalls_.add({"log", log_, "writes to the Raft log wait"});
    stalls_.add(needed_to_lead("lane", lane_, "writes wait"));
    stalls_.add(needed_to_lead("apply", apply_, "commits do not become visible here"));
    stalls_.add({"worker", worker_, "all workers are busy, and statements wait; see SHOW TRANSACTIONS"});
    stalls_.start();
    watch_.post([this] { grow_pools(8 * worker_threads()); });
  }

  // Watch role. A long statement keeps its thread, so short ones may need more threads.
  void grow_pools(size_t max_workers) {
    constexpr size_t kMaxControlThreads = 16;
    worker_.grow_if_stuck(max_workers);
    control_.grow_if_stuck(kMaxControlThreads);
    watch_.post_after(std::chrono::milliseconds(50), [this, max_workers] { grow_pools(max_workers); });
  }

  void sum_up_trace() {
    env::trace_suppressed();
    load_.post_after(std::chrono::minutes(1), [this] { sum_up_trace(); });
  }

  // With authentication any page may connect: it has to know a password.
  env::OriginCheck origin_check() {
    return [this](std::string_view origin, std::string_view host) {
      return config_.disable_auth ? check_origin(origin, host, page_hosts(config_, replica_->status())) : Status();
    };
  }

  // Load role. Reads the page file into memory while clients are being served.
  void load_pages() {
    Result<std::unique_ptr<env::File>> pages = replication::open_page_file_in_use(files_, config_.directory);
    if (!pages.ok()) return;  // the replica reports it
    loader_.emplace(std::move(*pages), env::available_memory_bytes);
    load_next();
  }
  void load_next() {
    if (loader_->step()) return load_.post([this] { load_next(); });
    env::trace(env::TraceLevel::kInfo, "server", "{} MB of the page file have been read into memory",
               loader_->loaded() >> 20);
    loader_.reset();
  }

  Status try_port(const char* key, uint16_t port, const env::TlsFiles* tls) {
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
        fmt::format("'{}' is {} on host {}: {}. Give a free port of this machine, or end the program that uses it.",
                    key, port, config_.host, listener.error().message)};
  }

  // Ensures that no handler or task is running when the components are destroyed.
  void end() {
    if (backup_schedule_) backup_schedule_->cancel();
    watch_.stop();
    bolt_transport_.stop();
    for (env::ThreadRunner* role : {&worker_, &control_, &login_, &load_, &backup_, &helper_}) role->stop();
    http_.reset();
    bolt_.reset();
    audit_.stop();
    if (audit_log_) audit_log_->stop({AuditEvent::kStop, "", "", "", "ok"});
    raft_transport_.stop();
    for (env::ThreadRunner* role : {&raft_, &log_, &lane_, &apply_, &background_}) role->stop();
    backup_sessions_.reset();
    engine_.reset();
    replica_.reset();
  }

  const Config config_;
  const uint64_t descriptors_;
  env::PosixClock clock_;
  env::KernelRandom random_;
  env::PosixFileSystem files_;
  env::ThreadRunner raft_{"raft"}, log_{"log"}, lane_{"lane"}, apply_{"apply"}, background_{"background"};
  env::ThreadRunner helper_{"helper", std::max<size_t>(env::processor_count(), 2) - 1};
  env::Processors processors_{helper_, clock_, {env::processor_count(), threads_per_query(config_)}};
  env::ThreadRunner worker_{"worker", worker_threads()}, control_{"control"}, login_{"login", login_threads()},
      watch_{"watch"}, load_{"load"}, audit_{"audit"}, backup_{"backup"};
  env::AsioTransport raft_transport_{"raft-io", 1, descriptors_of_members(descriptors_)},
      bolt_transport_{"bolt-io", 1, descriptors_of_clients(descriptors_)};
  env::WebSocketTransport web_sockets_{bolt_transport_, advertised_http(config_).port, origin_check()};
  cypher::MemoryPool query_memory_{uint64_t{config_.total_query_memory_mb} << 20};
  const cypher::ImportDirectory imports_{&files_, config_.import_directory};
  env::CurlDownloader downloader_;
  cypher::ImportHosts import_hosts_{&downloader_,
                                    {},
                                    uint64_t{config_.import_download_mb} << 20,
                                    std::chrono::seconds(config_.import_download_timeout_s)};
  CertificateWatch certificates_{config_, clock_};
  std::optional<Information> information_;
  std::unique_ptr<replication::Replica> replica_;
  std::unique_ptr<cypher::QueryEngine> engine_;
  std::unique_ptr<backup::Sessions> backup_sessions_;
  std::unique_ptr<backup::Schedule> backup_schedule_;
  std::optional<AuditLog> audit_log_;
  std::optional<Authenticator> authenticator_;
  std::optional<IoWatch> io_watch_;
  StallWatch stalls_{watch_, clock_};
  std::optional<env::FileLoader> loader_;  // load role only
  std::unique_ptr<BoltServer> bolt_;
  std::atomic<BoltServer*> clients_{nullptr};  // bolt_ once it is serving, for forwarded clients
  std::optional<Site> site_;
  std::optional<QueryApi> query_api_;
  std::unique_ptr<HttpServer> http_;
};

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

// Runs in the serving process.
Status serve(const ParsedConfig& parsed, env::Launch* launch) {
  Config config = parsed.config;
  fill_memory_limits(env::memory_bytes(), &config);
  GRAFT_TRY(leave_root(config));
  const bool keys_are_safe = env::protect_key_memory();
  env::take_signals();
  env::require_thread_stacks();
  env::wait_for_memory_when_short();
  env::return_free_memory_in_background();
  std::unique_ptr<env::PidFile> pid_file;  // outlives the server: -d restart and -d stop wait until the ports are free
  Server server(config, env::raise_descriptor_limit());
  GRAFT_TRY(server.probe());
  if (config.log_format == "json") env::trace_as_json();
  const env::TraceOptions trace = trace_options(config, launch == nullptr);
  GRAFT_TRY(env::trace_setup(trace));
  env::trace_fatal_signals(fmt::format("lgraph_server {}", kVersion), trace);
  if (!parsed.ignored.empty())
    env::trace(env::TraceLevel::kWarning, "config", "{}", ignored_keys_warning(parsed.ignored));
  if (!keys_are_safe) env::trace(env::TraceLevel::kWarning, "server", "core files would have private keys in them");
  if (config.disable_auth)
    env::trace(env::TraceLevel::kWarning, "config", "disable_auth is true: everybody who connects is an administrator");
  GRAFT_TRY(server.start());
  GRAFT_TRY_ASSIGN(pid_file, env::PidFile::create(pid_path(config)));
  const auto status_socket = env::StatusSocket::open(pid_path(config), [&server] { return server.status(); });
  if (!status_socket.ok())
    env::trace(env::TraceLevel::kWarning, "server", "-d status will get no answer: {}", status_socket.error().message);
  env::trace(env::TraceLevel::kInfo, "server", "lgraph_server {} serves, node {}", kVersion, config.bolt_raft_node_id);
  if (launch != nullptr) launch->ready();
  env::notify_started();
  while (env::wait_for_signal(env::Duration(0)) != env::Signal::kStop) {
  }
  server.stop();
  return {};
}

// Exit codes 3 and 4 are those of init scripts.
int show_status(const Config& config) {
  const Result<std::string> report = env::ask_status(pid_path(config));
  if (report.ok()) {
    fmt::print("{}", *report);
    return reports_ready(*report) ? 0 : 1;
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
  const Status usable = Server(parsed.config, env::raise_descriptor_limit()).probe(running);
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

int run_command(Command command, const ParsedConfig& parsed) {
  if (command == Command::kStatus) return show_status(parsed.config);
  if (command == Command::kCheck) return check_configuration(parsed);
  if (command == Command::kStop || command == Command::kRestart) {
    const Status stopped = env::stop_pid_file_holder(pid_path(parsed.config), kStopTime);
    const bool none = !stopped.ok() && stopped.error().code == ErrorCode::kNotFound;
    if (!stopped.ok() && !(none && command == Command::kRestart)) return complain(stopped.error().message);
    if (command == Command::kStop) return 0;
  }
  if (command != Command::kRun && env::pid_file_holder(pid_path(parsed.config))) {
    return complain("the server runs already with directory " + parsed.config.directory +
                    "; stop it first, or use -d restart");
  }
  const std::unique_ptr<env::Launch> launch = command == Command::kRun ? nullptr : env::go_to_background();
  const Status status = serve(parsed, launch.get());
  if (!status.ok() && launch != nullptr) env::trace(env::TraceLevel::kError, "server", "{}", status.error().message);
  env::trace_flush();
  if (status.ok()) return 0;
  if (launch == nullptr) return complain(status.error().message);
  launch->failed("lgraph_server: " + status.error().message);
  return 1;
}

Result<ParsedConfig> load(const CommandLine& line) {
  std::string text = "{}";
  env::PosixFileSystem files;
  if (!line.file.empty()) {
    GRAFT_TRY_ASSIGN(text, files.read_file(line.file));
  }
  GRAFT_TRY_ASSIGN(ParsedConfig parsed, parse_config(text, line.file.empty() ? "command line" : line.file, line.flags));
  GRAFT_TRY(check_paths(parsed.config, files));
  return parsed;
}

int main_of(const std::vector<std::string>& arguments) {
  const Result<CommandLine> line = parse_command_line(arguments);
  if (!line.ok()) return complain(line.error().message);
  switch (line->command) {
    case Command::kHelp: std::fputs(help_text().c_str(), stdout); return 0;
    case Command::kHelpMarkdown: std::fputs(config_markdown().c_str(), stdout); return 0;
    case Command::kVersion:
      std::printf("lgraph_server %.*s (Graft)\n", static_cast<int>(kVersion.size()), kVersion.data());
      return 0;
    default: break;
  }
  const Result<ParsedConfig> parsed = load(*line);
  if (!parsed.ok()) return complain(parsed.error().message);
  return run_command(line->command, *parsed);
}

}  // namespace
}  // namespace graft::server

int main(int argc, char** argv) { return graft::server::main_of(std::vector<std::string>(argv + 1, argv + argc)); }
