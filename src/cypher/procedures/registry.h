#pragma once

// Procedures and functions by name. make_builtin_registry() has the engine's own. Libraries add theirs (library.h), and
// so does the server before it serves.

#include <any>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "cypher/functions/registry.h"
#include "cypher/parser/dialect.h"
#include "cypher/procedures/bulk_change.h"
#include "cypher/procedures/library.h"
#include "cypher/runtime/effects.h"
#include "cypher/runtime/execution.h"
#include "graph/value/value.h"

namespace graft::cypher {

class QueryContext;
class VectorIndexes;  // search/vector_index.h

enum class ProcedureMode : uint8_t { kRead, kWrite, kSchema, kDbms };
std::string_view mode_name(ProcedureMode mode);  // "READ" ...

struct ProcedureInput {
  std::string name;
  std::string type;                           // "STRING", "INTEGER", "LIST<STRING>", "ANY" ...
  std::optional<graph::Value> default_value;  // may be left out, or null
  std::vector<std::string> options = {};      // of a map, or of the maps in a list: the only keys; empty: any keys
};
struct ProcedureOutput {
  std::string name;
  std::string type;
};

// The type of an input or output: "STRING", "STRING?", "LIST<ANY>" ... An unknown type stands for any value.
TypeMask declared_mask(std::string_view type);

// The rows of one call, produced on demand.
class ProcedureRows {
 public:
  virtual ~ProcedureRows() = default;
  // False: no more. *row gets one value per output.
  virtual bool next(std::vector<graph::Value>* row) = 0;
};
std::unique_ptr<ProcedureRows> make_rows(std::vector<std::vector<graph::Value>> rows);

// Lets a procedure divide its changes into batches, each of which takes effect as a whole or not at all.
class ProcedureBatches {
 public:
  virtual ~ProcedureBatches() = default;
  // Whether each batch is committed, while the procedure itself goes on reading the version that it began with.
  // Otherwise the batches are parts of the caller's transaction, and what is still being read sees their changes.
  virtual bool commits() const = 0;
  // Runs `work`, perhaps more than once, with the batch as the context's transaction. Error: the batch had no effect.
  // Throws the errors that end the statement.
  virtual Status run(const std::function<void()>& work) = 0;
};

// Resources available to a call. Throws QueryError.
struct ProcedureCall {
  const ProcedureContext& caller;       // view, transaction (null in a read), user
  QueryContext& query;                  // clock, cancel, memory
  std::vector<graph::Value> arguments;  // one per input; types checked, integers converted where FLOAT is expected
  ProcedureBatches* batches = nullptr;  // only with ProcedureInfo::runs_batches
  const std::vector<bool>* yielded = nullptr;  // by output, whether the statement takes it; null: all
};
using ProcedureFunction = std::function<std::unique_ptr<ProcedureRows>(const ProcedureCall&)>;

struct ProcedureInfo {
  std::string name;
  std::vector<ProcedureInput> inputs;
  bool variadic = false;          // the last input repeats
  bool null_is_empty = false;     // an input that is a map or a list takes null for an empty one
  bool takes_type_names = false;  // the types of fields need no quotes in its arguments
  std::vector<ProcedureOutput> outputs;
  ProcedureMode mode = ProcedureMode::kRead;
  // What it may do; a call that changes anything else fails. To kReadsGraph, add() adds the writes that `mode` stands
  // for, unless kChangesDatabases explains kWrite. The default needs all checks of the database. No procedure counts as
  // deterministic: each row has its own call.
  Effects effects = {Effect::kReadsGraph};
  // The input that names the database in which the procedure works. That argument acts like a leading USE, unless the
  // statement uses its database in another way too.
  std::optional<size_t> database_input;
  bool admin = false;  // needs EXECUTE ADMIN PROCEDURES
  // Has to wait for the cluster, so the server runs it where possible (server_calls.h). Elsewhere `call` runs.
  bool server_side = false;
  bool takes_long = false;  // for the lane: it runs beside it
  bool runs_batches = false;
  // With kWrite: the previous clause finishes all rows before the first call, and the next clause waits for the last
  // call. A procedure that is not eager runs row by row with neighbouring updates, so `call` must finish with the graph
  // before it returns.
  bool eager = false;
  bool internal = false;       // only analysis calls it, for a clause: it is not listed, and needs no privilege
  double estimated_rows = 10;  // of one call, for the planner
  std::string description;
  ProcedureFunction call;  // empty if only a server can run it
  // With server_side: the change that the server runs as many transactions. `call` runs it in one.
  std::function<std::unique_ptr<BulkChange>(const graph::Catalog&, const std::vector<graph::Value>&)> bulk_change;
  std::any server_handler;  // with server_side: what runs it, of a type that the server defines
  std::string signature;    // made by add() when empty: "db.labels() :: (label :: STRING)"
};

// Thread-safe. A ProcedureInfo lives as long as the registry, even if one of the same name replaces it.
class ProcedureRegistry {
 public:
  explicit ProcedureRegistry(Dialect dialect = Dialect::kCypher,
                             std::shared_ptr<VectorIndexes> vector_indexes = nullptr)
      : dialect_(dialect), vector_indexes_(std::move(vector_indexes)) {}
  // Begins with the content of `base`, which has to outlive this registry.
  explicit ProcedureRegistry(const ProcedureRegistry* base);

