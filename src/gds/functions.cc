// The functions gds.*.

#include <absl/container/flat_hash_set.h>
#include <fmt/format.h>

#include <cmath>
#include <numeric>

#include "algorithms/similarity.h"
#include "base/user_text.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/vector_kernel.h"
#include "cypher/runtime/nested_statement.h"
#include "gds/operation.h"
#include "gds/row_projection.h"

namespace graft::cypher::gds {
namespace {

using algorithms::Metric;
using graph::NumberArray;

auto as_function(std::string_view name, const auto& work) {
  try {
    return work();
  } catch (QueryError& error) {
    throw as_call_failure(std::move(error), "function", name);
  }
}

class ProjectAggregator final : public Aggregator {
 public:
  void add(QueryContext& query, Arguments args) override {
    as_function(kName, [&] {
      if (!watch_) begin(query, args);
      if (earlier_ == nullptr) add_row(args);
    });
  }

  Value finish(QueryContext& query) override {
    if (!watch_) return {};
    if (earlier_ != nullptr) return earlier_->rows[0][0];
    Projection projection = as_function(kName, [&] { return std::move(rows_).finish(undirected_); });
    projection.configuration = configuration_;
    Value result = Value::map({{"graphName", Value::string(name_)},
                               {"nodeCount", count_value(projection.nodes())},
                               {"relationshipCount", count_value(projection.relationships())},
                               {"projectMillis", watch_->lap()},
                               {"configuration", configuration_},
                               {"query", *configuration_.find("query")}});
    as_function(kName, [&] { Projections(query).add(name_, std::move(projection)); });
    record_effect(query, {std::string(kName), name_, nullptr, {{result}}});
    return result;
  }

 private:
  static constexpr std::string_view kName = "gds.graph.project";

  // The first row gives the name and the configuration. The function needs the same privilege as the procedure.
  void begin(QueryContext& query, Arguments args) {
    query.refuse_briefly();
    require_executable({.name = std::string(kName)}, query.options().procedure_context);
    name_ = string_argument(args[0]);
    watch_.emplace(query);
    earlier_ = repeated_effect(query, kName, name_);
    if (earlier_ != nullptr) return;
    Config config(args.size() > 4 ? with_ids_for_nodes(args[4]) : Value());
    job_.emplace(query, "graph.project", config.common("readConcurrency", user_of(query)));
    undirected_ = config.names("undirectedRelationshipTypes", {});
    config.names("inverseIndexedRelationshipTypes", {});
    config.finish();
    const std::string_view text = query.options().statement;
    config.note("query", Value::string(text.substr(0, valid_utf8_bytes(text))));
    configuration_ = config.effective();
    require_free_name(query, name_);
  }

  void add_row(Arguments args) {
    constexpr std::string_view kKeys[] = {"sourceNodeLabels",     "targetNodeLabels", "sourceNodeProperties",
                                          "targetNodeProperties", "relationshipType", "relationshipProperties"};
    Value data[std::size(kKeys)];
    if (args.size() > 3 && !args[3].is_null()) {
      if (args[3].type() != ValueType::kMap) throw_type("Map", args[3]);
      for (const auto& [key, value] : args[3].as_map()) {
        const auto* const known = std::ranges::find(kKeys, key);
        if (known == std::end(kKeys))
          refuse(fmt::format("Unexpected configuration key: {}. The keys are {}.", key,
                             quoted({std::begin(kKeys), std::end(kKeys)})));
        data[known - kKeys] = value;
      }
    }
    const Node source = rows_.add_node(args[1], data[0], data[2]);
    if (args.size() > 2 && !args[2].is_null())
      rows_.add_relationship(source, rows_.add_node(args[2], data[1], data[3]), data[4], data[5]);
  }

