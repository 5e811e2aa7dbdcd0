#pragma once

// Lets a running statement run another one on other members of the cluster, under its client's login.

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "graph/value/value.h"

namespace graft::cypher {

// A read that runs on another member. Destroying it ends the read there.
class MemberRows {
 public:
  enum class Step : uint8_t { kRow, kEnd, kNotYet };
  virtual ~MemberRows() = default;
  // Blocks for at most `patience`. Errors: the read's own, or kUnavailable if the member cannot be reached.
  virtual Result<Step> next(graph::List* row, env::Duration patience) = 0;
};

// Thread-safe.
class OtherMembers {
 public:
  virtual ~OtherMembers() = default;
  virtual std::vector<uint64_t> ids() const = 0;  // sorted
  // Does not block. Parameters and rows hold no nodes, relationships or paths.
  virtual std::unique_ptr<MemberRows> run(uint64_t member, std::string_view database, std::string_view text,
                                          graph::Map parameters) = 0;
};

}  // namespace graft::cypher
