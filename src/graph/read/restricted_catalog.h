#pragma once

// The catalog as a restricted view shows it. Lists leave out labels, types and property keys of which the user can see
// nothing, and the constraints, schemas and indexes that concern nothing else.

#include <optional>
#include <string>
#include <vector>

#include "graph/catalog/catalog.h"

namespace graft::graph {

class RestrictedReads;

class RestrictedCatalog final : public Catalog {
 public:
  // strict: look-ups by name do not find hidden names either. Plans need that, so that neither they nor their
  // notifications tell of such names; writes must find every name.
  RestrictedCatalog(const RestrictedReads& reads, bool strict) : reads_(reads), strict_(strict) {}

  uint64_t version() const override { return all().version(); }
  std::optional<LabelId> label(std::string_view name) const override;
  std::optional<TypeId> type(std::string_view name) const override;
  std::optional<PropertyKeyId> property_key(std::string_view name) const override;
  const std::string& label_name(LabelId id) const override { return all().label_name(id); }
  const std::string& type_name(TypeId id) const override { return all().type_name(id); }
  const std::string& property_key_name(PropertyKeyId id) const override { return all().property_key_name(id); }
  std::vector<std::string> labels() const override;
  std::vector<std::string> types() const override;
  std::vector<std::string> property_keys() const override;
  // Valid until the catalog changes, as always.
  const Definitions<IndexDefinition>& indexes() const override;
  const Definitions<ConstraintDefinition>& constraints() const override;
  const LabelSchema* schema(EntityKind entity, uint32_t label_or_type) const override;
  const IndexDefinition* index(std::string_view name) const override;
  std::vector<const IndexDefinition*> indexes_of_kind(IndexKind kind) const override;
  std::vector<const IndexDefinition*> indexes_on(EntityKind entity,
                                                 const std::vector<uint32_t>& labels_or_types) const override;

 private:
  const Catalog& all() const;  // a transaction may replace it
  template <class T>
  struct Kept {
    uint64_t revision = 0;  // of the catalog from which it was made
    Definitions<T> list;
  };
  bool shows_label(LabelId label) const;
  bool shows_type(TypeId type) const;
  bool shows_key(PropertyKeyId key) const;
  bool shows(EntityKind entity, uint32_t label_or_type) const;
  bool shows(const IndexDefinition& index) const;
  bool shows(const ConstraintDefinition& constraint) const;
  std::vector<const IndexDefinition*> shown(std::vector<const IndexDefinition*> indexes) const;
  template <class T>
  const Definitions<T>& shown(const Definitions<T>& all, Kept<T>* kept) const;

  const RestrictedReads& reads_;
  const bool strict_;
  mutable Kept<IndexDefinition> indexes_;
  mutable Kept<ConstraintDefinition> constraints_;
};

}  // namespace graft::graph