  // Of the procedures, and of all statements that an engine with this registry runs.
  Dialect dialect() const { return dialect_; }
  const VectorIndexes* vector_indexes() const { return vector_indexes_.get(); }  // null: there are no derived indexes

  void add(ProcedureInfo procedure);
  // Adds a procedure that only reads and has a fixed number of arguments.
  void add_reading(std::string name, std::vector<ProcedureInput> inputs, std::vector<ProcedureOutput> outputs,
                   std::string description, ProcedureFunction call, Effects effects = {Effect::kReadsGraph});
  // A name that is not listed, under which find() gives this form of a known procedure. The form keeps the procedure's
  // own name, so the same privileges apply.
  void add_alias(std::string_view alias, ProcedureInfo procedure);
  // Replaces a known procedure by an edited copy.
  void amend(std::string_view name, const std::function<void(ProcedureInfo&)>& edit);
  const ProcedureInfo* find(std::string_view name) const;  // exact, else case-insensitive; null: none
  std::vector<const ProcedureInfo*> all() const;           // sorted by name
  std::vector<std::string> names() const;                  // sorted
  uint64_t version() const;  // grows when a procedure is added; part of the plan cache's key

  void add_library(Library library);  // only while no other thread knows the registry
  const std::vector<Library>& libraries() const { return libraries_; }
  // A library's state, by its class; null: there is none.
  template <class State>
  State* state() const {
    for (const Library& library : libraries_) {
      if (auto* found = dynamic_cast<State*>(library.state.get())) return found;
    }
    return nullptr;
  }

  // Cypher's own functions and those of the libraries.
  const FunctionInfo* find_function(std::string_view name) const;  // case-insensitive; null: none
  std::vector<const FunctionInfo*> functions() const;              // sorted by name
  // What a call with so many arguments means: a library's form of the function, or else the function itself.
  const FunctionInfo* overload(const FunctionInfo* function, size_t arguments) const;
  std::string explain_unknown(const UnknownName& unknown) const;  // see Library

 private:
  const ProcedureRegistry* const base_ = nullptr;
  std::vector<Library> libraries_;
  const Dialect dialect_;
  const std::shared_ptr<VectorIndexes> vector_indexes_;
  mutable Mutex mutex_;
  std::vector<std::unique_ptr<ProcedureInfo>> owned_ ABSL_GUARDED_BY(mutex_);
  std::vector<const ProcedureInfo*> sorted_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, ProcedureInfo> aliases_ ABSL_GUARDED_BY(mutex_);  // by name in lower case
  uint64_t version_ ABSL_GUARDED_BY(mutex_) = 0;
};

std::string signature_of(const ProcedureInfo& procedure);

// Without libraries. vector_indexes: speeds up vector search; null: every vector is compared.
std::shared_ptr<ProcedureRegistry> make_builtin_registry(std::shared_ptr<VectorIndexes> vector_indexes = nullptr,
                                                         Dialect dialect = Dialect::kCypher);

// Adds graft.test.registerProcedure(signature, columns, rows), with which the openCypher TCK defines its own
// procedures. For the TCK only, never in a real server.
void add_test_procedures(const std::shared_ptr<ProcedureRegistry>& registry);

// Throws kForbidden, in Neo4j's words, if the caller may not run the procedure.
void require_executable(const ProcedureInfo& procedure, const ProcedureContext& caller);

// Checks number and types, fills in defaults, and converts integers where a float is expected. Throws QueryError with
// the signature.
std::vector<graph::Value> check_arguments(const ProcedureInfo& procedure, std::vector<graph::Value> arguments);
// Throws kArgument if a map has a key that is not among its input's options.
void check_options(const ProcedureInfo& procedure, std::span<const graph::Value> arguments);

}  // namespace graft::cypher
