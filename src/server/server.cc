#include "server/server.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "env/duration_text.h"
#include "env/host.h"
#include "env/printable.h"
#include "env/subnet.h"
#include "env/trace.h"
#include "graph/access/access_records.h"
#include "graph/access/password.h"
#include "libraries/libraries.h"
#include "replication/recovery/page_file_in_use.h"
#include "server/admin/activity_procedures.h"
#include "server/admin/dbms_procedures.h"
#include "server/admin/erasure_procedures.h"
#include "server/admin/export_support.h"
#include "server/admin/jmx_metrics.h"
#include "server/admin/pools_procedure.h"
#include "server/admin/procedures.h"
#include "server/admin/quarantine_procedures.h"
#include "server/admin/reports.h"
#include "server/admin/statement_procedures.h"
#include "server/auth/client_address.h"
#include "server/auth/users.h"
#include "server/config/advertised.h"
#include "server/http/origin.h"
#include "server/statement/orphan_watch.h"
#include "server/stored/background_statements.h"
#include "server/vector_databases.h"
#include "tables/csv_procedure.h"

namespace graft::server {
namespace {

// Timeout for stopping the replica. Its files are consistent in any case.
constexpr env::Duration kReplicaStopTime = std::chrono::seconds(20);
constexpr env::Duration kDrainTime = replication::kLongestSilenceAtStop;    // for open transactions
constexpr env::Duration kLastAnswersTime = std::chrono::milliseconds(500);  // for the errors of unfinished requests

// For roles whose tasks are long on a slow disk, and for which no client waits.
constexpr env::Duration kLongestBackgroundTask = std::chrono::minutes(1);

constexpr uint64_t kLogKeptForArchive = 256 << 20;

size_t threads_per_query(const Config& config, size_t processors) {
  return config.query_threads == 0 ? processors : std::min<size_t>(config.query_threads, processors);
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

}  // namespace

replication::ReplicaOptions replica_options(const Config& config) {
  replication::ReplicaOptions options;
  if (config.query_memory_mb != 0) options.max_record_bytes = uint64_t{config.query_memory_mb} << 20;
  options.directory = config.directory;
  options.self = own_member(config);
  options.initial_peers = config.bolt_raft_init_peers;
  if (options.initial_peers.empty()) options.initial_peers.push_back(options.self);
  options.advertised = advertised_to_members(config);
  options.raft_listen = {config.host, config.bolt_raft_port};
  options.zone = config.zone;
  options.leader_priority = config.leader_priority;
  options.tick_interval = std::chrono::milliseconds(config.bolt_raft_tick_interval);
  options.heartbeat_ticks = config.bolt_raft_heartbeat_tick;
  options.election_ticks = config.bolt_raft_election_tick;
  options.kept_log_bytes = uint64_t{config.backup_log_keep_mb} << 20;
  if (options.kept_log_bytes == 0 && config.backup_archive) options.kept_log_bytes = kLogKeptForArchive;
  options.reservation_timeout = std::chrono::milliseconds(config.reservation_timeout_ms);
  options.cluster_secret = config.cluster_secret;
  options.memory = std::make_shared<replication::MemoryBudget>(
      replication::MemoryLimits{uint64_t{config.memory_limit_mb} << 20, uint64_t{config.total_query_memory_mb} << 20,
                                uint64_t{config.vector_index_memory_mb} << 20});
  options.checkpoint_dirty_bytes = std::min(options.checkpoint_dirty_bytes, options.memory->changed_pages.limit() / 2);
  options.store.retained_budget_bytes = options.memory->old_versions.limit();
  return options;
}

std::unique_ptr<env::TlsFiles> tls_files(const Config& config) {
  if (config.ssl_auth == "false") return nullptr;
  return std::make_unique<env::TlsFiles>(env::TlsFiles{config.server_cert, config.server_key, config.client_ca,
                                                       config.client_cert_required, config.ssl_auth == "required"});
}

Server::Server(Config config, const ServerDoors& doors, const ServerRoles& roles, ServerPlatform platform)
    : config_(std::move(config)),
      doors_(doors),
      roles_(roles),
      platform_(std::move(platform)),
      processors_(roles_.helper, doors_.clock,
                  {platform_.processors, threads_per_query(config_, platform_.processors)}),
      io_statements_(roles_.io_roles.size()) {
  GRAFT_CHECK(!roles_.io_roles.empty() && roles_.io_roles.front() == &roles_.io);
  for (size_t threads = 1; threads < processors_.threads_per_loop(); ++threads)
    fewer_processors_.emplace_back(processors_, threads);
}

// No handler or task may be running when a component is destroyed.
Server::~Server() {
  owner_sessions_->shut_down();
  if (roles_.vector != nullptr) platform_.stop_role(*roles_.vector);
  if (backup_schedule_) backup_schedule_->cancel();
  if (token_verifier_) token_verifier_->cancel();
  if (roles_.identity != nullptr) platform_.stop_role(*roles_.identity);
  platform_.stop_role(roles_.watch);
  for (env::TaskRunner* role : roles_.io_roles) platform_.stop_role(*role);
  for (env::TaskRunner* role : {&roles_.worker, &roles_.control, &roles_.login, &roles_.load, &roles_.helper})
    platform_.stop_role(*role);
  if (tenants_) tenants_->close();
  http_.reset();
  bolt_.reset();
  platform_.stop_role(roles_.audit);
  if (audit_log_) audit_log_->stop({AuditEvent::kStop, "", "", "", "ok"});
  for (env::TaskRunner* role : {&roles_.members_io, &roles_.raft, &roles_.log, &roles_.lane, &roles_.apply,
                                &roles_.background, &roles_.prefetch})
    platform_.stop_role(*role);
  if (closing_connections_ && vector_indexes_) vector_indexes_->save_at_stop();  // only after a clean stop
  platform_.stop_role(roles_.backup);  // last, because the process ends here if the repository hangs
  backup_sessions_.reset();
  engine_.reset();
  replica_.reset();
}

void Server::report_crash() {
  problems_->raise(replication::ProblemKind::kCrash,
                   "the member has started again after its process ended unexpectedly");
}

Status Server::start(replication::ReplicaOptions options, std::string_view first_password) {
  options.disk = &doors_.disk;
  options.problems = problems_;
  memory_ = options.memory;
  quarantine_ = options.quarantine;
  tenants_ = std::make_shared<Tenants>(roles_.worker, platform_.max_workers, &memory_->statements);
  options.accept_client = [this](std::shared_ptr<env::Connection> connection) {
    if (connection->peer().starts_with(kForwardedHttpPrefix)) {
      HttpServer* const http = http_clients_;
      return http == nullptr ? nullptr : http->accept_forwarded(std::move(connection));
    }
    BoltServer* const clients = clients_;
    return clients == nullptr ? nullptr : clients->accept(std::move(connection), true);
  };
  options.on_new_leader = [this] {
    if (BoltServer* const clients = clients_) clients->follow_leader();
  };
  options.drain_clients = [this](std::function<void()> done) {
    if (clients_ == nullptr) return done();
    const env::Duration deadline = doors_.clock.monotonic() + replication::kLongestRequestAtStop;
    roles_.io.post(
        [=, this] { await_other_routes(true, deadline, [=, this] { bolt_->dismiss_clients(deadline, done); }); });
  };
  const auto before_triggers = std::make_shared<BeforeTriggers>(owner_sessions_);
  options.commit_hook = before_triggers;
  options.server_job = std::make_shared<BackgroundStatements>(owner_sessions_, before_triggers, roles_.background,
                                                              options.metrics->registry, problems_);
  GRAFT_TRY_ASSIGN(replica_, replication::Replica::start(options, roles_, doors_.clock, doors_.random, doors_.files,
                                                         doors_.members));
  auto dialect = config_.dialect == "tugraph" ? cypher::Dialect::kTuGraph : cypher::Dialect::kCypher;
  if (std::ranges::count(config_.given, "dialect") == 0) dialect = cypher::Dialect::kUnset;
  auto registry = cypher::make_procedure_registry(make_vector_indexes(), dialect);
  if (!config_.log_dir.empty()) cypher::allow_log_reading(*registry, doors_.files, config_.log_dir);
  add_server_procedures(*registry, *replica_, config_, doors_.clock);
  add_erasure_procedures(*registry, *replica_);
  add_jmx_procedure(*registry, *replica_, doors_.files, config_.directory);
  add_quarantine_procedures(*registry, *quarantine_, doors_.clock);
  tools::add_csv_procedure(*registry);
  if (platform_.add_procedures != nullptr) platform_.add_procedures(*registry);
  if (config_.test_procedures) cypher::add_test_procedures(registry);
  engine_ = cypher::QueryEngine::create(registry, {}, &memory_->plans);
  if (config_.enable_audit_log) GRAFT_TRY(start_audit_log());
  Authenticator& authenticator = authenticator_.emplace(doors_.clock, doors_.random, roles_.io, roles_.login,
                                                        platform_.login_threads, audit_log());
  if (!config_.oidc.empty()) {
    GRAFT_CHECK(doors_.downloader != nullptr && roles_.identity != nullptr);
    const TokenVerifier::Services around{doors_.clock, doors_.files,     *doors_.downloader,
                                         roles_.login, *roles_.identity, audit_log()};
    token_verifier_.emplace(config_.oidc, around).start();
  }
  SharedServices services = shared_services();
  services.registry = registry.get();
  services.information = &information_.emplace(config_, doors_.clock, *replica_, services.transactions, *tenants_,
                                               *vector_indexes_, services.statistics, *quarantine_);
  add_statement_procedures(*registry, services.statistics);
  add_dbms_procedures(*registry, config_, services.transactions, services.connections);
  add_pools_procedure(*registry, *memory_, *tenants_);
  cypher::allow_exports(*registry, export_services({config_, doors_.files, *export_files_, doors_.disk, options.metrics,
                                                    services.transactions, audit_log()}));
  GRAFT_TRY(start_backups(options.metrics->registry));
  ActivityHistory& activity = activity_.emplace(ActivityHistory::Sources{
      doors_.clock, roles_.watch, *replica_, memory_->process, options.metrics, services.metrics});
  activity.start();
  add_activity_procedures(*registry, activity, *backup_schedule_);
  services.backups = backup_sessions_.get();
  if (!config_.import_directory.empty()) services.imports = &imports_;
  GRAFT_TRY_ASSIGN(import_hosts_.allowed, env::AllowedHosts::parse(config_.import_hosts));
  if (!import_hosts_.allowed.empty()) services.import_hosts = &import_hosts_;
  if (!config_.temp_directory.empty()) GRAFT_TRY(doors_.files.create_directories(config_.temp_directory));
  spill_.remove_leftovers();
  if (config_.temp_limit_mb > 0) services.spill = &spill_;
  if (!config_.disable_auth) services.orphans = std::make_shared<OrphanWatch>();
  const auto for_stored = std::make_shared<StatementServices>(StatementServices{services, roles_.io});
  if (services.statistics != nullptr) for_stored->statistics_shard = &services.statistics->shard(0);
  owner_sessions_->attach(for_stored, !config_.disable_auth, config_.is_temporary);
  if (!config_.disable_auth && !first_password.empty()) {
    first_password_ = std::make_shared<FirstPassword>(for_stored, first_password, options.default_password_record);
    first_password_->start();
  }
  const std::unique_ptr<env::TlsFiles> tls = tls_files(config_);
  const MetricSources metrics{*replica_,
                              *engine_,
                              *memory_,
                              *services.transactions,
                              options.metrics,
                              services.metrics,
                              [this] { return bolt_->connections(); },
                              certificates_,
                              spill_,
                              *quarantine_,
                              doors_.clock};
  const Site& site = site_.emplace(Site::Sources{config_, *replica_, metrics}, Page(doors_.files, config_.web),
                                   Manual(doors_.files, platform_.program));
  GRAFT_TRY_ASSIGN(bolt_, BoltServer::start(session_services(services, session_options(authenticator)), doors_.bolt,
                                            {config_.host, config_.bolt_port}, tls.get()));
  clients_ = bolt_.get();
  GRAFT_TRY_ASSIGN(http_, HttpServer::start(doors_.http, http_services(site), {config_.host, config_.port}, tls.get()));
  http_clients_ = http_.get();
  watch_for_stalls();
  backup_schedule_->watch_on(roles_.watch);
  watch_memory(services.past);
  roles_.load.post([this] { load_pages(); });
  if (!config_.disable_auth) roles_.login.post([this] { warn_of_default_password(); });
  return {};
}

SharedServices Server::shared_services() {
  SharedServices services{doors_.clock, doors_.random, roles_.worker, *replica_, *engine_};
  services.audit = audit_log();
  services.limits.memory_bytes = uint64_t{config_.query_memory_mb} << 20;
  services.limits.request_pool = &memory_->requests;
  services.process_memory = &memory_->process;
  services.problems = problems_;
  services.tenants = tenants_;
  services.quarantine = quarantine_;
  services.limits.transaction_timeout = std::chrono::milliseconds(config_.transaction_timeout_ms);
  services.limits.idle_timeout = std::chrono::milliseconds(config_.idle_transaction_timeout_ms);
  services.limits.slow_time = std::chrono::milliseconds(config_.slow_query_ms);
  if (config_.statement_statistics)
    services.statistics = std::make_shared<StatementStatistics>(roles_.io_roles.size(), doors_.clock.wall());
  services.control = &roles_.control;
  services.timers = &roles_.watch;
  for (env::Processors& fewer : fewer_processors_) services.processors.push_back(&fewer);
  services.processors.push_back(&processors_);
  return services;
}

SessionOptions Server::session_options(Authenticator& authenticator) {
  SessionOptions options{authenticator};
  options.disable_auth = config_.disable_auth;
  options.checks_created_users = config_.is_temporary;
  options.trusted_proxies = listed_addresses(config_.trusted_proxies);
  options.first_password = first_password_.get();
  if (config_.is_temporary && config_.disable_auth && platform_.is_own_account != nullptr)
    options.check_account = std::bind_front(&Server::check_account, this);
  if (platform_.local_addresses != nullptr)
    options.check_public_password = std::bind_front(&Server::check_public_password, this);
  if (token_verifier_) options.tokens = &*token_verifier_;
  options.require_password_change = config_.require_password_change;
  options.check_hosts = config_.enable_ip_check;
  options.server_side_routing = config_.server_side_routing;
  options.receive_timeout_s = config_.receive_timeout_s;
  options.javascript_receive_timeout_s = config_.javascript_receive_timeout_s;
  options.route_to_client_address = routes_to_client_address(config_);
  options.bolt_address = env::Address{own_member(config_).ip, config_.bolt_port}.to_string();
  options.max_unauthenticated = std::min<size_t>(options.max_unauthenticated, platform_.descriptors / 4);
  options.workers_can_wait = platform_.workers_can_wait;
  return options;
}

std::vector<SessionServices> Server::session_services(const SharedServices& shared, const SessionOptions& options) {
  std::vector<SessionServices> by_role;
  by_role.reserve(roles_.io_roles.size());
  for (size_t i = 0; i < roles_.io_roles.size(); ++i) {
    by_role.push_back(
        {{shared, *roles_.io_roles[i], &io_statements_[i], std::make_shared<DiskWaitBackoff>(platform_.disk_waits),
          shared.statistics == nullptr ? nullptr : &shared.statistics->shard(i)},
         options});
  }
  return by_role;
}

// The replica serves until the clients have gone: it forwards their last writes, and answers their last reads.
void Server::stop(std::function<void()> done) {
  env::trace(env::TraceLevel::kInfo, "server", "stopping");
  // Returns a completion callback. `next` runs once on the io role, after that callback or after the timeout.
  const auto within = [this](env::Duration timeout, std::function<void()> next) {
    const auto once = [next = std::make_shared<std::function<void()>>(std::move(next))] {
      if (*next) std::exchange(*next, nullptr)();
    };
    roles_.io.post_after(timeout, once);
    return [this, once] { roles_.io.post(once); };
  };
  const auto close_connections = [this, done = std::move(done)] {
    closing_connections_ = true;
    bolt_->drain(kLastAnswersTime, kLastAnswersTime, [this, done] {
      http_->stop();
      bolt_->stop(done);  // queued after the task that closes the HTTP connections
    });
  };
  const auto stop_replica = [=, this] { replica_->stop(within(kReplicaStopTime, close_connections)); };
  const env::Duration deadline = doors_.clock.monotonic() + replication::kLongestRequestAtStop;
  bolt_->end_idle_work_after(kDrainTime);
  replica_->leave(within(replication::kLongestRequestAtStop + kReplicaStopTime,
                         [this, deadline, stop_replica] { drain_clients(deadline, stop_replica); }));
}

// Goes on serving until drivers and load balancers have turned to other members. First io role.
void Server::await_other_routes(bool is_replaced, env::Duration deadline, std::function<void()> done) {
  const env::Duration now = doors_.clock.monotonic();
  const env::Duration noticed =
      std::min(now + health_polls_.time_to_notice(now), deadline + HealthPolls::kLongestNotice);
  if (noticed > now)
    env::trace(env::TraceLevel::kInfo, "server",
               "serving for {} more, until health checks have noticed that this member leaves",
               env::duration_text(noticed - now));
  const auto await_balancers = [this, noticed, done = std::move(done)] {
    roles_.io.post_after(std::max(noticed - doors_.clock.monotonic(), env::Duration(0)), done);
  };
  is_replaced ? bolt_->await_expired_routes(await_balancers) : await_balancers();
}

// Lets the last requests end, once new ones go to other members.
void Server::drain_clients(env::Duration deadline, const std::function<void()>& done) {
  const replication::ReplicaStatus status = replica_->status();
  // Where no other member takes over, waiting for a long request would prolong an outage.
  const bool is_replaced = status.leader != 0 && status.leader != status.self;
  await_other_routes(is_replaced, deadline, [this, is_replaced, deadline, done] {
    const env::Duration now = doors_.clock.monotonic();
    const env::Duration end = is_replaced ? std::max(now + kDrainTime, deadline) : now + kDrainTime;
    bolt_->drain(kDrainTime, end - now, [this, end, done] { http_forwarder_->drain(end, done); });
  });
}

std::string Server::status() const {
  return status_report(*replica_, config_) + backup_report(backup_schedule_->report());
}

Status Server::check_page_origin(std::string_view origin, std::string_view host) const {
  return config_.disable_auth ? check_origin(origin, host, page_hosts(config_, replica_->status())) : Status();
}

// A temporary or opened server asks for no password. A client on another machine comes only if the user has set `host`.
Status Server::check_account(const std::string& peer) const {
  const std::array<uint16_t, 2> ports{config_.bolt_port, config_.port};
  // A connection that was reset before it was accepted has no address, but its requests can still be read.
  // And a program on this machine may choose any of the machine's addresses as its own.
  const std::string ip = env::ip_of_peer(peer);
  const bool is_from_other_machine = peer.contains(':') && !env::is_loopback(config_.host) && !env::is_loopback(ip) &&
                                     !std::ranges::contains(platform_.local_addresses(), ip);
  if (is_from_other_machine || platform_.is_own_account(peer, ports)) return {};
  return Error{ErrorCode::kForbidden,
               "This server has no login, and belongs to another account of the machine, or cannot tell your account. "
               "To share its data, start a server with --disable_auth false and a GRAFT_PASSWORD."};
}

Status Server::check_public_password(const std::string& peer, const env::WebHeaders& headers) const {
  const std::string command = fmt::format("ALTER CURRENT USER SET PASSWORD FROM '{}' TO 'your own'", kDefaultPassword);
  const replication::ReplicaStatus status = replica_->status();
  if (!is_own_page(headers.origin, headers.host, page_hosts(config_, status))) {
    return Error{ErrorCode::kUnauthorized,
                 fmt::format("The public password does not work for a page from {}. Open Graft Browser at the server's "
                             "numeric address, such as {}://{}, and choose a password: {}",
                             env::printable(headers.origin, 100), config_.ssl_auth == "required" ? "https" : "http",
                             env::Address{own_member(config_).ip, config_.port}.to_string(), command)};
  }
  std::vector<std::string> own = platform_.local_addresses();
  for (const replication::Member& member : status.members) own.push_back(member.ip);
  const auto is_near = [&](const std::string& ip) {
    return env::is_private_address(ip) ||
           std::ranges::any_of(own, [&](const std::string& address) { return env::is_in_subnet(ip, address); });
  };
  // Any proxy is believed here, because its word can only bar a client.
  const std::vector<std::string> route = hops_of(peer, headers);
  const auto far = std::ranges::find_if_not(route, is_near);
  if (far == route.end()) return {};
  return Error{ErrorCode::kUnauthorized,
               fmt::format("The public password works only from private networks, and not from {}. Choose a password: "
                           "restart the server with GRAFT_PASSWORD if nobody has logged in yet, or run this in "
                           "lgraph_cli on the server's machine: {}",
                           env::printable(*far, 100), command)};
}

Status Server::start_backups(prometheus::Registry& metrics) {
  backup_sessions_ = std::make_unique<backup::Sessions>(*replica_, doors_.clock, doors_.random);
  backup_sessions_->expire_on(roles_.load);
  const backup::Schedule::Options options{config_.backup_to, std::chrono::seconds(config_.backup_interval_s),
                                          config_.backup_keep, config_.backup_archive, config_.backup_key_file};
  backup_schedule_ = std::make_unique<backup::Schedule>(options, *replica_, roles_.backup, doors_.clock, doors_.random,
                                                        metrics, *problems_);
  return backup_schedule_->start(doors_.files);
}

Status Server::start_audit_log() {
  AuditLog::Options options;
  options.file = {config_.audit_log_dir.empty() ? config_.directory + "/audit" : config_.audit_log_dir,
                  uint64_t{config_.audit_log_file_mb} << 20, config_.audit_log_files};
  options.member = config_.bolt_raft_node_id;
  options.statements = config_.audit_log_statements;
  options.problems = problems_.get();
  AuditLog& log = audit_log_.emplace(doors_.files, doors_.clock, roles_.audit, roles_.watch, options);
  const Status status = log.start({AuditEvent::kStart, "", "", given_keys(config_), "ok"});
  if (status.ok()) return {};
  audit_log_.reset();
  return Error{status.error().code, fmt::format("'audit_log_dir' is {}: {}. Give a directory that this user may write "
                                                "to, or set enable_audit_log to false.",
                                                options.file.directory, status.error().message)};
}

std::shared_ptr<cypher::VectorIndexes> Server::make_vector_indexes() {
  const auto newest = [replica = replica_.get(),
                       databases = std::make_shared<VectorDatabases>()]() -> std::vector<graph::GraphView> {
    const replication::ReadVersion read = replica->applied();
    if (!read.version) return {};
    return databases->views(read.version);
  };
  vector_indexes_ = std::make_shared<cypher::VectorIndexes>(
      cypher::VectorIndexes::Services{.builder = roles_.vector != nullptr ? *roles_.vector : roles_.load,
                                      .clock = doors_.clock,
                                      .newest = newest,
                                      .files = {doors_.files, &doors_.disk, config_.directory + "/vectors"},
                                      .memory_bytes = memory_->vector_indexes.limit(),
                                      .processors = &processors_,
                                      .pool = &memory_->vector_indexes});
  vector_indexes_->start();
  return vector_indexes_;
}

HttpServices Server::http_services(const Site& site) {
  const env::Address address{own_member(config_).ip, config_.port};
  http_forwarder_ = std::make_shared<HttpForwarder>(roles_.io, doors_.clock, *replica_);
  QueryApiServices::PublicPasswordCheck check_password;
  if (platform_.local_addresses != nullptr && !config_.disable_auth)
    check_password = std::bind_front(&Server::check_public_password, this);
  QueryApi& query_api = query_api_.emplace(
      roles_.io, roles_.worker, doors_.clock, doors_.random, &memory_->requests, address.to_string(),
      [this](std::shared_ptr<env::Connection> connection) { return bolt_->accept(connection); },
      [this](std::string_view origin, std::string_view host) { return check_page_origin(origin, host); },
      http_forwarder_, std::move(check_password));
  RestApi& rest_api = rest_api_.emplace(
      query_api.services(), doors_.random, uint64_t{config_.query_memory_mb} << 20,
      [this](std::string_view origin, std::string_view host) { return check_page_origin(origin, host); },
      [this](const std::string& user) { return user_state(replica_->applied().version, user, config_.disable_auth); });
  return {roles_.io,
          doors_.clock,
          &memory_->requests,
          [&site](const env::HttpReader& request, const BaseUrl& base) { return site.answer(request, base); },
          [this, &query_api, &rest_api](const env::HttpReader& request, HttpReply& reply) {
            health_polls_.note_request(reply.peer(), request.path(), doors_.clock.monotonic());
            std::shared_ptr<HttpResponder> responder = query_api.respond(request, reply);
            return responder != nullptr ? responder : rest_api.respond(request, reply);
          },
          {address, config_.advertised_http_address.empty() ? env::Address() : advertised_http(config_)}};
}

void Server::watch_for_stalls() {
  // Raft does not notice a leader whose lane or apply role is blocked.
  const auto needed_to_lead = [this](const char* name, env::TaskRunner& role, const char* effect) {
    const std::string reason = fmt::format("thread '{}' is blocked, perhaps by the disk", name);
    return StallWatch::Role{name, role, effect, [this, &role] { return platform_.processor_time(role); },
                            [this, reason] { replica_->hand_over_because(reason); }};
  };
  for (size_t i = 0; i < roles_.io_roles.size(); ++i) {
    const auto on_silence = [this, i](bool begins) {
      if (begins) {
        io_statements_[i].cancel();
        env::trace(env::TraceLevel::kWarning, "server", "clients have had no answer for {} s",
                   StallWatch::kLimit / std::chrono::seconds(1));
      }
      replica_->hand_over_because("this member does not answer its clients");
    };
    stalls_.add({.name = "io", .runner = *roles_.io_roles[i], .on_stalled = on_silence});
  }
  using replication::ProblemKind;
  const auto standstill = [this] { return replica_->latency().standstill(); };
  const auto raising = [this](ProblemKind kind, std::function<env::Duration()> patience, StallWatch::Role role) {
    role.patience = std::move(patience);
    role.on_hang = [this, kind, name = role.name, effect = role.effect](bool hangs) {
      if (hangs && (kind == ProblemKind::kHang || replica_->leader_hint() == replica_->self()))
        problems_->raise(kind, fmt::format("thread '{}' makes no progress: {}", name, effect), {}, name);
      else problems_->clear(kind, name);
    };
    return role;
  };
  // The leader's own judgement of progress runs on the raft role, and sees only writes that have reached the lane.
  stalls_.add(raising(ProblemKind::kWritesStalled, standstill,
                      {"raft", roles_.raft, "this node neither votes nor replicates"}));
  stalls_.add(raising(ProblemKind::kWritesStalled, standstill, needed_to_lead("lane", roles_.lane, "writes wait")));
  stalls_.add(raising(ProblemKind::kHang, standstill, {"log", roles_.log, "writes to the Raft log wait"}));
  const auto untraced = [](bool) {};
  const auto long_patience = [] { return kLongestBackgroundTask; };
  stalls_.add(
      raising(ProblemKind::kHang, long_patience,
              {"background", roles_.background, "checkpoints and the measuring of disk space wait", {}, {}, untraced}));
  stalls_.add(raising(ProblemKind::kHang, long_patience,
                      {"load", roles_.load, "certificates are not read anew", {}, {}, untraced}));
  if (audit_log_)
    stalls_.add({"audit", roles_.audit, "", {}, {}, untraced, standstill, [this](bool hangs) {
                   audit_log_->note_hang(hangs);
                 }});
  stalls_.add(needed_to_lead("apply", roles_.apply, "commits do not become visible here"));
  stalls_.add(raising(ProblemKind::kWritesBlocked, standstill,
                      {.name = "worker",
                       .runner = roles_.worker,
                       .effect = "all workers are busy, and statements wait; see SHOW TRANSACTIONS",
                       .post_probe = [this](env::Task probe) { tenants_->post_behind_backlog(std::move(probe)); }}));
  stalls_.start();
}

void Server::watch_memory(std::shared_ptr<PastVersions> past) {
  const auto drop_caches = [this, past = std::move(past)] {
    past->take_unused(env::Duration::max());
    // Short reads depend on a few plans, whose loss would free next to nothing.
    if (memory_->plans.used() > memory_->plans.limit() / 4) engine_->clear_plans();
  };
  memory_watch_
      .emplace(MemoryWatch::Services{*memory_, roles_.watch, roles_.worker, platform_.anonymous_bytes, drop_caches,
                                     *tenants_, *problems_})
      .start();
}

// Runs on the login role, because hashing a password is slow.
void Server::warn_of_default_password() {
  const replication::ReadVersion applied = replica_->applied();
  const std::string record =
      applied.version ? graph::GraphView(applied.version).system_record(graph::user_key(kDefaultUser)) : "";
  const std::optional<graph::UserRecord> user = graph::decode_user(record);
  // Without the user, the cluster has not been founded, or this member has not seen it yet.
  if (!user || (first_password_ && first_password_->is_being_replaced(graph::GraphView(applied.version)))) {
    roles_.login.post_after(std::chrono::seconds(1), [this] { warn_of_default_password(); });
  } else if (graph::verify_password(user->password_hash, kDefaultPassword)) {
    env::trace(env::TraceLevel::kWarning, "auth",
               "the user {} has the default password, which is publicly known: change it with "
               "ALTER CURRENT USER SET PASSWORD FROM '...' TO '...'",
               kDefaultUser);
  }
}

// Load role. Reads the page file into memory while clients are being served.
void Server::load_pages() {
  Result<std::unique_ptr<env::File>> pages = replication::open_page_file_in_use(doors_.files, config_.directory);
  if (!pages.ok()) return;  // the replica reports it
  loader_.emplace(std::move(*pages), platform_.available_memory_bytes);
  load_next();
}

void Server::load_next() {
  if (!loader_) return;
  if (loader_->step()) return roles_.load.post([this] { load_next(); });
  env::trace(env::TraceLevel::kInfo, "server", "{} MB of the page file have been read into memory",
             loader_->loaded() >> 20);
  loader_.reset();
}

}  // namespace graft::server
