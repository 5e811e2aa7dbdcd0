// Graft trains no models. Clients still look into the catalogs of models and pipelines, and find them empty.

#include <fmt/format.h>

#include "gds/operation.h"

namespace graft::cypher::gds {
namespace {

constexpr std::string_view kNoLearning =
    "Graft has no machine-learning pipelines or trained models: stream embeddings (gds.fastRP, gds.node2vec) and train "
    "outside the database";

void add_empty_catalog(Operations* all, const std::string& kind, std::string_view title, std::string_view described) {
  const std::string stem = "gds." + kind, name = kind + "Name", why = "Graft has no " + kind + "s.";
  add_operation(all, stem + ".list", {{name, "STRING?", Value()}}, columns(described), "No rows: " + why, Place::kHere,
                [](const Call&) { return rows_from({}); });
  add_operation(
      all, stem + ".exists", {{name, "STRING", {}}},
      {{name, "STRING"}, {kind + "Type", "STRING"}, {"exists", "BOOLEAN"}}, "False: " + why, Place::kHere,
      [](const Call& call) { return rows_from({{call.arguments[0], Value::string("n/a"), Value::boolean(false)}}); });
  add_operation(
      all, stem + ".drop", {{name, "STRING", {}}, {"failIfMissing", "BOOLEAN", Value::boolean(true)}},
      columns(described), "Finds nothing: " + why, Place::kHere, [title](const Call& call) {
        if (!call.arguments[1].as_boolean()) return rows_from({});
        refuse(fmt::format("{} with name `{}` does not exist. {}.", title, call.arguments[0].as_string(), kNoLearning));
      });
}

}  // namespace

void add_learning_operations(Operations* all) {
  add_empty_catalog(
      all, "model", "Model",
      "modelName :: STRING, modelType :: STRING, modelInfo :: MAP, creationTime :: ZONED DATETIME, "
      "trainConfig :: MAP, graphSchema :: MAP, loaded :: BOOLEAN, stored :: BOOLEAN, published :: BOOLEAN");
  add_empty_catalog(
      all, "pipeline", "Pipeline",
      "pipelineInfo :: MAP, pipelineName :: STRING, pipelineType :: STRING, creationTime :: ZONED DATETIME");
}

// GDS's client replaces the error for an unknown procedure by its own. So the calls with which training begins are
// known, though not listed.
void add_training_refusals(ProcedureRegistry& registry) {
  for (const char* name : {"gds.beta.pipeline.linkPrediction.create", "gds.beta.pipeline.nodeClassification.create",
                           "gds.alpha.pipeline.nodeRegression.create", "gds.beta.graphSage.train"}) {
    registry.add_alias(name, {.name = name,
                              .inputs = {{"name", "STRING", {}}, config_input()},
                              .outputs = columns("name :: STRING, modelInfo :: MAP"),
                              .call = [](const ProcedureCall&) -> std::unique_ptr<ProcedureRows> {
                                throw_error(ErrorCode::kProcedureNotFound, fmt::format("{}.", kNoLearning));
                              }});
  }
}

std::string explain_learning(const UnknownName& unknown, const ProcedureRegistry&) {
  if (unknown.called_as != CalledAs::kProcedure || !unknown.name.starts_with("gds.")) return {};
  for (const std::string_view part : {".pipeline.", ".model.", ".graphSage.", ".ml."}) {
    if (unknown.name.find(part) != std::string_view::npos) return fmt::format(". {}.", kNoLearning);
  }
  return {};
}

}  // namespace graft::cypher::gds
