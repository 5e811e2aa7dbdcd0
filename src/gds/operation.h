#pragma once

// Every gds procedure is an operation in two steps. The first step runs on the member that holds the projection, and
// yields rows of plain values. The second step runs on the client's member, and writes those rows to the database or
// turns them into paths. Throws QueryError.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "gds/catalog.h"

namespace graft::cypher::gds {

inline constexpr std::string_view kVersion = "2.13.9";  // the imitated GDS version; clients choose their calls by it

using RowSource = std::function<bool(Row*)>;  // sets the next row, or returns false at the end
RowSource rows_from(std::vector<Row> rows);
std::vector<Row> all_rows(const RowSource& rows);
Row row_by_name(const graph::Map& values, const std::vector<ProcedureOutput>& outputs);  // null for the missing ones

struct Call {
  QueryContext& query;
  const ProcedureInfo& procedure;
  std::vector<Value> arguments;                // with ids for nodes, unless Operation::takes_entities
  const std::vector<bool>* yielded = nullptr;  // see ProcedureCall; outlives the rows

  std::string graph_name() const;  // the first argument
  RowSource row(const graph::Map& values) const { return rows_from({row_by_name(values, procedure.outputs)}); }
};

enum class Place : uint8_t {
  kHere,
  kAtGraph,     // on the member with the projection that the first argument names; here if that is no string
  kAtSource,    // on the member with the projection in the second argument, from which a new projection is made
  kEverywhere,  // on all members that answer; their rows are concatenated
};

struct Operation {
  ProcedureInfo info;  // without `call`
  Place place = Place::kHere;
  bool changes_projection = false;  // the first argument names that projection
  bool takes_entities = false;      // nodes in the arguments are not replaced by ids; only for kHere
  bool listed = true;               // false: an internal operation, not registered as a procedure
  std::function<RowSource(const Call&)> run;
  // silent: names the members that did not answer, in whole sentences.
  std::function<RowSource(const Call&, const std::vector<Row>& rows, const std::string& silent)> combine;
  std::function<RowSource(const ProcedureCall&, const ProcedureInfo&, RowSource)> finish;
};
using Operations = std::map<std::string, Operation, std::less<>>;

// Parses a list of columns in the form "name :: TYPE, ...". A column without a type is an INTEGER.
std::vector<ProcedureOutput> columns(std::string_view signature);
Operation& add_operation(Operations* all, std::string name, std::vector<ProcedureInput> inputs,
                         std::vector<ProcedureOutput> outputs, std::string description, Place place,
                         std::function<RowSource(const Call&)> run);
inline ProcedureInput graph_input() { return {"graphName", "STRING", {}}; }
inline ProcedureInput config_input() { return {"configuration", "MAP", Value::map({})}; }

void add_catalog_operations(Operations* all);   // gds.graph.project, list, drop ...
void add_content_operations(Operations* all);   // gds.graph.nodeProperties.*, relationships.* ...
void add_subgraph_operations(Operations* all);  // gds.graph.filter, sample.*, nodeLabel.*
void add_generate_operation(Operations* all);
void add_learning_operations(Operations* all);   // gds.model.*, gds.pipeline.*
void add_algorithm_operations(Operations* all);  // gds.pageRank.* ...

// Runs an operation's first step on the members that Operation::place selects.
RowSource perform(QueryContext& query, std::string_view operation, std::vector<Value> arguments,
                  const std::vector<bool>* yielded = nullptr);
bool exists_anywhere(QueryContext& query, const std::string& name);
void require_free_name(QueryContext& query, const std::string& name);
Value with_ids_for_nodes(const Value& value);

// The first step of an operation that writes. Each row of `changes` has a node's id, or with `type` the ids of a new
// relationship's ends, and then a value for each key; null is left out.
RowSource changes_to_write(graph::Map summary, const std::string& type, const Names& keys, RowSource changes);
// Keys of the summary that instruct the second step. kOnlyChanges skips values that the nodes already have, and
// kLabelToWrite gives the nodes a label.
inline constexpr std::string_view kOnlyChanges = "onlyChanges", kLabelToWrite = "labelToWrite";
// Gives the operation a second step that commits the rows of changes_to_write() in batches, and adds writeMillis and
// the counts to the summary.
void make_writing(Operation* operation);

class Stopwatch {
 public:
  explicit Stopwatch(const QueryContext& query) : query_(query), last_(query.now()) {}
  Value lap() {  // in milliseconds
    const env::Duration now = std::max(last_, query_.now());
    return Value::integer(
        std::chrono::duration_cast<std::chrono::milliseconds>(now - std::exchange(last_, now)).count());
  }

 private:
  const QueryContext& query_;
  env::Duration last_;  // by the wall clock, which a repeated transaction reads as it did the first time
};

// Stores a new projection under the first argument. Returns `row`, with the name, the counts and the time.
RowSource keep_projection(const Call& call, Projection projection, const Config& config, Stopwatch* watch,
                          graph::Map row);

// The columns that the procedures named *.estimate return.
std::vector<ProcedureOutput> estimate_columns();
RowSource estimate_row(const Call& call, uint64_t nodes, uint64_t relationships, uint64_t bytes);

void add_procedures(ProcedureRegistry& registry);
void add_older_names(ProcedureRegistry& registry);
void add_training_refusals(ProcedureRegistry& registry);
std::string explain_learning(const UnknownName& unknown, const ProcedureRegistry& registry);  // see Library
void add_link_prediction_functions(FunctionTable& table);
const FunctionTable& function_table();

}  // namespace graft::cypher::gds
