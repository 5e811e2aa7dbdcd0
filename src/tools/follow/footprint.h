#pragma once

// The labels, types and properties that the follower owns. Everything else in the graph belongs to the users.

#include <array>

#include "tools/follow/statements.h"

namespace graft::tools::follow {

// The nodes of a label, or the relationships of a type between two labels.
struct OwnedPart {
  std::string name, start, end;                   // nodes have no start and no end
  std::string table, oid;                         // a foreign key has no table, and its columns' numbers follow the oid
  std::vector<std::string> key;                   // the properties of the uniqueness constraint
  std::map<std::string, std::string> properties;  // with the numbers of their columns
  std::string first_table;                        // the name that the table had when it got this part
  // For the start and the end of a join table: the node's key properties, with the numbers of the join table's columns.
  std::array<std::map<std::string, std::string>, 2> end_keys;
  TableVersion version;  // of a foreign key: only the names of its columns

  bool is_nodes() const { return start.empty(); }
  bool is_foreign_key() const { return table.empty(); }
  std::string pattern(const char* start_variable = "", const char* end_variable = "") const;  // binds `n`
};
using Footprint = std::vector<OwnedPart>;

// Returns the place in TableVersion::columns.
inline size_t column_place(const std::string& number) {
  return static_cast<size_t>(canonical_integer(number).value_or(1) - 1);
}

// The parts of the model's tables come first, in their order.
Footprint footprint_of(const Model& model, const Footprint& before);
const OwnedPart* find_part(const Footprint& footprint,
                           const OwnedPart& wanted);  // by its pattern; null if there is none
std::string encode_footprint(const Footprint& footprint);
Result<Footprint> decode_footprint(std::string_view bytes);

// Whether the stream alone cannot turn the graph's rows into those of `part`.
bool needs_comparison(const Footprint& before, const OwnedPart& part, const Catalog& catalog);
bool shares_rows(const OwnedPart& old, const OwnedPart& part);  // they have the same table, or a common partition
// Returns the parts whose rows may now be rows of `part`, beginning with the one that has the same pattern.
std::vector<const OwnedPart*> origins_of(const OwnedPart& part, const Footprint& before, const Footprint& after);

// Fails if users have data in a part or a property that only `after` has, because a comparison would delete that data.
Status check_new_parts_are_empty(const Footprint& before, const Footprint& after, Client& graph);

}  // namespace graft::tools::follow
