#include "graph/catalog/catalog.h"

#include "base/check.h"
#include "graph/catalog/catalog_data.h"

namespace graft::graph {
namespace {

const CatalogData& whole_catalog(const Catalog& catalog) {
  const auto* data = dynamic_cast<const CatalogData*>(&catalog);
  GRAFT_CHECK(data != nullptr);
  return *data;
}

}  // namespace

std::vector<SchemaTask> schema_tasks(const Catalog& catalog) {
  std::vector<SchemaTask> tasks;
  for (const IndexDefinition& index : catalog.indexes()) {
    if (index.state != IndexState::kPopulating) continue;
    SchemaTask task{SchemaTask::Kind::kBuildIndex, index.id};
    for (const ConstraintDefinition& c : catalog.constraints())
      if (c.backing_index == index.id) task.constraint = c.name;
    tasks.push_back(std::move(task));
  }
  for (const ConstraintDefinition& c : catalog.constraints())
    if (c.validating) tasks.push_back({SchemaTask::Kind::kCheckConstraint, kNoToken, c.name});
  for (const LabelSchema& s : whole_catalog(catalog).schemas())
    if (s.validating) tasks.push_back({SchemaTask::Kind::kCheckSchema, kNoToken, {}, s.entity, s.label_or_type});
  return tasks;
}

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
    if (constraint == nullptr) return TaskState::kFailed;
    return constraint->validating ? TaskState::kUnderWay : TaskState::kDone;
  }
  const LabelSchema* schema = data.schema(task.entity, task.label_or_type);
  if (schema == nullptr) return TaskState::kFailed;
  return schema->validating ? TaskState::kUnderWay : TaskState::kDone;
}

}  // namespace graft::graph
