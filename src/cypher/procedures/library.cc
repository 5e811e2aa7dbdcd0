// The part of ProcedureRegistry that asks the libraries.
#include <algorithm>

#include "base/check.h"
#include "cypher/parser/syntax_hints.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {

void ProcedureRegistry::add_library(Library library) {
  if (library.functions != nullptr) {
    for (const auto& function : library.functions->all()) GRAFT_CHECK(find_function(function->name) == nullptr);
  }
  libraries_.push_back(std::move(library));
}

const FunctionInfo* ProcedureRegistry::find_function(std::string_view name) const {
  const FunctionInfo* found = builtin_function(name);
  for (const Library& library : libraries_) {
    if (found == nullptr && library.functions != nullptr) found = library.functions->find(name);
  }
  return found;
}

std::vector<const FunctionInfo*> ProcedureRegistry::functions() const {
  std::vector<const FunctionInfo*> listed;
  const auto list = [&](const FunctionTable& table) {
    for (const auto& function : table.all()) listed.push_back(function.get());
  };
  list(builtin_functions());
  for (const Library& library : libraries_) {
    if (library.functions != nullptr) list(*library.functions);
  }
  std::ranges::sort(listed, {}, &FunctionInfo::name);
  return listed;
}

const FunctionInfo* ProcedureRegistry::overload(const FunctionInfo* function, size_t arguments) const {
  const auto count = static_cast<int>(arguments);
  for (const Library& library : libraries_) {
    for (const FunctionTable* table : library.overloads) {
      const FunctionInfo* other = table->find(function->name);
      if (other != nullptr && count >= other->min_args && (other->max_args < 0 || count <= other->max_args))
        return other;
    }
  }
  return function;
}

std::string ProcedureRegistry::explain_unknown(const UnknownName& unknown) const {
  std::string text;
  for (const Library& library : libraries_) {
    if (text.empty() && library.explain_unknown != nullptr) text = library.explain_unknown(unknown, *this);
  }
  if (text.empty()) text = hint_for_missing_feature(unknown.name);
  if (text.empty() && unknown.called_as == CalledAs::kFunction) return hint_for_unknown_function(unknown.name);
  return text;
}

}  // namespace graft::cypher
