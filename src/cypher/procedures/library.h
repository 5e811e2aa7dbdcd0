#pragma once

// The hooks through which a library, such as APOC, gives the engine its functions, state and error messages. The engine
// depends on no library. Each library adds itself to the ProcedureRegistry with which the engine is created.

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

// The state that a library keeps in memory between statements, for one engine. Thread-safe.
class LibraryState {
 public:
  virtual ~LibraryState() = default;
  virtual bool empty() const = 0;
  // Frees state that has become unreachable, such as the projections of a dropped user or database. The call may take
  // long. `newest` returns the newest applied version, if there is one.
  virtual void drop_orphans(const std::function<std::optional<graph::GraphView>()>& newest) = 0;
};

enum class CalledAs : uint8_t { kFunction, kProcedure };

struct UnknownName {
  std::string_view name;
  CalledAs called_as = CalledAs::kFunction;
  std::string_view near;  // a known name with a similar spelling, or empty
};

// Every field is optional. The function tables must outlive the registry.
struct Library {
  const FunctionTable* functions = nullptr;
  // Overloads of Cypher's built-in functions, chosen by the number of arguments. SHOW FUNCTIONS does not list them.
  std::vector<const FunctionTable*> overloads;
  // Returns the rest of the error message for an unknown name, or an empty string if the name is not in this library's
  // namespace.
  std::string (*explain_unknown)(const UnknownName& unknown, const ProcedureRegistry& registry) = nullptr;
  // Advice for the error that a nested statement gets when it may not write, or may not change the schema.
  std::string_view nested_write_advice, nested_schema_advice;
  // Applied to each parameter that a client gives.
  graph::Value (*convert_parameter)(const graph::Value& value) = nullptr;
  std::shared_ptr<LibraryState> state;
  // The first part of the names under which the library stores procedures and functions in a database, in lower case.
  std::string_view stored_namespace;
};

}  // namespace graft::cypher
