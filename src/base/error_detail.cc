#include "base/error_detail.h"

#include <algorithm>
#include <span>

namespace graft {
namespace {

// In the order of the enumerations.
constexpr std::string_view kDetailNames[] = {"None",
                                             "InvalidInput",
                                             "UndefinedVariable",
                                             "RedeclaredVariable",
                                             "UnknownFunction",
                                             "UnknownColumn",
                                             "ArgumentCount",
                                             "TypeMismatch",
                                             "EntityTypeConflict",
                                             "MissingAlias",
                                             "DifferentColumns",
                                             "DuplicateColumn",
                                             "NegativeCount",
                                             "NumberOutOfRange",
                                             "DivisionByZero",
                                             "TemporalFormat",
                                             "InvalidRegex",
                                             "MalformedPath",
                                             "VectorDimension",
                                             "NeedsAutocommit",
                                             "NeedsUserDatabase",
                                             "MissingProperty",
                                             "PropertyType",
                                             "DuplicateValue",
                                             "RemainingRelationships",
                                             "OfConstraint",
                                             "EquivalentConstraint",
                                             "IndexOfConstraint",
                                             "MissingLabel",
                                             "MissingEndLabel",
                                             "GraphShape",
                                             "DependentConstraint",
                                             "RepeatedElementProperty",
                                             "EmptyNodeType",
                                             "EmptyRelationshipType",
                                             "IdentifyingAndImplied",
                                             "UnknownElementType",
                                             "ConstraintOnNodeType",
                                             "ConstraintOnRelationshipType",
                                             "RepeatedElementType",
                                             "InlineConstraint",
                                             "NodeTypeExists",
                                             "RelationshipTypeExists",
                                             "NodeTypeDiffers",
                                             "RelationshipTypeDiffers",
                                             "NodeTypeInUse",
                                             "ConstraintNotAllowed",
                                             "OutdatedCursor",
                                             "FutureCursor",
                                             "ForeignCursor",
                                             "DatabaseStopped",
                                             "DatabaseIncomplete",
                                             "Fenced",
                                             "StatisticsDisabled",
                                             "DirectoryNotEmpty",
                                             "Interrupted"};
static_assert(std::size(kDetailNames) == static_cast<size_t>(ErrorDetail::kInterrupted) + 1);
constexpr std::string_view kEffectNames[] = {"none", "partial", "unknown"};

template <class Enumeration>
Enumeration value_named(std::span<const std::string_view> names, std::string_view name) {
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? Enumeration::kNone : static_cast<Enumeration>(found - names.begin());
}

}  // namespace

std::string_view detail_name(ErrorDetail detail) { return kDetailNames[static_cast<size_t>(detail)]; }
std::string_view effect_name(ErrorEffect effect) { return kEffectNames[static_cast<size_t>(effect)]; }
ErrorDetail detail_named(std::string_view name) { return value_named<ErrorDetail>(kDetailNames, name); }
ErrorEffect effect_named(std::string_view name) { return value_named<ErrorEffect>(kEffectNames, name); }

}  // namespace graft
