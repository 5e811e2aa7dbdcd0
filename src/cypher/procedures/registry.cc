#include "cypher/procedures/registry.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/check.h"
#include "cypher/functions/registry.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"
#include "graph/access/access_rights.h"
#include "graph/value/vector.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

class ListedRows final : public ProcedureRows {
 public:
  explicit ListedRows(std::vector<std::vector<Value>> rows) : rows_(std::move(rows)) {}
  bool next(std::vector<Value>* row) override {
    if (at_ == rows_.size()) return false;
    *row = std::move(rows_[at_++]);
    return true;
  }

 private:
  std::vector<std::vector<Value>> rows_;
  size_t at_ = 0;
};

// Includes what check_argument converts.
TypeMask mask_of(std::string_view type) {
  if (type.starts_with("LIST<FLOAT>")) return kListMask | kVectorMask;
  const TypeMask mask = declared_mask(type);
  return mask == kFloatMask ? kNumberMask : mask;
}

Value check_argument(const ProcedureInfo& p, const ProcedureInput& input, Value v) {
  if (v.is_null()) {
    if (input.type.ends_with("?")) return v;
    if (p.null_is_empty && input.type == "MAP") return Value::map({});
    if (p.null_is_empty && input.type.starts_with("LIST")) return Value::list({});
    if (input.default_value) return *input.default_value;
    if (mask_of(input.type) == kAnyMask) return v;
  }
  if (v.is_null() || (type_mask(v.type()) & mask_of(input.type)) == 0) {
    throw_error(ErrorCode::kType, "The argument '" + input.name + "' of " + p.name + " must be " + input.type +
                                      ", but was " + graph::to_text(v) + ". Signature: " + p.signature);
  }
  if (input.type.starts_with("FLOAT") && v.type() == ValueType::kInteger) return Value::floating(v.as_number());
  return input.type == "LIST<FLOAT>" ? graph::vector_as_list(v) : v;
}

}  // namespace

std::string signature_of(const ProcedureInfo& p) {
  auto append = [](std::string* text, std::string_view name, std::string_view type) {
    if (text->back() != '(') *text += ", ";
    text->append(name).append(" :: ").append(type);
  };
  std::string text = p.name + "(";
  for (const ProcedureInput& in : p.inputs) {
    append(&text, in.default_value ? in.name + " = " + graph::to_text(*in.default_value) : in.name, in.type);
  }
  if (p.variadic) text += "...";
  if (p.outputs.empty()) return text + ")";
  text += ") :: (";
  for (const ProcedureOutput& out : p.outputs) append(&text, out.name, out.type);
  return text + ")";
}

TypeMask declared_mask(std::string_view type) {
  if (type.ends_with("?")) type.remove_suffix(1);
  if (type.starts_with("LIST")) return kListMask;
  constexpr std::pair<std::string_view, TypeMask> kTypes[] = {
      {"BOOLEAN", kBooleanMask}, {"STRING", kStringMask},
      {"INTEGER", kIntegerMask}, {"FLOAT", kFloatMask},
      {"NUMBER", kNumberMask},   {"MAP", kMapMask},
      {"NODE", kNodeMask},       {"RELATIONSHIP", kRelationshipMask},
      {"PATH", kPathMask}};
  for (auto [name, mask] : kTypes) {
    if (name == type) return mask;
  }
  return kAnyMask;
}

std::string_view mode_name(ProcedureMode mode) {
  switch (mode) {
    case ProcedureMode::kRead: return "READ";
    case ProcedureMode::kWrite: return "WRITE";
    case ProcedureMode::kSchema: return "SCHEMA";
    case ProcedureMode::kDbms: return "DBMS";
  }
  return "READ";
}

std::unique_ptr<ProcedureRows> make_rows(std::vector<std::vector<Value>> rows) {
  return std::make_unique<ListedRows>(std::move(rows));
}

ProcedureRegistry::ProcedureRegistry(const ProcedureRegistry* base)
    : base_(base),
      libraries_(base->libraries_),
      dialect_(base->dialect_),
      vector_indexes_(base->vector_indexes_),
      sorted_(base->all()) {}

void ProcedureRegistry::add_reading(std::string name, std::vector<ProcedureInput> inputs,
                                    std::vector<ProcedureOutput> outputs, std::string description,
                                    ProcedureFunction call, Effects effects) {
  ProcedureInfo procedure;
  procedure.effects = effects;
  procedure.name = std::move(name);
  procedure.inputs = std::move(inputs);
  procedure.outputs = std::move(outputs);
  procedure.description = std::move(description);
  procedure.call = std::move(call);
  add(std::move(procedure));
}

void ProcedureRegistry::add(ProcedureInfo procedure) {
  GRAFT_CHECK(!procedure.name.empty() && (!procedure.variadic || !procedure.inputs.empty()));
  const bool writes = procedure.mode == ProcedureMode::kWrite || procedure.mode == ProcedureMode::kSchema;
  const bool only_records = procedure.mode == ProcedureMode::kWrite && procedure.effects.has(Effect::kChangesDatabases);
  if (writes && !only_records && procedure.effects.has(Effect::kReadsGraph))
    procedure.effects.add({Effect::kWritesGraph});
  if (procedure.mode == ProcedureMode::kSchema) procedure.effects.add({Effect::kChangesSchema});
  // Only a write has a transaction, in which a record can be changed.
  GRAFT_CHECK(writes || procedure.server_side || !procedure.effects.changes_records());
  if (procedure.signature.empty()) procedure.signature = signature_of(procedure);
  MutexLock lock(mutex_);
  owned_.push_back(std::make_unique<ProcedureInfo>(std::move(procedure)));
  const ProcedureInfo* added = owned_.back().get();
  auto less = [](const ProcedureInfo* a, const ProcedureInfo* b) { return a->name < b->name; };
  auto at = std::lower_bound(sorted_.begin(), sorted_.end(), added, less);
  if (at != sorted_.end() && (*at)->name == added->name) {
    *at = added;
  } else {
    sorted_.insert(at, added);
  }
  ++version_;
}

