#pragma once

// The denials that a database hands on to its copies, and that UNDROP brings back. The system record
// database-denials/N keeps those of the dropped database with the root N.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "base/result.h"
#include "graph/access/privilege.h"
#include "graph/read/view.h"

namespace graft::graph {

inline constexpr std::string_view kKeptDenialsPrefix = "database-denials/";
// The system record role-renamed/NAME has the role's next name, so that the denials in an older backup still find it.
inline constexpr std::string_view kRenamedRolePrefix = "role-renamed/";

struct Denial {
  std::string role;
  Privilege privilege;
};
using Denials = std::vector<Denial>;

// Whether the action concerns a graph or its schema, neither of which a composite database has.
bool needs_graph(PrivilegeAction action);
// The databases to which a denial ON HOME applies besides the home itself: those that a composite home stands for.
std::vector<std::string> constituents_of(const GraphView& records, const std::string& home);

// The denials that name the database, and those ON HOME of roles for which it may be the home.
Denials denials_of(const GraphView& records, const std::string& database);
// What a copy inherits: the denials of ACCESS, TRAVERSE, READ and MATCH, also where they are part of a wider one.
Denials denials_for_copy(const GraphView& records, const std::string& database);
// The same for the last dropped database with that name, if it can still be undropped.
Denials denials_for_copy_of_dropped(const GraphView& records, const std::string& database);

// Gives the denials of the database `source` to the database `target`, through `set`. Roles that do not exist are
// passed over. Fails with kArgument if a role would exceed its limits.
Status inherit_denials(const GraphView& records, const Denials& denials, const std::string& source,
                       const std::string& target,
                       absl::FunctionRef<void(std::string_view key, std::string_view value)> set);

// Returns `role`, unless no role has that name because of a RENAME ROLE.
std::string present_name_of_role(const GraphView& records, std::string role);

std::string kept_denials_key(DatabaseNo root);
std::string encode_denials(const Denials& denials);               // empty if there are none
std::optional<Denials> decode_denials(std::string_view encoded);  // nullopt: malformed

}  // namespace graft::graph
