#include <algorithm>

#include "cypher/executor/commands/graph_type.h"
#include "cypher/executor/commands/show_rows.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "graph/access/access_rights.h"

namespace graft::cypher {

using graph::Map;
using graph::Value;

bool passes_filter(const ShowCommand& command, const Map& row) {
  bool all = command.filter.empty() && command.names.empty();
  if (all || command.filter == "EXECUTABLE") return true;
  Value map = Value::map(row);
  const Value* type = map.find("type");
  switch (command.show) {
    case ShowKind::kIndexes: return type != nullptr && type->as_string() == command.filter;
    case ShowKind::kConstraints: {
      std::string_view t = type->as_string();
      auto has = [&](std::string_view part) { return t.find(part) != std::string_view::npos; };
      bool relationship = t.starts_with("RELATIONSHIP");
      const std::string& f = command.filter;
      if (f.find("NODE") != std::string::npos && relationship) return false;
      if (f.find("REL") != std::string::npos && !relationship) return false;
      if (f.find("UNIQUE") != std::string::npos) return has("UNIQUENESS");
      if (f.find("KEY") != std::string::npos) return has("KEY");
      if (f.find("EXIST") != std::string::npos)
        return has("PROPERTY_EXISTENCE") || (has("LABEL") && !f.contains("PROPERTY"));
      if (f.find("TYPE") != std::string::npos) return has("TYPE");
      return true;
    }
    case ShowKind::kFunctions: return map.find("isBuiltIn")->as_boolean() != (command.filter == "USER DEFINED");
    default: return true;
  }
}

namespace {

class Show final : public Operator {
 public:
  Show(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), show_(plan.as<PlanShow>()), out_(make_batch()) {
    std::vector<Slot> own;
    own.reserve(show_.fields.size());
    for (const auto& field : show_.fields) own.push_back(field.second);
    keep_ = slots_but(own);
    for (const Expr* e : show_.command->as<ShowCommand>().names) names_.push_back(compile_expression(e));
  }

 private:
  void start() override {
    rows_.clear();
    given_ = 0;
    load(show_.command->as<ShowCommand>());
  }

  void load(const ShowCommand& command) {
    switch (command.show) {
      case ShowKind::kIndexes:
        require_shown(graph::PrivilegeAction::kShowIndex, "indexes");
        rows_ = show_indexes(context());
        break;
      case ShowKind::kConstraints:
        require_shown(graph::PrivilegeAction::kShowConstraint, "constraints");
        rows_ = show_constraints(context(), command.lists_all || !yields("type"));
        break;
      case ShowKind::kGraphType:
        require_shown(graph::PrivilegeAction::kShowConstraint, "constraints");
        rows_ = {Map{{"specification", Value::string(graph_type_text(context().view().catalog()))}}};
        return;
      case ShowKind::kProcedures: rows_ = show_procedures(context()); break;
      case ShowKind::kFunctions: rows_ = show_functions(context()); break;
      case ShowKind::kDatabases:
        rows_ = show_databases(context(), command, wanted_names(), yields("currentSize") || yields("sizeOnDisk"));
        return;
      case ShowKind::kDroppedDatabases:
        rows_ = show_dropped_databases(context(), wanted_names(), yields("bytes"));
        return;
      case ShowKind::kAliases: rows_ = show_aliases(context(), wanted_names()); return;
      case ShowKind::kTransactions:
      case ShowKind::kTerminateTransactions:
      case ShowKind::kServers:
      case ShowKind::kSettings: load_from_server(command); break;
      default: rows_ = show_access(context(), command, wanted_names()); return;
    }
    std::erase_if(rows_, [&](const Map& row) { return !passes_filter(command, row); });
  }

  bool yields(std::string_view column) const {
    return std::ranges::any_of(show_.fields, [&](const auto& field) { return field.first == column; });
  }

  void require_shown(graph::PrivilegeAction action, const std::string& what) {
    const graph::AccessRights* rights = context().options().procedure_context.rights;
    if (rights == nullptr || rights->allows(action)) return;
    throw_error(ErrorCode::kForbidden, "Show " + what + " on database '" + rights->database() +
                                           "' is not allowed for " + rights->description() + ".");
  }

  void load_from_server(const ShowCommand& command) {
    ServerInformation* server = context().options().server;
    if (server == nullptr) throw_error(ErrorCode::kUnsupported, "This command needs a server to answer it");
    const ProcedureContext& caller = context().options().procedure_context;
    const std::vector<std::string> names = wanted_names();
    const char* key = "transactionId";
    switch (command.show) {
      case ShowKind::kTerminateTransactions: rows_ = server->terminate(names, caller); return;
      case ShowKind::kServers:
        context().refuse_briefly();  // there may be many databases
        rows_ = server->servers(caller);
        return;
      case ShowKind::kTransactions: rows_ = server->transactions(caller); break;
      default: rows_ = server->settings(caller); key = "name";
    }
    if (command.names.empty()) return;
    std::erase_if(rows_, [&](const Map& row) {
      return std::find(names.begin(), names.end(), Value::map(row).find(key)->as_string()) == names.end();
    });
  }

  // SHOW TRANSACTIONS 'a', 'b' or one list of strings.
  std::vector<std::string> wanted_names() const {
    std::vector<std::string> names;
    const auto add = [&](const Value& value) {
      if (value.type() != graph::ValueType::kString) throw_type("String", value);
      names.emplace_back(value.as_string());
    };
    for (const EvaluatorPtr& e : names_) {
      const Value value = e->eval(argument_frame());
      if (value.type() != graph::ValueType::kList) {
        add(value);
        continue;
      }
      for (const Value& item : value.as_list()) add(item);
    }
    return names;
  }

  Batch* next() override {
    auto n = static_cast<uint32_t>(std::min<size_t>(kBatchRows, rows_.size() - given_));
    if (n == 0) return nullptr;
    out_.clear_all();
    for (uint32_t i = 0; i < n; ++i) {
      Value row = Value::map(rows_[given_ + i]);
      for (const auto& [field, slot] : show_.fields) {
        const Value* value = row.find(field);
        out_.column(slot).set(i, value == nullptr ? Value() : *value);
      }
    }
    out_.append_repeated(*argument().batch, argument().row, n, keep_);
    given_ += n;
    return &out_;
  }

  const PlanShow& show_;
  Batch out_;
  std::vector<Slot> keep_;
  std::vector<EvaluatorPtr> names_;
  std::vector<Map> rows_;
  size_t given_ = 0;
};

}  // namespace

OperatorPtr make_show(Executor& executor, const PlanNode& plan) { return std::make_unique<Show>(executor, plan); }

}  // namespace graft::cypher
