#include "graph/catalog/catalog.h"

#include "base/check.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/catalog/shape_rules.h"

namespace graft::graph {
namespace {

const CatalogData& whole_catalog(const Catalog& catalog) {
  const auto* data = dynamic_cast<const CatalogData*>(&catalog);
  GRAFT_CHECK(data != nullptr);
  return *data;
}

}  // namespace

std::vector<std::string> labels_of(const IndexDefinition& index, const Catalog& catalog) {
  std::vector<std::string> names;
  const bool nodes = index.entity == EntityKind::kNode;
  for (const uint32_t token : index.labels_or_types) {
    const std::string& name = nodes ? catalog.label_name(token) : catalog.type_name(token);
    if (nodes ? catalog.label(name) : catalog.type(name)) names.push_back(name);
  }
  return names;
}

std::vector<const IndexDefinition*> indexes_on(const Catalog& catalog, EntityKind entity,
                                               const std::vector<std::string>& labels_or_types) {
  std::vector<uint32_t> tokens;
  for (const std::string& name : labels_or_types)
    if (const auto token = entity == EntityKind::kNode ? catalog.label(name) : catalog.type(name))
      tokens.push_back(*token);
  return catalog.indexes_on(entity, tokens);
}

std::vector<SchemaTask> schema_tasks(const Catalog& catalog) { return whole_catalog(catalog).lookup().tasks(); }

TaskState task_state(const Catalog& catalog, const SchemaTask& task, std::string* failure) {
  const auto& data = whole_catalog(catalog);
  failure->clear();
  if (task.kind == SchemaTask::Kind::kBuildIndex) {
    const IndexDefinition* index = data.index(task.index);
    if (index == nullptr) return task.may_be_dropped ? TaskState::kDone : TaskState::kFailed;
    *failure = index->failure;
    if (index->state == IndexState::kFailed) return TaskState::kFailed;
    return index->state == IndexState::kOnline ? TaskState::kDone : TaskState::kUnderWay;
  }
  if (task.kind == SchemaTask::Kind::kCheckConstraint) {
    const ConstraintDefinition* constraint = data.constraint(task.constraint);
    for (const ConstraintDefinition& c : data.constraints())
      if (!c.proof.id.empty() && c.proof.id == task.constraint) constraint = &c;
    if (constraint == nullptr) return TaskState::kFailed;
    return constraint->validating ? TaskState::kUnderWay : TaskState::kDone;
  }
  const LabelSchema* schema = data.schema(task.entity, task.label_or_type);
  if (schema == nullptr) return TaskState::kFailed;
  return schema->validating ? TaskState::kUnderWay : TaskState::kDone;
}

}  // namespace graft::graph
