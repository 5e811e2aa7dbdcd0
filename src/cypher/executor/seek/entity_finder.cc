#include "cypher/executor/seek/entity_finder.h"

#include <algorithm>
#include "cypher/expression/data_error.h"
#include "graph/read/equal_seek.h"
#include "graph/read/unrecorded_counts.h"
#include "graph/value/nested_value.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

// Following a candidate, or adding an entity to a table, costs about as much as reading this many entities in sequence.
constexpr uint64_t kRandomAccessCost = 4;
// A table reads its whole label or type, and so conflicts with writers that an expansion would never have met.
constexpr uint64_t kLeastExpandedForTable = 1'000;

}  // namespace

EntityFinder::EntityFinder(QueryContext& context, SubqueryFactory* subqueries, graph::EntityKind entity,
                           const EntityKey& key, uint64_t few)
    : context_(context), entity_(entity), key_(key), few_(few) {
  for (const std::string& name : key.names)
    static_names_.emplace_back(entity == graph::EntityKind::kNode ? LateToken::kLabel : LateToken::kType, name);
  for (const LabelExpr* name : key.dynamic_names)
    dynamic_names_.push_back(compile(subqueries, context, *name->dynamic));
  for (const auto& [name, value] : key.properties) {
    key_tokens_.emplace_back(LateToken::kPropertyKey, name);
    value_expressions_.push_back(compile(subqueries, context, *value));
  }
  if (key.seek != nullptr) seek_ = std::make_unique<IndexReader>(context, subqueries, *key.seek);
}

std::unique_ptr<EntityFinder> EntityFinder::make(QueryContext& context, SubqueryFactory* subqueries,
                                                 const KeyLookup* lookup, graph::EntityKind entity) {
  if (lookup == nullptr) return nullptr;
  const std::optional<EntityKey>& key = entity == graph::EntityKind::kNode ? lookup->node : lookup->relationship;
  return key ? std::make_unique<EntityFinder>(context, subqueries, entity, *key, lookup->few) : nullptr;
}

const std::vector<uint64_t>* EntityFinder::find(const Frame& frame, uint64_t otherwise_read) {
  found_.clear();
  rarest_ = graph::kNoToken;
  tabled_ = least_id_ = 0;
  const Key key = evaluate(frame);
  if (key != Key::kKnown) return key == Key::kMatchesNothing ? &found_ : nullptr;
  for (const uint32_t name : names_) {
    if (rarest_ == graph::kNoToken || count_of(name) < count_of(rarest_)) rarest_ = name;
  }
  if (keys_.empty() && seek_ == nullptr) return nullptr;
  const uint64_t most = otherwise_read / kRandomAccessCost + 2;
  const graph::IndexDefinition* index = best_index();
  const bool found = (index != nullptr && find_in_index(*index, most)) ||
                     (seek_ != nullptr && seek_->seeks() <= most && find_by_seek(most)) ||
                     (index == nullptr && !keys_.empty() && find_in_table(otherwise_read, most));
  if (!found) return nullptr;
  if (names_.size() > 1) std::erase_if(found_, [&](uint64_t id) { return !has_all_names(id); });
  return &found_;
}

EntityFinder::Key EntityFinder::evaluate(const Frame& frame) {
  keys_.clear();
  values_.clear();
  try {
    if (const Key names = evaluate_names(frame); names != Key::kKnown) return names;
    for (const EvaluatorPtr& value : value_expressions_) values_.push_back(value->eval(frame));
    if (seek_ != nullptr) seek_->open(frame);
  } catch (const QueryError& error) {
    if (!is_data_error(error.code)) throw;
    return Key::kUnknown;  // the filter reports the error, if an entity gets that far
  }
  for (LateToken& token : key_tokens_) keys_.push_back(token.find(context_));
  const bool possible =
      std::ranges::count(keys_, graph::kNoToken) == 0 && std::ranges::none_of(values_, &Value::is_null);
  return possible ? Key::kKnown : Key::kMatchesNothing;
}

EntityFinder::Key EntityFinder::evaluate_names(const Frame& frame) {
  names_.clear();
  for (LateToken& name : static_names_) names_.push_back(name.find(context_));
  const graph::Catalog& catalog = context_.view().catalog();
  for (size_t i = 0; i < dynamic_names_.size(); ++i) {
    const Value value = dynamic_names_[i]->eval(frame);
    const std::span<const Value> names = value.type() == ValueType::kList ? value.items() : std::span(&value, 1);
    if (key_.dynamic_names[i]->kind == LabelExprKind::kDynamicAny && names.size() != 1) continue;
    for (const Value& name : names) {
      if (name.type() != ValueType::kString) return Key::kUnknown;
      const auto id =
          entity_ == graph::EntityKind::kNode ? catalog.label(name.as_string()) : catalog.type(name.as_string());
      names_.push_back(id.value_or(graph::kNoToken));
    }
  }
  return std::ranges::count(names_, graph::kNoToken) == 0 ? Key::kKnown : Key::kMatchesNothing;
}

