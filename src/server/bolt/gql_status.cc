#include "server/bolt/gql_status.h"
#include "base/error_detail.h"

namespace graft::server {
namespace {

struct StatusRow {
  ErrorCode code;
  GqlStatus status;
  ErrorDetail detail = ErrorDetail::kNone;  // for codes that map to several statuses
};

// The first matching row wins. Only internal server errors have no row.
constexpr StatusRow kStatusRows[] = {
    // Not 40003: its class, 40, says that the transaction was rolled back.
    {ErrorCode::kUnknownOutcome, {"08007", "error: connection exception - transaction resolution unknown"}},
    {ErrorCode::kUnavailable, {"08N09", "error: connection exception - database unavailable"}},
    {ErrorCode::kNotLeader, {"08N07", "error: connection exception - not the leader"}},
    {ErrorCode::kLeadershipLost, {"08N07", "error: connection exception - not the leader"}},
    {ErrorCode::kRequestInvalid, {"08N06", "error: connection exception - protocol error"}},
    {ErrorCode::kAccessMode, {"08N03", "error: connection exception - failed to write to graph"}},
    {ErrorCode::kBookmark, {"08N12", "error: connection exception - failed to parse bookmark"}},
    {ErrorCode::kBookmarkTimeout, {"08N13", "error: connection exception - database not up to requested bookmark"}},
    {ErrorCode::kInvalidArgument, {"22000", "error: data exception"}},
    {ErrorCode::kArgument, {"22G0Z", "error: data exception - malformed path"}, ErrorDetail::kMalformedPath},
    {ErrorCode::kArgument,
     {"51N65", "error: system configuration or operation exception - vector index dimensionality mismatch"},
     ErrorDetail::kVectorDimension},
    {ErrorCode::kArgument, {"22000", "error: data exception"}},
    {ErrorCode::kArithmetic, {"22000", "error: data exception"}},
    {ErrorCode::kNotFound, {"22000", "error: data exception"}},
    {ErrorCode::kEntityNotFound, {"22000", "error: data exception"}},
    {ErrorCode::kInvalidOptions, {"22000", "error: data exception"}},
    {ErrorCode::kMalformedCommand, {"22000", "error: data exception"}},
    {ErrorCode::kType, {"22G03", "error: data exception - invalid value type"}},
    {ErrorCode::kExternalResource, {"22N43", "error: data exception - unable to load external resource"}},
    {ErrorCode::kConstraintViolation,
     {"22N77", "error: data exception - property presence verification failed"},
     ErrorDetail::kMissingProperty},
    {ErrorCode::kConstraintViolation,
     {"G1001", "error: dependent object error - edges still exist"},
     ErrorDetail::kRemainingRelationships},
    {ErrorCode::kConstraintViolation,
     {"22N78", "error: data exception - property type verification failed"},
     ErrorDetail::kPropertyType},
    {ErrorCode::kConstraintViolation,
     {"22N79", "error: data exception - property uniqueness verification failed"},
     ErrorDetail::kDuplicateValue},
    {ErrorCode::kConstraintViolation,
     {"22NB3", "error: data exception - node label presence verification failed"},
     ErrorDetail::kMissingLabel},
    {ErrorCode::kConstraintViolation,
     {"22NB4", "error: data exception - relationship endpoint label presence verification failed"},
     ErrorDetail::kMissingEndLabel},
    {ErrorCode::kConstraintViolation, {"G2000", "error: graph type violation"}, ErrorDetail::kGraphShape},
    {ErrorCode::kConstraintViolation, {"22000", "error: data exception"}},
    {ErrorCode::kLabelNotFound, {"22N59", "error: data exception - token does not exist"}},
    {ErrorCode::kConstraintNotFound, {"22N64", "error: data exception - constraint does not exist"}},
    {ErrorCode::kEquivalentRuleExists,
     {"22N65", "error: data exception - equivalent constraint already exists"},
     ErrorDetail::kOfConstraint},
    {ErrorCode::kEquivalentRuleExists, {"22N70", "error: data exception - equivalent index already exists"}},
    {ErrorCode::kConstraintAlreadyExists,
     {"22N65", "error: data exception - equivalent constraint already exists"},
     ErrorDetail::kEquivalentConstraint},
    {ErrorCode::kConstraintAlreadyExists,
     {"22N74", "error: data exception - index conflicts with existing constraint"},
     ErrorDetail::kIndexOfConstraint},
    {ErrorCode::kConstraintAlreadyExists, {"22N66", "error: data exception - conflicting constraint already exists"}},
    {ErrorCode::kConstraintNameTaken, {"22N67", "error: data exception - duplicated constraint name"}},
    {ErrorCode::kIndexNotFound, {"22N69", "error: data exception - index does not exist"}},
    {ErrorCode::kIndexAlreadyExists,
     {"22N73", "error: data exception - constraint conflicts with existing index"},
     ErrorDetail::kOfConstraint},
    {ErrorCode::kIndexAlreadyExists, {"22N70", "error: data exception - equivalent index already exists"}},
    {ErrorCode::kIndexNameTaken, {"22N71", "error: data exception - index with the same name already exists"}},
    {ErrorCode::kRepeatedProperty,
     {"22N75", "error: data exception - constraint contains duplicated tokens"},
     ErrorDetail::kOfConstraint},
    {ErrorCode::kRepeatedProperty, {"22N76", "error: data exception - index contains duplicated tokens"}},
    {ErrorCode::kCancelled, {"25N14", "error: invalid transaction state - transaction termination client error"}},
    {ErrorCode::kTimeout, {"25N14", "error: invalid transaction state - transaction termination client error"}},
    {ErrorCode::kClientTimeout, {"25N14", "error: invalid transaction state - transaction termination client error"}},
    {ErrorCode::kTransactionTerminated,
     {"25N14", "error: invalid transaction state - transaction termination client error"}},
    {ErrorCode::kTransactionNotFound,
     {"25N04", "error: invalid transaction state - specified transaction does not exist"}},
    {ErrorCode::kTransactionStartFailed, {"25N06", "error: invalid transaction state - transaction start failed"}},
    {ErrorCode::kSyntax, {"42001", "error: syntax error or access rule violation - invalid syntax"}},
    {ErrorCode::kProcedureNotFound, {"42001", "error: syntax error or access rule violation - invalid syntax"}},
    {ErrorCode::kSemantic, {"42000", "error: syntax error or access rule violation"}},
    {ErrorCode::kUnsupported, {"42000", "error: syntax error or access rule violation"}},
    {ErrorCode::kDatabaseExists,
     {"42N11", "error: syntax error or access rule violation - database or alias already exists"}},
    {ErrorCode::kDatabaseReadOnly, {"08N08", "error: connection exception - database is read-only"}},
    {ErrorCode::kDatabaseFull,
     {"51N55", "error: system configuration or operation exception - database limit reached"}},
    {ErrorCode::kChangeCaptureDisabled, {"52N37", "error: procedure exception - procedure execution error"}},
    {ErrorCode::kInvalidChangeIdentifier,
     {"52N29", "error: procedure exception - outdated change identifier"},
     ErrorDetail::kOutdatedCursor},
    {ErrorCode::kInvalidChangeIdentifier,
     {"52N30", "error: procedure exception - future change identifier"},
     ErrorDetail::kFutureCursor},
    {ErrorCode::kInvalidChangeIdentifier,
     {"52N31", "error: procedure exception - wrong database"},
     ErrorDetail::kForeignCursor},
    {ErrorCode::kInvalidChangeIdentifier, {"52N26", "error: procedure exception - invalid change identifier"}},
    {ErrorCode::kDatabaseNotFound, {"42N00", "error: syntax error or access rule violation - no such database"}},
    {ErrorCode::kParameterMissing,
     {"42N81", "error: syntax error or access rule violation - missing request parameter"}},
    {ErrorCode::kCredentialsExpired, {"42NFD", "error: syntax error or access rule violation - credentials expired"}},
    {ErrorCode::kUnauthorized, {"42NFF", "error: syntax error or access rule violation - permission/access denied"}},
    {ErrorCode::kAuthorizationExpired,
     {"42NFF", "error: syntax error or access rule violation - permission/access denied"}},
    {ErrorCode::kTokenExpired, {"42NFF", "error: syntax error or access rule violation - permission/access denied"}},
    {ErrorCode::kAuthRateLimit, {"42NFF", "error: syntax error or access rule violation - permission/access denied"}},
    {ErrorCode::kForbidden, {"42NFF", "error: syntax error or access rule violation - permission/access denied"}},
    {ErrorCode::kConflict, {"50N05", "error: general processing exception - deadlock detected"}},
    {ErrorCode::kIndexDropFailed, {"50N10", "error: general processing exception - index drop failed"}},
    {ErrorCode::kConstraintCreationFailed,
     {"50N11", "error: general processing exception - constraint creation failed"}},
    {ErrorCode::kConstraintDropFailed, {"50N12", "error: general processing exception - constraint drop failed"}},
    {ErrorCode::kOverloaded,
     {"51N59", "error: system configuration or operation exception - internal resource exhaustion"}},
    {ErrorCode::kOutOfMemory,
     {"51N72", "error: system configuration or operation exception - memory pool out of memory"}},
    {ErrorCode::kQueryMemory,
     {"51N73", "error: system configuration or operation exception - transaction memory limit reached"}},
    {ErrorCode::kTransactionTooLarge,
     {"51N73", "error: system configuration or operation exception - transaction memory limit reached"}},
    {ErrorCode::kProcedureTimedOut, {"52N01", "error: procedure exception - procedure execution timeout"}},
    {ErrorCode::kProcedureCallFailed, {"52N37", "error: procedure exception - procedure execution error"}},
};

struct CauseRow {
  ErrorDetail detail;
  GqlStatus status;
};

constexpr CauseRow kCauses[] = {
    {ErrorDetail::kUndefinedVariable, {"42N62", "error: syntax error or access rule violation - variable not defined"}},
    {ErrorDetail::kRedeclaredVariable,
     {"42N59", "error: syntax error or access rule violation - variable already defined"}},
    {ErrorDetail::kUnknownFunction, {"42N48", "error: syntax error or access rule violation - no such function"}},
    {ErrorDetail::kEntityTypeConflict, {"22N27", "error: data exception - invalid entity type"}},
    {ErrorDetail::kTypeMismatch, {"22NB1", "error: data exception - type mismatch"}},
    {ErrorDetail::kArgumentCount,
     {"42I13", "error: syntax error or access rule violation - invalid number of procedure or function arguments"}},
    {ErrorDetail::kMissingAlias, {"42N21", "error: syntax error or access rule violation - unaliased return item"}},
    {ErrorDetail::kDifferentColumns,
     {"42N39", "error: syntax error or access rule violation - incompatible return columns"}},
    {ErrorDetail::kDuplicateColumn,
     {"42N38", "error: syntax error or access rule violation - duplicate return item name"}},
    {ErrorDetail::kNegativeCount,
     {"42N31", "error: syntax error or access rule violation - specified number out of range"}},
    {ErrorDetail::kInvalidInput, {"42I06", "error: syntax error or access rule violation - invalid input"}},
    {ErrorDetail::kNumberOutOfRange, {"22003", "error: data exception - numeric value out of range"}},
    {ErrorDetail::kDivisionByZero, {"22012", "error: data exception - division by zero"}},
    {ErrorDetail::kTemporalFormat, {"22N36", "error: data exception - invalid temporal format"}},
    {ErrorDetail::kInvalidRegex, {"22N11", "error: data exception - invalid argument"}},
    {ErrorDetail::kIndexOfConstraint, {"22N70", "error: data exception - equivalent index already exists"}},
    {ErrorDetail::kDependentConstraint, {"22N68", "error: data exception - dependent constraint managed individually"}},
    {ErrorDetail::kRepeatedElementProperty,
     {"22NC1", "error: data exception - graph type element contains duplicated tokens"}},
    {ErrorDetail::kEmptyNodeType, {"22NC2", "error: data exception - node element type is ineffectual"}},
    {ErrorDetail::kEmptyRelationshipType,
     {"22NC3", "error: data exception - relationship element type is ineffectual"}},
    {ErrorDetail::kIdentifyingAndImplied,
     {"22NC4", "error: data exception - a label cannot be both identifying and implied"}},
    {ErrorDetail::kUnknownElementType, {"22NC5", "error: data exception - graph type element not found"}},
    {ErrorDetail::kConstraintOnNodeType,
     {"22NC6", "error: data exception - independent constraint and node element type have the same label"}},
    {ErrorDetail::kConstraintOnRelationshipType,
     {"22NC7",
      "error: data exception - independent constraint and relationship element type have the same relationship type"}},
    {ErrorDetail::kRepeatedElementType, {"22NC8", "error: data exception - graph type contains duplicated tokens"}},
    {ErrorDetail::kInlineConstraint,
     {"22NC9", "error: data exception - invalid element type constraints in graph type"}},
    {ErrorDetail::kNodeTypeExists, {"22NCA", "error: data exception - node element type already exists"}},
    {ErrorDetail::kRelationshipTypeExists,
     {"22NCB", "error: data exception - relationship element type already exists"}},
    {ErrorDetail::kNodeTypeDiffers, {"22NCC", "error: data exception - node element type specified incorrectly"}},
    {ErrorDetail::kRelationshipTypeDiffers,
     {"22NCD", "error: data exception - relationship element type specified incorrectly"}},
    {ErrorDetail::kNodeTypeInUse, {"22NCE", "error: data exception - node element type in use"}},
    {ErrorDetail::kConstraintNotAllowed, {"22NCF", "error: data exception - graph type constraint not supported"}},
};

}  // namespace

GqlStatus gql_status(const Error& error) {
  for (const StatusRow& row : kStatusRows) {
    if (row.code == error.code && (row.detail == ErrorDetail::kNone || row.detail == error.detail)) return row.status;
  }
  return {"50N42", "error: general processing exception - unexpected error"};
}

std::optional<GqlStatus> gql_cause(const Error& error) {
  if (error.code == ErrorCode::kProcedureNotFound)
    return GqlStatus{"42N08", "error: syntax error or access rule violation - no such procedure or function"};
  for (const CauseRow& row : kCauses) {
    if (row.detail == error.detail) return row.status;
  }
  return std::nullopt;
}

}  // namespace graft::server
