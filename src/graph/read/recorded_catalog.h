#pragma once

// The catalog as an explicit transaction sees it: look-ups are recorded in its read set. Existing names never go away,
// so only missing names are recorded; the catalog's version is not.

#include <memory>

#include "graph/catalog/catalog_data.h"
#include "graph/read/open_graph.h"
#include "graph/read/read_set.h"

namespace graft::graph {

class RecordedCatalog final : public Catalog {
 public:
  RecordedCatalog(const OpenGraph& graph, std::shared_ptr<ReadSet> read_set)
      : graph_(graph), read_set_(std::move(read_set)) {}

  uint64_t version() const override { return now().version(); }
  std::optional<LabelId> label(std::string_view name) const override {
    return found(NameKind::kLabel, name, now().label(name));
  }
  std::optional<TypeId> type(std::string_view name) const override {
    return found(NameKind::kType, name, now().type(name));
  }
  std::optional<PropertyKeyId> property_key(std::string_view name) const override {
    return found(NameKind::kPropertyKey, name, now().property_key(name));
  }
  const std::string& label_name(LabelId id) const override { return now().label_name(id); }
  const std::string& type_name(TypeId id) const override { return now().type_name(id); }
  const std::string& property_key_name(PropertyKeyId id) const override { return now().property_key_name(id); }
  std::vector<std::string> labels() const override { return all_names().labels(); }
  std::vector<std::string> types() const override { return all_names().types(); }
  std::vector<std::string> property_keys() const override { return all_names().property_keys(); }
  const Definitions<IndexDefinition>& indexes() const override { return all_indexes().indexes(); }
  const IndexDefinition* index(std::string_view name) const override { return all_indexes().index(name); }
  std::vector<const IndexDefinition*> indexes_of_kind(IndexKind kind) const override {
    return all_indexes().indexes_of_kind(kind);
  }
  std::vector<const IndexDefinition*> indexes_on(EntityKind entity,
                                                 const std::vector<uint32_t>& labels_or_types) const override {
    return all_indexes().indexes_on(entity, labels_or_types);
  }
  const Definitions<ConstraintDefinition>& constraints() const override {
    read_set_->read_rules();
    return now().constraints();
  }
  const LabelSchema* schema(EntityKind entity, uint32_t label_or_type) const override {
    read_set_->read_rules();
    return now().schema(entity, label_or_type);
  }

 private:
  const CatalogData& now() const { return *graph_.catalog; }
  const CatalogData& all_names() const {
    read_set_->read_names();
    return now();
  }
  const CatalogData& all_indexes() const {
    read_set_->read_indexes();
    return now();
  }
  std::optional<uint32_t> found(NameKind kind, std::string_view name, std::optional<uint32_t> id) const {
    if (!id) read_set_->read_missing_name(kind, name);
    return id;
  }

  const OpenGraph& graph_;
  const std::shared_ptr<ReadSet> read_set_;
};

}  // namespace graft::graph
