// The answers to HELLO, LOGON and LOGOFF. SessionLogin checks the credentials.

#include <fmt/format.h>

#include "base/version.h"
#include "server/session/session.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

constexpr size_t kMessageLimit = size_t{256} << 20;
// Drivers identify the server by this string; some require Neo4j's name and a known version.
const std::string kServerAgent = fmt::format("Neo4j/{}-graft.{}", kNeo4jVersion, kVersion);

}  // namespace

graph::Map Session::hello_metadata() const {
  using graph::Value;
  const BoltVersion version = channel_.version();
  graph::Map hints, metadata;
  // Drivers drop a connection that is silent for this long, so they survive a machine that fails without closing it.
  // sweep() sends a keep-alive well before that.
  // They may then repeat a transaction that has committed. That risk buys nothing if no other member could take over.
  uint32_t timeout_s = services_.receive_timeout_s;
  if (driver_.needs_long_timeout) timeout_s = services_.javascript_receive_timeout_s;
  else if (std::ranges::count_if(services_.replica.status().members, &replication::Member::has_vote) == 1)
    timeout_s = std::max(timeout_s, services_.javascript_receive_timeout_s);
  if (version.has_keep_alives()) hints.emplace_back("connection.recv_timeout_seconds", Value::integer(timeout_s));
  // With this hint, a session that names no database routes by the previous session's home database, and learns its own
  // from the first answer. That saves a round trip; all databases have one routing table, so the guess does no harm.
  if (version.has_home_database()) hints.emplace_back("ssr.enabled", Value::boolean(true));
  if (version.has_telemetry()) hints.emplace_back("telemetry.enabled", Value::boolean(false));
  metadata.emplace_back("server", Value::string(kServerAgent));
  metadata.emplace_back("connection_id", Value::string(fmt::format("bolt-{}", number_)));
  metadata.emplace_back("hints", Value::map(std::move(hints)));
  if (channel_.used_manifest())
    metadata.emplace_back("protocol_version", Value::string(fmt::format("{}.{}", version.major, version.minor)));
  if (!version.has_element_ids() && format_.utc_date_times)
    metadata.emplace_back("patch_bolt", Value::list({Value::string("utc")}));
  return metadata;
}

void Session::handle_hello(HelloRequest& request) {
  routing_address_ = request.routing_address;
  user_agent_ = request.user_agent;
  driver_ = driver_traits(request);
  if (request.routes && driver_.follows_routing_table) routing_.note_routing_client();
  connection_notifications_ = request.notifications;
  if (!channel_.version().has_element_ids()) format_.utc_date_times = request.utc_patch;
  if (request.vector_patch) format_.vectors = true;
  format_.java_zones = driver_.reads_java_zones;
  format_.zones_with_offsets = driver_.reads_zones_with_offsets;
  format_.whole_entities = driver_.reads_whole_entities && format_.element_ids;
  if (request.auth) return login_.log_on(*request.auth);
  state_ = State::kAuthentication;
  channel_.succeed(hello_metadata());
}

void Session::logged_in() {
  const bool by_hello = state_ == State::kConnected;
  state_ = State::kReady;
  if (services_.on_logged_in) services_.on_logged_in(number_);
  channel_.set_message_limit(kMessageLimit);
  graph::Map metadata = by_hello ? hello_metadata() : graph::Map{};
  if (login_.setting().must_change_password())
    metadata.emplace_back("credentials_expired", graph::Value::boolean(true));
  if (login_.setting().external != nullptr)
    metadata.emplace_back(kLoggedInUser, graph::Value::string(login_.setting().user));
  channel_.succeed(metadata);
}

void Session::check_login(const std::function<uint64_t(const std::string& user)>& stamp_of) {
  GRAFT_CHECK(services_.io.is_current());
  if (state_ < State::kReady || state_ == State::kClosed) return;
  // The awaited work may be what changes the password. The leader checks a forwarded client itself.
  if (waits_for() == Wait::kCommit || waits_for() == Wait::kLeader) return;
  if (login_.expire_if_outdated(stamp_of)) end_work(login_expired_error());
}

void Session::handle_logoff() {
  routing_.log_off();
  login_.log_off();
  stranger_since_ = services_.clock.monotonic();
  state_ = State::kAuthentication;
  channel_.succeed();
}

}  // namespace graft::server
