// CREATE DATABASE, DROP ALIAS and the like. They return no rows: those of WAIT come from the server.

#include "cypher/access/database_editor.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/parser/database_command.h"
#include "cypher/procedures/database_options.h"

namespace graft::cypher {
namespace {

class DatabaseCommandOperator final : public Operator {
 public:
  DatabaseCommandOperator(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), command_(plan.as<PlanSchemaCommand>().command->as<DatabaseCommand>()) {}

 private:
  void start() override { done_ = false; }

  Batch* next() override {
    if (!std::exchange(done_, true)) run(DatabaseEditor(context()));
    return nullptr;
  }

  graph::Value value_of(const Expr* e) {
    return e == nullptr ? graph::Value() : compile_expression(e)->eval(argument_frame());
  }

  std::string text(const Expr* e) {
    const graph::Value value = value_of(e);
    if (value.type() != graph::ValueType::kString) throw_type("String", value);
    return std::string(value.as_string());
  }

  std::optional<std::string> dropped_id() {
    if (command_.id == nullptr) return std::nullopt;
    const graph::Value id = value_of(command_.id);
    return id.type() == graph::ValueType::kInteger ? std::to_string(id.as_integer()) : text(command_.id);
  }

  graph::DatabaseOptions new_options(graph::DatabaseOptions options = {}) {
    for (const auto& [key, value] : command_.changed_options)
      set_database_option(context(), key, value_of(value), &options);
    if (command_.options == nullptr) return options;
    const graph::Value map = value_of(command_.options);
    if (map.type() != graph::ValueType::kMap) throw_type("Map", map);
    for (const auto& [key, value] : map.as_map()) set_database_option(context(), key, value, &options);
    return options;
  }

  void alter(DatabaseEditor& editor, const std::string& name) {
    std::function<void(graph::DatabaseOptions*)> change;
    if (!command_.changed_options.empty()) {
      change = [this](graph::DatabaseOptions* options) { *options = new_options(*options); };
    }
    editor.alter(name, command_.tolerant, command_.read_only, change);
  }

  void run(DatabaseEditor editor) {
    using IfThere = DatabaseEditor::IfThere;
    const IfThere if_there = command_.replace ? IfThere::kReplace : command_.tolerant ? IfThere::kKeep : IfThere::kFail;
    const std::string name = text(command_.name);
    switch (command_.verb) {
      case DatabaseVerb::kCreate:
        if (command_.composite) return editor.create_composite(checked_database_name(name), new_options(), if_there);
        if (command_.source)
          return editor.create_copy(
              checked_database_name(name), [this](graph::DatabaseOptions* kept) { *kept = new_options(*kept); },
              if_there, command_.from_template);
        return editor.create(checked_database_name(name), new_options(), if_there);
      case DatabaseVerb::kDrop:
        if (command_.composite) return editor.drop_composite(name, command_.tolerant, command_.cascade);
        return editor.drop(name, command_.tolerant, command_.cascade, command_.destroy);
      case DatabaseVerb::kUndrop:
        return editor.undrop(name, dropped_id(),
                             command_.target == nullptr ? "" : checked_database_name(text(command_.target)));
      case DatabaseVerb::kPurge: return editor.purge(name, dropped_id(), command_.tolerant);
      case DatabaseVerb::kStart: return editor.set_stopped(name, false);
      case DatabaseVerb::kStop: return editor.set_stopped(name, true);
      case DatabaseVerb::kAlter: return alter(editor, name);
      case DatabaseVerb::kCreateAlias:
        return editor.create_alias(checked_database_name(name), text(command_.target), value_of(command_.properties),
                                   if_there);
      case DatabaseVerb::kAlterAlias:
        return editor.alter_alias(name,
                                  command_.target == nullptr ? std::nullopt : std::optional(text(command_.target)),
                                  value_of(command_.properties), command_.tolerant);
      case DatabaseVerb::kDropAlias: return editor.drop_alias(name, command_.tolerant);
    }
  }

  const DatabaseCommand& command_;
  bool done_ = true;
};

}  // namespace

OperatorPtr make_database_command(Executor& executor, const PlanNode& plan) {
  return std::make_unique<DatabaseCommandOperator>(executor, plan);
}

}  // namespace graft::cypher