  std::optional<Stopwatch> watch_;  // since the first row
  std::optional<Job> job_;
  std::shared_ptr<const Effect> earlier_;
  std::string name_;
  Names undirected_;
  Value configuration_;
  RowProjection rows_;
};

Value node_with_id(QueryContext& query, const Value& id) {
  if (id.is_null()) return {};
  // Clients with data frames send ids as floats.
  const bool whole = id.type() == ValueType::kFloat && std::abs(id.as_float()) < 0x1p53;
  const auto node = static_cast<graph::NodeId>(whole ? static_cast<int64_t>(id.as_float()) : integer_argument(id));
  return query.view().node_exists(node) ? Value::node(node) : Value();
}

Value nodes_with_id(QueryContext& query, Arguments args) {
  graph::List nodes;
  for (const Value& id : list_argument(args[0])) {
    query.tick();
    if (Value node = node_with_id(query, id); !node.is_null()) nodes.push_back(std::move(node));
  }
  return Value::list(std::move(nodes));
}

Value projected_property(QueryContext& query, Arguments args) {
  constexpr std::string_view kName = "gds.util.nodeProperty";
  const Value id = with_ids_for_nodes(args[1]);
  const Row arguments{Value::string(string_argument(args[0])), count_value(id_in(id, "nodeId")),
                      Value::string(string_argument(args[2])),
                      Value::string(args.size() > 3 ? string_argument(args[3]) : kEverything)};
  const std::vector<Row> rows = as_function(kName, [&] { return all_rows(perform(query, kName, arguments)); });
  return rows.empty() || rows[0].empty() ? Value() : rows[0][0];
}

std::string similarity_signature(std::string_view name) {
  return fmt::format("gds.similarity.{}(vector1 :: LIST<NUMBER> | VECTOR, vector2 :: LIST<NUMBER> | VECTOR) :: FLOAT",
                     name);
}

// Divides last, as GDS does, so that parallel vectors give exactly 1. A vector of zeros gives NaN.
double cosine_of(const PreparedVector& a, const NumberArray& b, const char* next) {
  const VectorSums sums = a.sums(VectorTerm::kProduct, b, next);
  return sums.terms / std::sqrt(a.squares() * sums.squares);
}

double distance_of(const PreparedVector& a, const NumberArray& b, const char* next) {
  return std::sqrt(a.sums(VectorTerm::kSquaredDifference, b, next).terms);
}

double closeness_of(const PreparedVector& a, const NumberArray& b, const char* next) {
  return 1 / (1 + distance_of(a, b, next));
}

template <auto kFormula>
bool formula_kernel(const VectorRows& rows) {
  return map_vector_pairs(rows, VectorPrecision::kFloat64, kFormula);
}

NumberArray centre(const NumberArray& numbers, std::vector<double>* centred) {
  centred->resize(numbers.size);
  numbers.for_each([out = centred->data()](size_t i, double number) { out[i] = number; });
  const double mean = std::accumulate(centred->begin(), centred->end(), 0.0) / static_cast<double>(numbers.size);
  for (double& number : *centred) number -= mean;
  return NumberArray::of(centred->data(), centred->size());
}

bool correlation_kernel(const VectorRows& rows) {
  PreparedVector prepared(VectorPrecision::kFloat64);
  std::vector<double> centred;
  for (size_t i = 0; i < rows.results.size(); ++i) {
    const NumberArray &a = rows.a[i], &b = rows.b[i];
    if (!b.empty() && (i == 0 || b.data != rows.b[i - 1].data || b.size != prepared.size()))
      prepared.assign(centre(b, &centred));
    if (a.empty() || b.empty()) continue;
    if (a.size != b.size) return false;
    const double correlation = cosine_of(prepared, centre(a, &centred), nullptr);
    rows.results[i] = std::bit_cast<uint64_t>(std::isnan(correlation) ? 0 : correlation);
  }
  return true;
}

// Null counts as 0 in a vector.
Value with_zeros_for_nulls(const Value& vector) {
  if (!numbers_in(vector).empty()) return vector;
  const graph::List& items = list_argument(vector);
  WorkMeter::steps(items.size());
  if (items.empty()) return vector;
  return graph::make_packed_list<double>(items.size(),
                                         [&](size_t i) { return items[i].is_null() ? 0 : number_argument(items[i]); });
}

template <VectorKernel kKernel>
void add_vector_function(FunctionTable& t, std::string_view name, std::string_view description) {
  const ScalarFunction call = [](QueryContext&, Arguments args) {
    const Value a = with_zeros_for_nulls(args[0]), b = with_zeros_for_nulls(args[1]);
    if (const std::optional<double> result = apply_vector_kernel(kKernel, a, b)) return Value::floating(*result);
    refuse("Vectors must be non-empty and of the same size");
  };
  t.scalar(similarity_signature(name), "Numeric", call, description, kPure).vector_kernel = kKernel;
}

// As in GDS, a repeated value counts once in the intersection, but each time in the length of its list.
double overlap_of(const std::vector<double>& a, const std::vector<double>& b) {
  absl::flat_hash_set<double> unmatched;
  for (const double value : a)
    if (!std::isnan(value)) unmatched.insert(value);
  size_t common = 0;
  for (const double value : b) common += unmatched.erase(value);
  return common == 0 ? 0 : static_cast<double>(common) / static_cast<double>(std::min(a.size(), b.size()));
}

// Null is left out of a set.
template <Metric kMetric>
double set_similarity(Arguments args) {
  if (args[0].is_null() || args[1].is_null()) return 0;  // only jaccard is called with null
  std::vector<double> lists[2];
  for (size_t i = 0; i < 2; ++i) {
    const Value list = graph::vector_as_list(args[i]);
    for (const Value& item : list_argument(list)) {
      WorkMeter::steps(1);
      if (!item.is_null()) lists[i].push_back(number_argument(item));
    }
  }
  if (kMetric == Metric::kOverlap) return overlap_of(lists[0], lists[1]);
  if (lists[0].empty() && lists[1].empty()) return 1;
  return algorithms::similarity(kMetric, std::move(lists[0]), std::move(lists[1]));
}

template <Metric kMetric>
void add_set_function(FunctionTable& t, std::string_view name, std::string_view description) {
  t.scalar(
      similarity_signature(name), "Numeric",
      [](QueryContext&, Arguments args) { return Value::floating(set_similarity<kMetric>(args)); }, description, kPure,
      kMetric == Metric::kJaccard);
}

Value one_hot_encoding(QueryContext&, Arguments args) {
  const auto items = [](const Value& list) { return list.is_null() ? std::span<const Value>() : list_argument(list); };
  const std::span<const Value> selected = items(args[1]);
  graph::List bits;
  for (const Value& value : items(args[0])) {
    WorkMeter::steps(selected.size() + 1);
    const auto same = [&](const Value& other) { return graph::identical(value, other); };
    bits.push_back(Value::integer(std::ranges::any_of(selected, same) ? 1 : 0));
  }
  return Value::list(std::move(bits));
}

bool is_finite_number(const Value& value) { return !value.is_null() && std::isfinite(number_argument(value)); }

void add_utility_functions(FunctionTable& t) {
  t.scalar(
      "gds.util.asNode(nodeId :: INTEGER | FLOAT) :: NODE", "Scalar",
      [](QueryContext& query, Arguments args) { return node_with_id(query, args[0]); },
      "The node with this id, or null.", kReadsGraph);
  t.scalar("gds.util.asNodes(nodeIds :: LIST<NUMBER>) :: LIST<NODE>", "List", nodes_with_id,
           "The nodes with these ids, as far as they exist.", kReadsGraph);
  t.scalar(
      "gds.util.nodeProperty(graphName :: STRING, nodeId :: NODE | INTEGER | FLOAT, propertyKey :: STRING, nodeLabel = "
      "* :: "
      "STRING) :: ANY",
      "Scalar", projected_property, "A node's property in a projection.", kAnyEffects);
  t.scalar(
      "gds.util.NaN() :: FLOAT", "Numeric",
      [](QueryContext&, Arguments) { return Value::floating(std::numeric_limits<double>::quiet_NaN()); }, "NaN.");
  t.scalar(
      "gds.util.infinity() :: FLOAT", "Numeric",
      [](QueryContext&, Arguments) { return Value::floating(std::numeric_limits<double>::infinity()); }, "Infinity.");
  t.scalar(
      "gds.util.isFinite(value :: INTEGER | FLOAT) :: BOOLEAN", "Numeric",
      [](QueryContext&, Arguments args) { return Value::boolean(is_finite_number(args[0])); },
      "Whether a number is neither infinite, NaN nor null.", kPure, true);
  t.scalar(
      "gds.util.isInfinite(value :: INTEGER | FLOAT) :: BOOLEAN", "Numeric",
      [](QueryContext&, Arguments args) { return Value::boolean(!is_finite_number(args[0])); },
      "Whether a number is infinite, NaN or null.", kPure, true);
}

void add_projection_functions(FunctionTable& t) {
  t.scalar(
      "gds.graph.exists(graphName :: STRING) :: BOOLEAN", "Predicate",
      [](QueryContext& query, Arguments args) {
        return Value::boolean(exists_anywhere(query, std::string(string_argument(args[0]))));
      },
      "Whether the user has this projection, on any member.");
  t.aggregation(
      "gds.graph.project(graphName :: STRING, sourceNode :: ANY, targetNode = null :: ANY, dataConfig = null :: ANY, "
      "configuration = null :: ANY) :: MAP",
      []() -> std::unique_ptr<Aggregator> { return std::make_unique<ProjectAggregator>(); },
      "Makes a projection with a relationship for each row. Nodes may be integers.");
}

void add_other_functions(FunctionTable& t) {
  t.scalar(
      "gds.version() :: STRING", "Scalar", [](QueryContext&, Arguments) { return Value::string(kVersion); },
      "The version of Graph Data Science whose interface the gds procedures have.");
  t.scalar(
      "gds.isLicensed() :: BOOLEAN", "Scalar", [](QueryContext&, Arguments) { return Value::boolean(false); },
      "False, so that clients do not ask for the features of GDS's licensed edition.");
  t.scalar("gds.alpha.ml.oneHotEncoding(availableValues :: LIST<ANY>, selectedValues :: LIST<ANY>) :: LIST<ANY>",
           "List", one_hot_encoding, "For each available value, 1 if it is selected, else 0.", kPure, true);
  add_utility_functions(t);
  add_set_function<Metric::kJaccard>(t, "jaccard",
                                     "The size of the intersection of two lists over that of their union.");
  add_set_function<Metric::kOverlap>(t, "overlap",
                                     "The size of the intersection of two lists over that of the shorter.");
  add_vector_function<formula_kernel<cosine_of>>(t, "cosine", "The cosine of the angle between two vectors.");
  add_vector_function<correlation_kernel>(t, "pearson", "The correlation of two vectors.");
  add_vector_function<formula_kernel<closeness_of>>(t, "euclidean", "1 / (1 + the distance between two vectors).");
  add_vector_function<formula_kernel<distance_of>>(t, "euclideanDistance", "The distance between two vectors.");
}

}  // namespace

const FunctionTable& function_table() {
  static const FunctionTable* const table = [] {
    auto* t = new FunctionTable();
    t->family(add_projection_functions, kAnyEffects);
    t->family(add_link_prediction_functions, kReadsGraph);
    t->family(add_other_functions, kPure);
    return t;
  }();
  return *table;
}

}  // namespace graft::cypher::gds
