#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace graft {

// What went wrong, from the caller's point of view. error.cc maps each code to the Neo4j status string a client sees
// and to whether a driver may retry.
enum class ErrorCode : uint8_t {
  kInternal,         // a bug in Graft
  kIo,               // the operating system refused; the message names the file
  kCorruption,       // a checksum or a structure is wrong; the message names file and offset
  kInvalidArgument,  // a value given by a caller, file or peer is not acceptable
  kNotFound,
  kCancelled,       // by RESET or TERMINATE
  kTimeout,         // the time limit of the statement or transaction
  kClientTimeout,   // the same, set by the client
  kOutOfMemory,     // the server's memory for queries is used up
  kQueryMemory,     // the query's own memory budget is used up
  kUnavailable,     // the node cannot serve requests now: no quorum, starting, joining; retryable
  kOverloaded,      // a bounded queue is full; retryable
  kNotLeader,       // write or leader-only procedure on a follower; it had no effect; retryable
  kLeadershipLost,  // the proposal had no effect because leadership moved; retryable
  kUnknownOutcome,  // a commit whose outcome is unknown; never retried by a driver
  kConflict,        // serialization conflict; retryable
  kTransactionTooLarge,
  kBookmark,         // malformed, or from another cluster or epoch
  kBookmarkTimeout,  // this member has not yet applied the bookmark; retryable
  kSyntax,
  kSemantic,
  kType,
  kArgument,
  kArithmetic,
  kParameterMissing,
  kEntityNotFound,
  kProcedureNotFound,
  kProcedureCallFailed,
  kProcedureTimedOut,
  kConstraintViolation,
  kConstraintCreationFailed,  // existing data violates the new constraint
  kConstraintAlreadyExists,
  kIndexAlreadyExists,
  kIndexNameTaken,
  kConstraintNameTaken,
  kEquivalentRuleExists,  // with the same name too
  kIndexDropFailed,
  kConstraintDropFailed,
  kRepeatedProperty,  // in one index or constraint
  kInvalidOptions,    // OPTIONS of an index or constraint
  kIndexNotFound,
  kConstraintNotFound,
  kLabelNotFound,
  kDatabaseNotFound,
  kDatabaseExists,  // the name belongs to a database or an alias
  kDatabaseReadOnly,
  kDatabaseFull,   // it has reached its maxSize
  kUnauthorized,   // wrong user or password
  kAuthRateLimit,  // too many wrong passwords
  kForbidden,      // the user may not do this
  kAccessMode,     // a write in a session or transaction of access mode READ
  kTransactionNotFound,
  kTransactionTerminated,
  kTransactionStartFailed,
  kExternalResource,    // a file that LOAD CSV cannot or may not read
  kMalformedCommand,    // malformed command to the server
  kRequestInvalid,      // a Bolt message that is malformed or out of order
  kUnsupported,         // valid syntax that this version does not support
  kCredentialsExpired,  // the user has to change the password first
  kChangeCaptureDisabled,
  kInvalidChangeIdentifier,  // a cursor of a change stream
  kAuthorizationExpired,     // the connection's login no longer holds; drivers log in again
  kTokenExpired,             // the login's bearer token; drivers with a token manager get a new one
  kAlreadyCommitted,         // under this idempotency key, and the first answer cannot be given
  kQuarantined,              // the statement has recently crashed a member
  kTriggerFailed,            // a trigger has refused the commit
};

// The Neo4j status string ("Neo.ClientError.Statement.SyntaxError") that a client sees for a code.
std::string_view neo4j_status(ErrorCode code);

// True if a driver's managed transaction may safely retry.
bool is_retryable(ErrorCode code);

// Tells apart the errors of one code. The values are in base/error_detail.h, so that a new one recompiles little.
enum class ErrorDetail : uint8_t;

// How much the failed request has changed. Only a request without an effect may be run again unchecked.
enum class ErrorEffect : uint8_t { kNone, kPartial, kUnknown };

constexpr ErrorEffect usual_effect(ErrorCode code) {
  return code == ErrorCode::kUnknownOutcome ? ErrorEffect::kUnknown : ErrorEffect::kNone;
}

// The message is for people. Programs decide by the other fields, which are set where the error arises.
struct Error {
  ErrorCode code = ErrorCode::kInternal;
  std::string message;
  ErrorDetail detail{};
  ErrorEffect effect = usual_effect(code);
};

}  // namespace graft
