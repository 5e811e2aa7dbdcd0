#pragma once

// What a library of procedures and functions tells the engine besides its procedures. The engine knows no library: each
// adds itself to the ProcedureRegistry that the engine is created with.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/functions/registry.h"
#include "graph/read/view.h"

namespace graft::cypher {

class ProcedureRegistry;

// What a library keeps in memory between statements, for one engine. Thread-safe.
class LibraryState {
 public:
  virtual ~LibraryState() = default;
  virtual bool empty() const = 0;
  // Frees what nobody may use any more, such as what belongs to a dropped user or database. It may take long.
  // newest: the newest applied version, if there is one.
  virtual void drop_orphans(const std::function<std::optional<graph::GraphView>()>& newest) = 0;
};

enum class CalledAs : uint8_t { kFunction, kProcedure };

struct UnknownName {
  std::string_view name;
  CalledAs called_as = CalledAs::kFunction;
  std::string_view near;  // a known name that is spelled much alike, or empty
};

// Each part may be left out. The tables have to outlive the registry.
struct Library {
  const FunctionTable* functions = nullptr;
  // Other forms of Cypher's own functions. They are not listed, and answer the calls with a fitting number of
  // arguments.
  std::vector<const FunctionTable*> overloads;
  // How the error for an unknown name goes on; empty if the name is none of this library's.
  std::string (*explain_unknown)(const UnknownName& unknown, const ProcedureRegistry& registry) = nullptr;
  // The remedy for a nested statement that may not write, or not change the schema.
  std::string_view nested_write_advice, nested_schema_advice;
  // Applied to each parameter that a client gives.
  graph::Value (*convert_parameter)(const graph::Value& value) = nullptr;
  std::shared_ptr<LibraryState> state;
};

}  // namespace graft::cypher