// Includes entities hidden from the user, because only unrestricted counts are available without a scan.
uint64_t EntityFinder::count_of(uint32_t name) const {
  return graph::UnrecordedCounts(context_.view()).entities(entity_, name);
}

// Among the indexes whose key values are all known, prefers a unique index, then the index with the most keys.
const graph::IndexDefinition* EntityFinder::best_index() const {
  // An index does not find [1.0, 2.0] by [1, 2.0], nor a list by a byte array.
  const auto has_value = [&](graph::PropertyKeyId key) {
    const auto at = static_cast<size_t>(std::ranges::find(keys_, key) - keys_.begin());
    return at < keys_.size() && is_plain(values_[at]);
  };
  const graph::IndexDefinition* best = nullptr;
  for (const graph::IndexDefinition* index : context_.view().planning_catalog().indexes_on(entity_, names_)) {
    if (index->kind != graph::IndexKind::kRange || index->state != graph::IndexState::kOnline ||
        !std::ranges::all_of(index->keys, has_value))
      continue;
    if (best == nullptr || std::pair(index->unique, index->keys.size()) > std::pair(best->unique, best->keys.size()))
      best = index;
  }
  return best;
}

bool EntityFinder::find_in_index(const graph::IndexDefinition& index, uint64_t most) {
  std::vector<Value> values;
  values.reserve(index.keys.size());
  for (const graph::PropertyKeyId key : index.keys)
    values.push_back(values_[static_cast<size_t>(std::ranges::find(keys_, key) - keys_.begin())]);
  context_.note_index_read(index.id);
  const std::unique_ptr<graph::NodeCursor> cursor = graph::seek_equal(context_.view(), index.id, values);
  while (found_.size() <= most) {
    context_.tick();
    const size_t before = found_.size();
    found_.resize(before + std::clamp<size_t>(before, 4, kBatchRows));
    found_.resize(before + cursor->next(std::span(found_).subspan(before)));
    if (found_.size() == before) return true;
  }
  // The entries of one value are in the order of their ids, but those of a second form follow them.
  const auto has_one_form = [](const Value& value) { return graph::other_stored_form(value).is_null(); };
  if (std::ranges::all_of(values, has_one_form)) least_id_ = found_[0];
  return false;
}

bool EntityFinder::find_by_seek(uint64_t most) {
  found_.clear();
  std::vector<uint64_t> ids;
  for (uint64_t read = 0; read <= most; context_.tick()) {
    const size_t entries = seek_->read(std::clamp<size_t>(read, 4, kBatchRows), &ids);
    if (entries == 0) return true;
    read += entries;
    found_.insert(found_.end(), ids.begin(), ids.end());
  }
  found_.clear();
  return false;
}

bool EntityFinder::find_in_table(uint64_t otherwise_read, uint64_t most) {
  const uint64_t entities = count_of(rarest_);
  if (entities <= few_) return false;
  Table& table = tables_[rarest_];
  if (table.built != nullptr && !table.built->catch_up()) table = Table();
  if (table.built == nullptr) {
    table.read_without += otherwise_read == kWholeScan ? entities : otherwise_read;
    // A scan that compares a property costs nearly as much as the table, so the second scan builds the table.
    const uint64_t table_cost =
        otherwise_read == kWholeScan ? entities : std::max(kLeastExpandedForTable, kRandomAccessCost * entities);
    const bool pays = few_ == 0 || table.read_without > table_cost;
    if (!pays || !KeyTable::has_room(context_, entities)) return false;
    table.built = std::make_unique<KeyTable>(context_, entity_, rarest_, keys_);
    tabled_ = entities;
  }
  return table.built->find(values_, most, &found_);
}

bool EntityFinder::has_all_names(uint64_t id) const {
  const graph::GraphView& view = context_.view();
  return std::ranges::all_of(names_, [&](uint32_t name) {
    return entity_ == graph::EntityKind::kNode ? view.has_label(id, name) : view.relationship(id).type == name;
  });
}

}  // namespace graft::cypher
