#pragma once

// The replicated record of where a graph's data came from (ADR 0031). From format 6 on, every new database, copy,
// snapshot and dropped state gets the system record database-origin/N, where N is its root's number.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "base/codec.h"
#include "graph/read/view.h"

namespace graft::graph {

// The names of the databases that some data has belonged to. Names are used instead of numbers, because a database
// keeps its name when it is replaced or restored.
class Lineage {
 public:
  // Stands for all graphs without a record, any of which may be a copy of another.
  static constexpr std::string_view kUnrecorded = "?";
  // Stands for all databases.
  static constexpr std::string_view kAny = "*";

  Lineage() = default;
  explicit Lineage(std::string_view name) { add(name); }

  void add(std::string_view name);  // a malformed name, or one too many, turns the lineage into kAny
  void add(const Lineage& other);
  const std::set<std::string>& names() const { return names_; }

  bool may_overlap(const Lineage& other) const;
  bool is_known_to_overlap(const Lineage& other) const;  // by a real name

  void write(ByteWriter* out) const;
  static Lineage read(ByteReader* in);

 private:
  std::set<std::string> names_;  // in lower case
};

struct Origin {
  Lineage lineage;
  // When the last erasure began that this data has been through, here or before it was copied. 0: there was none.
  uint64_t erased_ms = 0;
};

// The lineage includes the present name of the root's database.
Origin origin_of(const GraphView& records, DatabaseNo root);

std::string origin_key(DatabaseNo root);
std::string encode_origin(const Origin& origin);

}  // namespace graft::graph
