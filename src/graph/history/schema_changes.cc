#include "graph/history/schema_changes.h"

#include "graph/catalog/catalog_codec.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/proven_rules.h"
#include "graph/read/stored_format.h"
#include "graph/search/search_options.h"

namespace graft::graph {
namespace {

bool has_object(const CatalogData& catalog, const IndexDefinition& index) {
  // By name, since a full-text index that is rebuilt gets another number.
  const IndexDefinition* other = catalog.index(index.name);
  return other != nullptr && other->kind == index.kind && other->entity == index.entity &&
         other->labels_or_types == index.labels_or_types && other->keys == index.keys && other->unique == index.unique;
}

bool has_object(const CatalogData& catalog, const ConstraintDefinition& constraint) {
  const ConstraintDefinition* other = catalog.constraint(constraint.name);
  // Members of format 10 derive the same record, and they compare the texts of types.
  return other != nullptr && same_rule(*other, constraint) && other->property_type == constraint.property_type;
}

bool has_object(const CatalogData& catalog, const LabelSchema& schema) {
  const LabelSchema* other = catalog.schema(schema.entity, schema.label_or_type);
  return other != nullptr && other->fields == schema.fields && other->primary == schema.primary &&
         other->end_labels == schema.end_labels;
}

bool has_object_with_options(const CatalogData& catalog, const IndexDefinition& index) {
  // Compare decoded options, because a full-text index's encoded options also contain its analysis version.
  return has_object(catalog, index) && identical(options_of(*catalog.index(index.name)), options_of(index));
}

// Writes those of `objects` that `other` lacks, and returns their number.
template <class T>
size_t write_missing_objects(const Definitions<T>& objects, const CatalogData& other,
                             bool (*has)(const CatalogData&, const T&), void (*encode)(const T&, ByteWriter*),
                             ByteWriter* out) {
  std::vector<const T*> missing;
  for (const T& object : objects)
    if (!has(other, object)) missing.push_back(&object);
  out->varint(missing.size());
  for (const T* object : missing) encode(*object, out);
  return missing.size();
}

size_t write_missing_objects(const CatalogData& catalog, const CatalogData& other, bool by_options, ByteWriter* out) {
  size_t count = by_options
                     ? write_missing_objects(catalog.indexes(), other, has_object_with_options, encode_index, out)
                     : write_missing_objects(catalog.indexes(), other, has_object, encode_index, out);
  count += write_missing_objects(catalog.constraints(), other, has_object, encode_constraint, out);
  return count + write_missing_objects(catalog.schemas(), other, has_object, encode_schema, out);
}

// Returns nullopt if the catalog has no build.
std::optional<CatalogData> without_unproven_rules(const CatalogData& catalog) {
  if (schema_tasks(catalog).empty()) return std::nullopt;
  std::optional<CatalogData> proven(catalog);
  const SchemaObjects unproven = unproven_rules(catalog);
  for (const IndexDefinition& index : unproven.indexes) proven->remove(index);
  for (const ConstraintDefinition& constraint : unproven.constraints) proven->remove(constraint);
  for (const LabelSchema& schema : unproven.schemas) proven->remove(schema);
  return proven;
}

void read_schema_objects(ByteReader* in, SchemaObjects* out) {
  for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) out->indexes.push_back(decode_index(in));
  for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) out->constraints.push_back(decode_constraint(in));
  for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) out->schemas.push_back(decode_schema(in));
}

}  // namespace

SchemaObjects unproven_rules(const CatalogData& catalog) {
  const auto unproven = [&]<class T>(const Definitions<T>& all) {
    std::vector<T> found;
    for (const T& object : all)
      if (!is_proven(catalog, object)) found.push_back(object);
    return found;
  };
  return {unproven(catalog.indexes()), unproven(catalog.constraints()), unproven(catalog.schemas())};
}

std::string encode_schema_changes(const CatalogData& before, const CatalogData& after, uint8_t format) {
  const bool by_options = format >= kFormatWithIndexOptionsInHistory,
             by_proof = format >= kFormatWithProvenRulesInHistory;
  const std::optional<CatalogData> proven_before = by_proof ? without_unproven_rules(before) : std::nullopt;
  const std::optional<CatalogData> proven_after = by_proof ? without_unproven_rules(after) : std::nullopt;
  const CatalogData& from = proven_before ? *proven_before : before;
  const CatalogData& to = proven_after ? *proven_after : after;
  std::string bytes;
  ByteWriter out(&bytes);
  const size_t added = write_missing_objects(to, from, by_options, &out);
  const size_t removed = write_missing_objects(from, to, by_options, &out);
  return added + removed == 0 ? std::string() : bytes;
}

std::optional<SchemaChanges> decode_schema_changes(std::string_view bytes) {
  SchemaChanges changes;
  if (bytes.empty()) return changes;
  ByteReader in(bytes);
  read_schema_objects(&in, &changes.added);
  read_schema_objects(&in, &changes.removed);
  if (!in.ok()) return std::nullopt;
  return changes;
}

}  // namespace graft::graph
