#include "graph/read/restricted_catalog.h"

#include <algorithm>

#include "graph/catalog/shape_rules.h"
#include "graph/read/hidden_values.h"
#include "graph/read/pair_unique.h"
#include "graph/read/relabelling.h"
#include "graph/read/restricted_reads.h"

namespace graft::graph {

const Catalog& RestrictedCatalog::all() const {
  return strict_ ? reads_.everything().planning_catalog() : reads_.everything().catalog();
}

// A node shows all its labels, so a label without a grant is known if it occurs together with one.
bool RestrictedCatalog::shows_label(LabelId label) const {
  const TokenPrivilege& traverse = reads_.filter().traverse(EntityKind::kNode);
  if (traverse.denies(label)) return false;
  if (traverse.grants(label)) return true;
  const LabelSets& sets = reads_.everything().label_sets();
  for (LabelSetId id = 1; id < sets.size(); ++id) {
    const std::vector<LabelId>& set = sets.set(id);
    if (std::binary_search(set.begin(), set.end(), label) && traverse.covers(set)) return true;
  }
  // The label becomes known when a node gets it beside a granted label, or gets a granted label beside it.
  if (!strict_) {
    reads_.everything().record_label_read(label);
    for (const LabelId granted : traverse.granted()) reads_.everything().record_label_read(relabelling_of(granted));
  }
  return false;
}

bool RestrictedCatalog::shows_type(TypeId type) const {
  return reads_.filter().traverse(EntityKind::kRelationship).covers(type);
}

bool RestrictedCatalog::shows_key(PropertyKeyId key) const {
  const AccessFilter& filter = reads_.filter();
  return !filter.read(EntityKind::kNode, key).covers_none() ||
         !filter.read(EntityKind::kRelationship, key).covers_none();
}

bool RestrictedCatalog::shows(EntityKind entity, uint32_t token) const {
  return entity == EntityKind::kNode ? shows_label(token) : shows_type(token);
}

// Whether the user can find anything with it. A full-text index needs one of its labels and keys only, and
// a vector index none of its filter keys.
bool RestrictedCatalog::shows(const IndexDefinition& index) const {
  const auto shown_key = [&](PropertyKeyId key) { return shows_key(key); };
  const auto& tokens = index.labels_or_types;  // none: a look-up index
  const auto needed_end = index.kind == IndexKind::kVector ? index.keys.begin() + 1 : index.keys.end();
  return (tokens.empty() ||
          std::any_of(tokens.begin(), tokens.end(), [&](uint32_t token) { return shows(index.entity, token); })) &&
         (index.kind == IndexKind::kFulltext ? std::any_of(index.keys.begin(), index.keys.end(), shown_key)
                                             : std::all_of(index.keys.begin(), needed_end, shown_key));
}

bool RestrictedCatalog::shows(const ConstraintDefinition& constraint) const {
  const EntityKind of_tokens = requires_label(constraint.kind) ? EntityKind::kNode : EntityKind::kRelationship;
  return shows(constraint.entity, constraint.label_or_type) &&
         std::ranges::all_of(constraint.shape.tokens, [&](uint32_t token) { return shows(of_tokens, token); }) &&
         std::all_of(constraint.keys.begin(), constraint.keys.end(), [&](PropertyKeyId key) { return shows_key(key); });
}

std::optional<LabelId> RestrictedCatalog::label(std::string_view name) const {
  auto found = all().label(name);
  return found && strict_ && !shows_label(*found) ? std::nullopt : found;
}

std::optional<TypeId> RestrictedCatalog::type(std::string_view name) const {
  auto found = all().type(name);
  return found && strict_ && !shows_type(*found) ? std::nullopt : found;
}

std::optional<PropertyKeyId> RestrictedCatalog::property_key(std::string_view name) const {
  auto found = all().property_key(name);
  return found && strict_ && !shows_key(*found) ? std::nullopt : found;
}

std::vector<std::string> RestrictedCatalog::labels() const {
  std::vector<std::string> names = all().labels();
  std::erase_if(names, [&](const std::string& name) { return !shows_label(*all().label(name)); });
  return names;
}

std::vector<std::string> RestrictedCatalog::types() const {
  std::vector<std::string> names = all().types();
  std::erase_if(names, [&](const std::string& name) { return !shows_type(*all().type(name)); });
  return names;
}

std::vector<std::string> RestrictedCatalog::property_keys() const {
  std::vector<std::string> names = all().property_keys();
  std::erase_if(names, [&](const std::string& name) { return !shows_key(*all().property_key(name)); });
  return names;
}

template <class T>
const Definitions<T>& RestrictedCatalog::shown(const Definitions<T>& all, Kept<T>* kept) const {
  const uint64_t now = reads_.everything().catalog_data().revision();
  if (kept->revision == now) return kept->list;
  kept->revision = now;
  kept->list.clear();
  for (T item : all) {
    if (!shows(item)) continue;
    if constexpr (std::is_same_v<T, IndexDefinition>) {
      if (item.state == IndexState::kFailed && is_pair_unique(item)) item.failure = kHiddenReason;
    }
    kept->list.insert(kept->list.end(), std::move(item));
  }
  return kept->list;
}

const Definitions<IndexDefinition>& RestrictedCatalog::indexes() const { return shown(all().indexes(), &indexes_); }
const Definitions<ConstraintDefinition>& RestrictedCatalog::constraints() const {
  return shown(all().constraints(), &constraints_);
}

const IndexDefinition* RestrictedCatalog::index(std::string_view name) const {
  const IndexDefinition* found = all().index(name);
  return found != nullptr && shows(*found) ? found : nullptr;
}

std::vector<const IndexDefinition*> RestrictedCatalog::shown(std::vector<const IndexDefinition*> indexes) const {
  std::erase_if(indexes, [&](const IndexDefinition* index) { return !shows(*index); });
  return indexes;
}

std::vector<const IndexDefinition*> RestrictedCatalog::indexes_of_kind(IndexKind kind) const {
  return shown(all().indexes_of_kind(kind));
}

std::vector<const IndexDefinition*> RestrictedCatalog::indexes_on(EntityKind entity,
                                                                  const std::vector<uint32_t>& labels_or_types) const {
  return shown(all().indexes_on(entity, labels_or_types));
}

const LabelSchema* RestrictedCatalog::schema(EntityKind entity, uint32_t token) const {
  const LabelSchema* found = all().schema(entity, token);
  return found != nullptr && shows(entity, token) ? found : nullptr;
}

}  // namespace graft::graph
