#pragma once

// The statements of the workload `crossing`, from a small grammar. All names in one statement belong to one tenant, so
// that no command gives a tenant another's data.

#include <string>
#include <string_view>
#include <vector>

#include "sim/client/connection.h"
#include "sim/random.h"

namespace graft::sim {

inline constexpr std::string_view kCrossingTenants[] = {"ann", "bob"};

class CrossingStatements {
 public:
  // Pass the rows of this statement to set_procedures().
  static constexpr const char* kListProcedures =
      "SHOW PROCEDURES YIELD name, mode, argumentDescription, returnDescription";

  struct Call {
    std::string procedure, text;
    bool writes = false;
  };

  explicit CrossingStatements(SimRandom& random) : random_(random) {}

  // Replaces each #word by one of its choices.
  std::string expand(std::string_view pattern, std::string_view tenant);
  void set_procedures(Rows rows) { procedures_ = std::move(rows); }
  bool has_procedures() const { return !procedures_.empty(); }
  // Returns a call of a random procedure, preferring procedures that do more than read. The arguments are guessed from
  // their names and types, so many calls fail.
  Call any_call(std::string_view tenant);

 private:
  SimRandom& random_;
  Rows procedures_;
};

}  // namespace graft::sim
