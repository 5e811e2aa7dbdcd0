#pragma once

// Client requests: one struct each, decoded and checked in one place.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"
#include "base/secret.h"
#include "cypher/query.h"
#include "env/clock.h"
#include "graph/value/value.h"
#include "server/bolt/notification_filter.h"
#include "server/bolt/secret_values.h"
#include "server/bolt/version.h"

namespace graft::server {

struct AuthToken {
  std::string scheme, principal;
  Secret credentials;
};

// Our own entry of patch_bolt: the client reads vectors, though its version of Bolt has none. The Query API sends it.
inline constexpr std::string_view kVectorPatch = "graft.vectors";

// Our own entry of the answer to a login by token: the user's name.
inline constexpr std::string_view kLoggedInUser = "graft.user";

struct HelloRequest {
  std::string user_agent;         // the application may set it
  std::string driver;             // bolt_agent.product, from 5.3
  std::optional<AuthToken> auth;  // before 5.1
  bool routes = false;            // `routing` is given: the client finds the leader itself
  std::string routing_address;    // routing: {address: "host:port"}: how the client reached us
  bool utc_patch = false;         // 4.4: patch_bolt has "utc"
  bool vector_patch = false;      // patch_bolt has kVectorPatch
  NotificationFilter notifications;
};
struct LogonRequest {
  AuthToken auth;
};
struct LogoffRequest {};
struct GoodbyeRequest {};
struct ResetRequest {};
struct CommitRequest {};
struct RollbackRequest {};
struct TelemetryRequest {};

enum class AccessMode : uint8_t { kWrite, kRead };

inline constexpr std::string_view kIdempotencyKey = "graft.idempotencyKey";  // in tx_metadata

// The `extra` map of RUN (autocommit) and BEGIN.
struct TransactionExtra {
  std::vector<std::string> bookmarks;
  env::Duration timeout{0};  // 0: none
  AccessMode mode = AccessMode::kWrite;
  std::string database;  // as given; empty: the default one
  std::string impersonated_user;
  graph::Map metadata;  // tx_metadata
  NotificationFilter notifications;
  std::string idempotency_key;  // empty: there is none, or the access mode is READ
};
struct RunRequest {
  std::string query;  // without passwords: they are parameters
  std::vector<std::pair<std::string, graph::Value>> parameters;
  std::shared_ptr<const SecretParameters> secrets;  // null: the statement gives no password
  TransactionExtra extra;
  std::shared_ptr<cypher::MemoryShare> memory;  // set by the session for a large request
};
struct BeginRequest {
  TransactionExtra extra;
};

// PULL and DISCARD. n: how many rows, -1 all; qid: which result, -1 the last.
struct FetchRequest {
  bool discard = false;
  int64_t n = -1;
  int64_t qid = -1;
};
struct RouteRequest {
  std::string routing_address;
  std::string zone;            // of the client, from the query string of its URI
  bool avoids_leader = false;  // the query string has writers=followers
  std::vector<std::string> bookmarks;
  std::string database;
  std::string impersonated_user;
};

using Request =
    std::variant<HelloRequest, LogonRequest, LogoffRequest, GoodbyeRequest, ResetRequest, RunRequest, FetchRequest,
                 BeginRequest, CommitRequest, RollbackRequest, RouteRequest, TelemetryRequest>;

// The message's name for errors and traces ("RUN").
std::string_view request_name(const Request& request);

// Errors (kRequestInvalid): malformed bytes, an unknown message, a field of the wrong type.
Result<Request> decode_request(std::string_view message, BoltVersion version);
// Estimates the memory that the message takes once decoded. Allocates nothing.
uint64_t decoded_bytes(std::string_view message);

// Refuses a request that needs a login by its tag alone, so that strangers cannot make the server decode a statement.
Status check_before_login(std::string_view message, BoltVersion version);

// Whether the request contains a password.
bool has_secret(const Request& request);

// Encodes a request as a client would. name: e.g. "RUN". fields: all fields of that request.
std::string encode_request(std::string_view name, const graph::List& fields);

// Whether an encoded request is the one of this name, by its tag alone.
bool is_request(std::string_view message, std::string_view name);

inline bool is_fetch(std::string_view message) { return is_request(message, "PULL") || is_request(message, "DISCARD"); }

// Detects a RESET without decoding. It must be noticed before the messages ahead of it are handled.
bool is_reset(std::string_view message);

}  // namespace graft::server
