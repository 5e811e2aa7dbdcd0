#pragma once

#include <type_traits>

#include "base/check.h"

namespace graft::cypher {

// The base of clauses, commands and operators. Code that has looked at their kind gets the matching type from as().
struct CheckedDowncast {
  template <class Derived, class Self>
  auto& as(this Self& self) {
    auto* const derived = dynamic_cast<std::conditional_t<std::is_const_v<Self>, const Derived, Derived>*>(&self);
    GRAFT_CHECK(derived != nullptr);
    return *derived;
  }
};

}  // namespace graft::cypher
