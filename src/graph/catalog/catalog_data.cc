#include "graph/catalog/catalog_data.h"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <deque>

#include <absl/container/flat_hash_map.h>

#include "base/check.h"
#include "base/mutex.h"
#include "graph/catalog/decoded_cache.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/catalog/stored_statement.h"
#include "graph/pages/layout.h"

namespace graft::graph {

std::optional<uint32_t> TokenTable::find(std::string_view name) const {
  auto at = ids_.find(name);
  if (at == ids_.end()) return std::nullopt;
  return at->second;
}

const std::string& TokenTable::name(uint32_t id) const {
  // A statement may hold a number across db.dropDB, and a damaged catalog reads as empty until the read is ended.
  static const std::string kDropped;
  return has(id) ? names_[id] : kDropped;
}

bool TokenTable::add(uint32_t id, std::string_view name) {
  if (has(id) || ids_.contains(name)) return false;
  if (names_.size() <= id) {
    names_.resize(size_t{id} + 1);
    present_.resize(size_t{id} + 1);
  }
  names_[id] = name;
  present_[id] = true;
  ids_.emplace(name, id);
  return true;
}

void TokenTable::remove(uint32_t id) {
  GRAFT_CHECK(has(id));
  ids_.erase(names_[id]);
  present_[id] = false;
  names_[id].clear();
  while (!names_.empty() && !present_.back()) {
    names_.pop_back();
    present_.pop_back();
  }
}

std::vector<std::string> TokenTable::sorted() const {
  std::vector<std::string> out;
  out.reserve(ids_.size());
  for (const auto& [name, id] : ids_) out.push_back(name);
  return out;
}

CatalogData::CatalogData(const CatalogData& o)
    : Catalog(o),
      labels_(o.labels_),
      types_(o.types_),
      keys_(o.keys_),
      indexes_(o.indexes_),
      constraints_(o.constraints_),
      schemas_(o.schemas_),
      stored_(o.stored_),
      revision_(o.revision_) {}

CatalogData::~CatalogData() { delete lookup_.load(); }

uint64_t CatalogData::next_revision() {
  static std::atomic<uint64_t> last{0};
  return last.fetch_add(1, std::memory_order_relaxed) + 1;
}

uint64_t CatalogData::version() const {
  MutexLock lock(hash_mutex_);
  if (!hashed_) compute_hashes();
  return version_;
}

const SchemaLookup& CatalogData::make_lookup() const {
  auto made = std::make_unique<SchemaLookup>(*this);
  SchemaLookup* other = nullptr;  // another thread's
  return lookup_.compare_exchange_strong(other, made.get()) ? *made.release() : *other;
}

template <class T>
void CatalogData::add_to(Definitions<T>* all, T definition) {
  const auto [added, is_new] = all->insert(std::move(definition));
  GRAFT_CHECK(is_new);
  if (SchemaLookup* const lookup = lookup_.load()) lookup->update(*added, SchemaLookup::kAdded);
}

template <class T>
std::shared_ptr<const void> CatalogData::remove_from(Definitions<T>* all, const T& definition) {
  const auto found = all->find(definition);
  GRAFT_CHECK(found != all->end());
  if (SchemaLookup* const lookup = lookup_.load()) lookup->update(*found, SchemaLookup::kRemoved);
  return std::make_shared<typename Definitions<T>::node_type>(all->extract(found));
}

static auto key_of_statement(const StoredStatementPtr& statement) { return std::tie(statement->kind, statement->name); }

void CatalogData::add(CatalogEntry entry) {
  touch();
  if (auto* index = std::get_if<IndexDefinition>(&entry)) return add_to(&indexes_, std::move(*index));
  if (auto* rule = std::get_if<ConstraintDefinition>(&entry)) return add_to(&constraints_, std::move(*rule));
  if (auto* schema = std::get_if<LabelSchema>(&entry)) return add_to(&schemas_, std::move(*schema));
  const auto& statement = std::get<StoredStatementPtr>(entry);
  stored_.insert(std::ranges::lower_bound(stored_, key_of_statement(statement), {}, key_of_statement), statement);
}

std::shared_ptr<const void> CatalogData::remove(const CatalogEntry& entry) {
  touch();
  if (const auto* index = std::get_if<IndexDefinition>(&entry)) return remove_from(&indexes_, *index);
  if (const auto* rule = std::get_if<ConstraintDefinition>(&entry)) return remove_from(&constraints_, *rule);
  if (const auto* schema = std::get_if<LabelSchema>(&entry)) return remove_from(&schemas_, *schema);
  const auto key = key_of_statement(std::get<StoredStatementPtr>(entry));
  const auto found = std::ranges::lower_bound(stored_, key, {}, key_of_statement);
  GRAFT_CHECK(found != stored_.end() && key_of_statement(*found) == key);
  StoredStatementPtr removed = *found;
  stored_.erase(found);
  return removed;
}

const LabelSchema* CatalogData::schema(EntityKind entity, uint32_t label_or_type) const {
  return schemas_.empty() ? nullptr : lookup().schema(entity, label_or_type);
}

const IndexDefinition* CatalogData::index(IndexId id) const {
  const auto found = indexes_.find(id);
  return found != indexes_.end() ? &*found : nullptr;
}

const IndexDefinition* CatalogData::index(std::string_view name) const { return lookup().index(name); }

const ConstraintDefinition* CatalogData::constraint(std::string_view name) const {
  const auto found = constraints_.find(name);
  return found != constraints_.end() ? &*found : nullptr;
}

std::vector<const IndexDefinition*> CatalogData::indexes_of_kind(IndexKind kind) const {
  const SchemaLookup::Indexes found = lookup().indexes_of_kind(kind);
  return {found.begin(), found.end()};
}

std::vector<const IndexDefinition*> CatalogData::indexes_on(EntityKind entity,
                                                            const std::vector<uint32_t>& labels_or_types) const {
  std::vector<const IndexDefinition*> found;
  for (const uint32_t token : labels_or_types)
    for (const IndexDefinition* index : lookup().indexes_on(entity, token)) found.push_back(index);
  std::ranges::sort(found, {}, &IndexDefinition::id);
  found.erase(std::unique(found.begin(), found.end()), found.end());
  return found;
}

bool CatalogData::empty() const {
  return labels_.by_name().empty() && types_.by_name().empty() && keys_.by_name().empty() && indexes_.empty() &&
         constraints_.empty() && schemas_.empty() && stored_.empty();
}

// No plan depends on a job, and an application may submit jobs all the time.
void CatalogData::compute_hashes() const {
  hash_ = empty() ? Sum128{} : hash128(encode());
  const bool has_jobs = std::ranges::count(stored_, StoredStatement::Kind::kJob, &StoredStatement::kind) != 0;
  version_ = has_jobs ? hash128(encode(false)).low : hash_.low;
  hashed_ = true;
}

Sum128 CatalogData::hash() const {
  MutexLock lock(hash_mutex_);
  if (!hashed_) compute_hashes();
  return hash_;
}

std::optional<LabelSetId> LabelSets::find(const std::vector<LabelId>& labels) const {
  if (labels.empty()) return 0;
  auto at = ids_.find(labels);
  if (at == ids_.end()) return std::nullopt;
  return at->second;
}

LabelSetId LabelSets::add(const std::vector<LabelId>& labels) {
  LabelSetId id = static_cast<LabelSetId>(sets_.size());
  sets_.push_back(labels);
  ids_.emplace(labels, id);
  return id;
}

std::string LabelSets::encode() const {
  std::string out;
  auto u32 = [&](uint32_t v) { out.append(reinterpret_cast<const char*>(&v), 4); };
  for (size_t i = 1; i < sets_.size(); ++i) {
    u32(static_cast<uint32_t>(sets_[i].size()));
    for (LabelId label : sets_[i]) u32(label);
  }
  return out;
}

std::shared_ptr<LabelSets> LabelSets::decode(std::string_view bytes) {
  auto sets = std::make_shared<LabelSets>();
  auto u32 = [&] {
    uint32_t v;
    std::memcpy(&v, bytes.data(), 4);
    bytes.remove_prefix(4);
    return v;
  };
  while (bytes.size() >= 4) {
    uint32_t n = u32();
    if (bytes.size() / 4 < n) return nullptr;
    std::vector<LabelId> labels(n);
    for (LabelId& label : labels) label = u32();
    sets->add(labels);
  }
  return sets;
}

namespace {

size_t decoded_items(const LabelSets& sets) { return sets.size(); }
size_t decoded_items(const CatalogData& catalog) {
  constexpr size_t kItemsOfDefinition = 4;  // with its entries in the SchemaLookup
  return size_t{catalog.label_tokens().end()} + catalog.type_tokens().end() + catalog.key_tokens().end() +
         kItemsOfDefinition * (catalog.indexes().size() + catalog.constraints().size() + catalog.schemas().size());
}

// The most recently decoded objects by hash. Equal bytes mean equal objects, so sharing never changes a result.
template <class T>
class DecodedCache {
 public:
  std::shared_ptr<const T> find(const Sum128& hash) {
    MutexLock lock(mutex_);
    const auto found = objects_.find({hash.low, hash.high});
    return found == objects_.end() ? nullptr : found->second;
  }
  // bytes: of the encoded object.
  void add(const Sum128& hash, std::shared_ptr<const T> object, size_t bytes) {
    bytes = 2 * bytes + decoded_items(*object) * kBytesPerItem;  // each name or set is held twice, with a node of a map
    MutexLock lock(mutex_);
    if (!objects_.emplace(Key(hash.low, hash.high), std::move(object)).second) return;
    bytes_ += order_.emplace_back(Key(hash.low, hash.high), bytes + kBytesPerEntry).second;
    for (; order_.size() > kAlwaysKept && bytes_ > kMaxBytes; order_.pop_front()) {
      objects_.erase(order_.front().first);
      bytes_ -= order_.front().second;
    }
  }
  void clear() {
    MutexLock lock(mutex_);
    objects_.clear();
    order_.clear();
    bytes_ = 0;
  }

