#pragma once

#include <string_view>

#include "base/error.h"

namespace graft {

// Clients get the name of a detail with a FAILURE, so a name never changes.
enum class ErrorDetail : uint8_t {
  kNone,
  // Statements
  kInvalidInput,
  kUndefinedVariable,
  kRedeclaredVariable,
  kUnknownFunction,
  kUnknownColumn,
  kArgumentCount,
  kTypeMismatch,
  kEntityTypeConflict,
  kMissingAlias,
  kDifferentColumns,
  kDuplicateColumn,
  kNegativeCount,
  kNumberOutOfRange,
  kDivisionByZero,
  kTemporalFormat,
  kInvalidRegex,
  kMalformedPath,
  kVectorDimension,
  kNeedsAutocommit,
  kNeedsUserDatabase,
  // Constraints
  kMissingProperty,
  kPropertyType,
  kDuplicateValue,
  kRemainingRelationships,
  kOfConstraint,  // for the codes that indexes and constraints share
  kEquivalentConstraint,
  kIndexOfConstraint,
  kMissingLabel,
  kMissingEndLabel,
  kGraphShape,
  // Commands on graph types
  kDependentConstraint,
  kRepeatedElementProperty,
  kEmptyNodeType,
  kEmptyRelationshipType,
  kIdentifyingAndImplied,
  kUnknownElementType,
  kConstraintOnNodeType,
  kConstraintOnRelationshipType,
  kRepeatedElementType,
  kInlineConstraint,
  kNodeTypeExists,
  kRelationshipTypeExists,
  kNodeTypeDiffers,
  kRelationshipTypeDiffers,
  kNodeTypeInUse,
  kConstraintNotAllowed,
  // Change streams
  kOutdatedCursor,
  kFutureCursor,
  kForeignCursor,
  // The state of a database, a member or a directory
  kDatabaseStopped,
  kDatabaseIncomplete,
  kFenced,
  kStatisticsDisabled,
  kDirectoryNotEmpty,
  kInterrupted,  // the server has ended the work, and the message says only why: see with_advice()
};

// Returns a name such as "UndefinedVariable".
std::string_view detail_name(ErrorDetail detail);
std::string_view effect_name(ErrorEffect effect);
// Both return kNone for an unknown name, which a newer server may send.
ErrorDetail detail_named(std::string_view name);
ErrorEffect effect_named(std::string_view name);

}  // namespace graft
