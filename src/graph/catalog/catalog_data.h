#pragma once

// The one implementation of Catalog, its encoding, and the numbering of label sets.

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "base/checksum.h"
#include "base/mutex.h"
#include "base/result.h"
#include "graph/catalog/catalog.h"
#include "storage/store.h"

namespace graft::graph {

class SchemaLookup;
struct StoredStatement;

// Names of one kind with their numbers. Numbers may have gaps (they are assigned outside the versions).
class TokenTable {
 public:
  std::optional<uint32_t> find(std::string_view name) const;
  bool has(uint32_t id) const { return id < names_.size() && present_[id]; }
  const std::string& name(uint32_t id) const;    // empty for an unknown id
  bool add(uint32_t id, std::string_view name);  // false: name or number is taken
  void remove(uint32_t id);
  std::vector<std::string> sorted() const;
  uint32_t end() const { return static_cast<uint32_t>(names_.size()); }
  const std::map<std::string, uint32_t, std::less<>>& by_name() const { return ids_; }

 private:
  std::map<std::string, uint32_t, std::less<>> ids_;
  std::vector<std::string> names_;
  std::vector<bool> present_;
};

using CatalogEntry =
    std::variant<IndexDefinition, ConstraintDefinition, LabelSchema, std::shared_ptr<const StoredStatement>>;

// Changed only by a sole owner: see GraphWriter::edit_catalog.
class CatalogData final : public Catalog {
 public:
  CatalogData() = default;
  CatalogData(const CatalogData& o);
  CatalogData& operator=(const CatalogData&) = delete;
  ~CatalogData() override;

  uint64_t version() const override;
  // Differs after every change, also within a transaction. Unlike version() it costs nothing, and means nothing outside
  // this process.
  uint64_t revision() const { return revision_; }
  std::optional<LabelId> label(std::string_view name) const override { return labels_.find(name); }
  std::optional<TypeId> type(std::string_view name) const override { return types_.find(name); }
  std::optional<PropertyKeyId> property_key(std::string_view name) const override { return keys_.find(name); }
  const std::string& label_name(LabelId id) const override { return labels_.name(id); }
  const std::string& type_name(TypeId id) const override { return types_.name(id); }
  const std::string& property_key_name(PropertyKeyId id) const override { return keys_.name(id); }
  std::vector<std::string> labels() const override { return labels_.sorted(); }
  std::vector<std::string> types() const override { return types_.sorted(); }
  std::vector<std::string> property_keys() const override { return keys_.sorted(); }
  const Definitions<IndexDefinition>& indexes() const override { return indexes_; }
  const Definitions<ConstraintDefinition>& constraints() const override { return constraints_; }
  const LabelSchema* schema(EntityKind entity, uint32_t label_or_type) const override;
  const IndexDefinition* index(std::string_view name) const override;
  std::vector<const IndexDefinition*> indexes_of_kind(IndexKind kind) const override;
  std::vector<const IndexDefinition*> indexes_on(EntityKind entity,
                                                 const std::vector<uint32_t>& labels_or_types) const override;

  const TokenTable& label_tokens() const { return labels_; }
  const TokenTable& type_tokens() const { return types_; }
  const TokenTable& key_tokens() const { return keys_; }
  const Definitions<LabelSchema>& schemas() const { return schemas_; }
  using StoredStatements = std::vector<std::shared_ptr<const StoredStatement>>;
  const StoredStatements& stored_statements() const { return stored_; }  // sorted by kind and name
  const IndexDefinition* index(IndexId id) const;
  const ConstraintDefinition* constraint(std::string_view name) const;
  // Its lists are valid until the next add() or remove(). Any thread.
  const SchemaLookup& lookup() const {
    const SchemaLookup* made = lookup_.load(std::memory_order_acquire);
    return made != nullptr ? *made : make_lookup();
  }

  TokenTable& edit_labels() {
    touch();
    return labels_;
  }
  TokenTable& edit_types() {
    touch();
    return types_;
  }
  TokenTable& edit_keys() {
    touch();
    return keys_;
  }
  // The catalog must have no entry with the same key.
  void add(CatalogEntry entry);
  // Removes the entry that has the same key. References to that entry stay valid as long as the result lives.
  std::shared_ptr<const void> remove(const CatalogEntry& entry);

  bool empty() const;
  std::string encode() const { return encode(true); }
  Sum128 hash() const;  // zero when empty; computed once
  static Result<std::shared_ptr<CatalogData>> decode(std::string_view bytes);

 private:
  static uint64_t next_revision();
  void touch() ABSL_NO_THREAD_SAFETY_ANALYSIS {  // a catalog is edited only before it is shared
    hashed_ = false;
    revision_ = next_revision();
  }
  template <class T>
  void add_to(Definitions<T>* all, T definition);
  template <class T>
  std::shared_ptr<const void> remove_from(Definitions<T>* all, const T& definition);
  std::string encode(bool with_jobs) const;
  void compute_hashes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(hash_mutex_);
  const SchemaLookup& make_lookup() const;

  TokenTable labels_, types_, keys_;
  Definitions<IndexDefinition> indexes_;
  Definitions<ConstraintDefinition> constraints_;
  Definitions<LabelSchema> schemas_;
  StoredStatements stored_;
  mutable std::atomic<SchemaLookup*> lookup_{nullptr};  // owned; made at the first use, and then kept up to date
  uint64_t revision_ = next_revision();
  mutable Mutex hash_mutex_;
  mutable bool hashed_ ABSL_GUARDED_BY(hash_mutex_) = false;
  mutable Sum128 hash_ ABSL_GUARDED_BY(hash_mutex_);
  mutable uint64_t version_ ABSL_GUARDED_BY(hash_mutex_) = 0;
};

// Distinct sets of labels, numbered per store in order of appearance. Set 0 is the empty set.
class LabelSets {
 public:
  LabelSets() : sets_(1) {}
  // An unknown number (a damaged page) is the empty set.
  const std::vector<LabelId>& set(LabelSetId id) const { return sets_[id < sets_.size() ? id : 0]; }
  size_t size() const { return sets_.size(); }
  std::optional<LabelSetId> find(const std::vector<LabelId>& labels) const;
  LabelSetId add(const std::vector<LabelId>& labels);
  std::string encode() const;
  static std::shared_ptr<LabelSets> decode(std::string_view bytes);  // null: malformed

 private:
  std::vector<std::vector<LabelId>> sets_;
  std::map<std::vector<LabelId>, LabelSetId> ids_;
};

// Decoded catalogs and label sets, by the hash of their bytes: shared by all versions, stores and threads of the
// process.
std::shared_ptr<const CatalogData> load_catalog(const storage::PageReader& reader, const Sum128& hash);
std::shared_ptr<const LabelSets> load_label_sets(const storage::PageReader& reader, const Sum128& hash);
void remember_catalog(std::shared_ptr<const CatalogData> catalog, size_t encoded_bytes);
void remember_label_sets(const Sum128& hash, std::shared_ptr<const LabelSets> sets, size_t encoded_bytes);

}  // namespace graft::graph