 private:
  using Key = std::pair<uint64_t, uint64_t>;
  // Room for the small catalogs of some ten thousand databases, or for a few large ones.
  static constexpr size_t kAlwaysKept = 4, kMaxBytes = 32 << 20, kBytesPerEntry = 64, kBytesPerItem = 128;
  Mutex mutex_;
  absl::flat_hash_map<Key, std::shared_ptr<const T>> objects_ ABSL_GUARDED_BY(mutex_);
  std::deque<std::pair<Key, size_t>> order_ ABSL_GUARDED_BY(mutex_);  // oldest first, with their bytes
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

DecodedCache<CatalogData>& catalogs() {
  static auto* cache = new DecodedCache<CatalogData>;
  return *cache;
}
DecodedCache<LabelSets>& label_sets() {
  static auto* cache = new DecodedCache<LabelSets>;
  return *cache;
}

}  // namespace

void forget_decoded_catalogs() {
  catalogs().clear();
  label_sets().clear();
}

std::shared_ptr<const CatalogData> load_catalog(const storage::PageReader& reader, const Sum128& hash) {
  static const auto empty = std::make_shared<const CatalogData>();
  if (hash == Sum128{}) return empty;
  if (auto found = catalogs().find(hash)) return found;
  if (reader.page(kMetaTable, kCatalogPage).data() == nullptr) return empty;  // damaged, and reported by the store
  auto decoded = CatalogData::decode(reader.page(kMetaTable, kCatalogPage));
  GRAFT_CHECK(decoded.ok());  // pages are checksummed: an undecodable catalog was written wrong
  std::shared_ptr<const CatalogData> catalog = std::move(decoded).value();
  catalogs().add(hash, catalog, reader.page(kMetaTable, kCatalogPage).size());
  return catalog;
}

std::shared_ptr<const LabelSets> load_label_sets(const storage::PageReader& reader, const Sum128& hash) {
  static const auto empty = std::make_shared<const LabelSets>();
  if (hash == Sum128{}) return empty;
  if (auto found = label_sets().find(hash)) return found;
  if (reader.page(kMetaTable, kLabelSetsPage).data() == nullptr) return empty;
  std::shared_ptr<const LabelSets> sets = LabelSets::decode(reader.page(kMetaTable, kLabelSetsPage));
  GRAFT_CHECK(sets != nullptr);
  label_sets().add(hash, sets, reader.page(kMetaTable, kLabelSetsPage).size());
  return sets;
}

void remember_catalog(std::shared_ptr<const CatalogData> catalog, size_t bytes) {
  Sum128 hash = catalog->hash();
  catalogs().add(hash, std::move(catalog), bytes);
}

void remember_label_sets(const Sum128& hash, std::shared_ptr<const LabelSets> sets, size_t bytes) {
  label_sets().add(hash, std::move(sets), bytes);
}

}  // namespace graft::graph