void ProcedureRegistry::add_alias(std::string_view alias, ProcedureInfo procedure) {
  procedure.signature = signature_of(procedure);
  MutexLock lock(mutex_);
  const bool added = aliases_.emplace(to_lower(alias), std::move(procedure)).second;
  GRAFT_CHECK(added);
  ++version_;
}

void ProcedureRegistry::amend(std::string_view name, const std::function<void(ProcedureInfo&)>& edit) {
  const ProcedureInfo* known = find(name);
  GRAFT_CHECK(known != nullptr);
  ProcedureInfo procedure = *known;
  edit(procedure);
  procedure.signature.clear();
  add(std::move(procedure));
}

const ProcedureInfo* ProcedureRegistry::find(std::string_view name) const {
  if (const ProcedureInfo* inherited = base_ == nullptr ? nullptr : base_->find(name)) return inherited;
  MutexLock lock(mutex_);
  const ProcedureInfo* alike = nullptr;
  std::string lower = to_lower(name);
  for (const ProcedureInfo* p : sorted_) {
    if (p->name == name) return p;
    if (alike == nullptr && p->name.size() == lower.size() && to_lower(p->name) == lower) alike = p;
  }
  const auto alias = aliases_.find(lower);
  return alike != nullptr || alias == aliases_.end() ? alike : &alias->second;
}

std::vector<const ProcedureInfo*> ProcedureRegistry::all() const {
  MutexLock lock(mutex_);
  std::vector<const ProcedureInfo*> listed = sorted_;
  std::erase_if(listed, [](const ProcedureInfo* p) { return p->internal; });
  return listed;
}

std::vector<std::string> ProcedureRegistry::names() const {
  std::vector<std::string> out;
  for (const ProcedureInfo* p : all()) out.push_back(p->name);
  return out;
}

uint64_t ProcedureRegistry::version() const {
  MutexLock lock(mutex_);
  return version_;
}

void require_executable(const ProcedureInfo& procedure, const ProcedureContext& caller) {
  const graph::AccessRights* rights = caller.rights;
  if (rights == nullptr || procedure.internal || rights->allows_procedure(procedure.name, procedure.admin)) return;
  throw_error(ErrorCode::kForbidden, procedure.admin
                                         ? "Executing admin procedure '" + procedure.name +
                                               "' permission has not been granted for " + rights->description() + "."
                                         : "Executing procedure is not allowed for " + rights->description() + ".");
}

std::vector<Value> check_arguments(const ProcedureInfo& p, std::vector<Value> arguments) {
  auto optional = static_cast<size_t>(std::count_if(
      p.inputs.begin(), p.inputs.end(), [](const ProcedureInput& i) { return i.default_value.has_value(); }));
  size_t most = p.inputs.size(), least = most - optional - (p.variadic ? 1 : 0);
  if (arguments.size() < least || (arguments.size() > most && !p.variadic)) {
    throw_error(ErrorCode::kSyntax, p.name + " takes " + std::to_string(most) + " arguments, but was given " +
                                        std::to_string(arguments.size()) + ". Signature: " + p.signature);
  }
  for (size_t i = arguments.size(); i < most && p.inputs[i].default_value; ++i)
    arguments.push_back(*p.inputs[i].default_value);
  for (size_t i = 0; i < arguments.size(); ++i) {
    arguments[i] = check_argument(p, p.inputs[std::min(i, most - 1)], std::move(arguments[i]));
  }
  return arguments;
}

void check_options(const ProcedureInfo& procedure, std::span<const Value> arguments) {
  for (size_t i = 0; i < std::min(arguments.size(), procedure.inputs.size()); ++i) {
    const std::vector<std::string>& known = procedure.inputs[i].options;
    if (known.empty()) continue;
    for (const Value& map :
         arguments[i].type() == graph::ValueType::kList ? arguments[i].items() : arguments.subspan(i, 1)) {
      if (map.type() != graph::ValueType::kMap) continue;
      for (const auto& [key, value] : map.as_map()) {
        if (value.is_null() || std::ranges::find(known, key) != known.end()) continue;
        throw_error(ErrorCode::kArgument,
                    fmt::format("{} has no option `{}`. The keys of `{}` are: {}.", procedure.name, key,
                                procedure.inputs[i].name, fmt::join(known, ", ")));
      }
    }
  }
}

graph::GraphMutations& writer_of(const ProcedureCall& call) {
  if (call.caller.transaction == nullptr)
    throw_error(ErrorCode::kAccessMode, "Writing is not possible in a read transaction");
  return *call.caller.transaction;
}

std::shared_ptr<ProcedureRegistry> make_builtin_registry(std::shared_ptr<VectorIndexes> vector_indexes,
                                                         Dialect dialect) {
  auto registry = std::make_shared<ProcedureRegistry>(dialect, vector_indexes);
  add_token_procedures(*registry);
  add_index_procedures(*registry);
  add_search_procedures(*registry, std::move(vector_indexes));
  add_overview_procedures(*registry);
  add_statistics_procedures(*registry);
  add_cdc_procedures(*registry);
  add_history_procedures(*registry);
  add_undo_procedures(*registry);
  add_snapshot_procedures(*registry);
  add_repack_procedures(*registry);
  add_system_procedures(registry);
  return registry;
}

}  // namespace graft::cypher
