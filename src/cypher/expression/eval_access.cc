// subject.key, subject[index], subject[from..to], subject:Label, and the type test of relationships.

#include <algorithm>
#include <array>
#include <optional>
#include <tuple>

#include "cypher/expression/evaluators.h"
#include "cypher/expression/inner_reader.h"
#include "cypher/expression/shared_list.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/operators.h"
#include "cypher/functions/repeated_search.h"
#include "cypher/functions/temporal.h"
#include "graph/read/number_reader.h"
#include "graph/value/date_time_word.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

class Property final : public Evaluator {
 public:
  Property(EvaluatorPtr subject, std::string key)
      : subject_(std::move(subject)), key_(LateToken::kPropertyKey, std::move(key)) {
    auto* const outer = dynamic_cast<Property*>(subject_.get());
    if (outer == nullptr) return;
    first_ = outer->first_ != nullptr ? outer->first_ : outer;
    inner_path_ = outer->inner_path_;
    inner_path_.push_back(key_.name());
  }

  Value eval(const Frame& frame) override {
    if (first_ == nullptr) return read(frame, subject_->eval(frame));
    Value value = first_->subject_->eval(frame);
    const bool is_node = value.type() == ValueType::kNode;
    const graph::PropertyKeyId key =
        is_node || value.type() == ValueType::kRelationship ? first_key(frame) : graph::kNoToken;
    if (key != graph::kNoToken && value.word() <= graph::kMaxEntityId) {
      const graph::EntityKind entity = is_node ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
      if (is_node) require_node(frame.context, value.as_node());
      else require_relationship(frame.context, value.as_relationship());
      return InnerReader(frame.context, entity, key, inner_path_).read(value.word());
    }
    return read_from_first(frame, value);
  }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    const Slot slot = subject_->plain_slot();
    if (slot != kNoSlot && frame.batch->column(slot).has_ids() && !frame.context.has_deleted()) {
      const Column& subjects = frame.batch->column(slot);
      const graph::PropertyKeyId key = key_.find(frame.context);
      if (key == graph::kNoToken) return out->set_values().resize(rows.size());
      const graph::EntityKind entity = entity_kind(subjects);
      const std::span<const uint64_t> ids = subjects.ids_at(rows, &ids_);
      if (read_words(frame.context, entity, ids, key, out)) return;
      read_boxed(frame, entity, ids, key, &out->set_values());
    } else {
      if (read_inner_rows(frame, rows, out)) return;
      subject_->eval_rows(frame, rows, out);
      if (read_date_components(out)) return;
      for (Value& value : out->box()) {
        frame.context.tick();
        value = read(frame, value);
      }
    }
    out->unbox();
  }

  bool eval_presence(const Frame& frame, std::span<const uint32_t> rows, uint64_t* present) override {
    const Slot slot = subject_->plain_slot();
    if (slot == kNoSlot || !frame.batch->column(slot).has_ids() || frame.context.has_deleted()) return false;
    const Column& subjects = frame.batch->column(slot);
    return graph::PropertyReader(frame.context.view(), entity_kind(subjects), key_.find(frame.context), false)
        .read_presence(subjects.ids_at(rows, &ids_), present);
  }

  bool eval_numbers(const Frame& frame, std::span<const uint32_t> rows, std::vector<graph::NumberArray>* out) override {
    const Slot slot = subject_->plain_slot();
    if (slot == kNoSlot || !frame.batch->column(slot).has_ids() || frame.context.has_deleted()) return false;
    const Column& subjects = frame.batch->column(slot);
    return graph::read_numbers(frame.context.view(), entity_kind(subjects), key_.find(frame.context),
                               subjects.ids_at(rows, &ids_), out);
  }

  bool eval_contains(const Frame& frame, std::span<const uint32_t> rows, const Value* constant, const Column& items,
                     Column* out) override {
    Property& first = first_ != nullptr ? *first_ : *this;
    const Slot slot = first.subject_->plain_slot();
    if (slot == kNoSlot || !frame.batch->column(slot).has_ids() || frame.context.has_deleted()) return false;
    const graph::PropertyKeyId key = first.key_.find(frame.context);
    const Column& subjects = frame.batch->column(slot);
    return key != graph::kNoToken && InnerReader(frame.context, entity_kind(subjects), key, inner_path_)
                                         .contains(subjects.ids_at(rows, &ids_), constant, items, out);
  }

 private:
  static graph::EntityKind entity_kind(const Column& ids) {
    return ids.form() == Column::Form::kNodes ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
  }

  Value read(const Frame& frame, const Value& subject) {
    if (graph::is_foreign(subject)) return property_of(frame.context, subject, key_.name());
    if (subject.type() == ValueType::kNode)
      return node_property(frame.context, subject.as_node(), key_.find(frame.context));
    if (subject.type() == ValueType::kRelationship) {
      return relationship_property(frame.context, subject.as_relationship(), key_.find(frame.context));
    }
    if (subject.type() == ValueType::kMap) return entry(subject.as_map());
    return property_of(frame.context, subject, key_.name());
  }

  // kNoToken: the pages do not have the answer.
  graph::PropertyKeyId first_key(const Frame& frame) const {
    return frame.context.has_deleted() ? graph::kNoToken : first_->key_.find(frame.context);
  }

  Value read_from_first(const Frame& frame, const Value& first_subject) {
    if (first_ == nullptr) return read(frame, first_subject);
    return read(frame, static_cast<Property&>(*subject_).read_from_first(frame, first_subject));
  }

  bool read_inner_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) {
    const Slot slot = first_ != nullptr ? first_->subject_->plain_slot() : kNoSlot;
    if (slot == kNoSlot || !frame.batch->column(slot).has_ids()) return false;
    const graph::PropertyKeyId key = first_key(frame);
    const Column& subjects = frame.batch->column(slot);
    return key != graph::kNoToken && InnerReader(frame.context, entity_kind(subjects), key, inner_path_)
                                         .read(subjects.ids_at(rows, &ids_), frame.batch, out);
  }

  bool read_date_components(Column* dates) const {
    const bool has_times = dates->form() == Column::Form::kDateTimes || dates->form() == Column::Form::kLocalDateTimes;
    if (!has_times && dates->form() != Column::Form::kDates) return false;
    const DateComponent component = date_component(key_.name());
    if (component == nullptr) return false;
    for (uint64_t& word : std::span(dates->words(), dates->size()))
      word = static_cast<uint64_t>(
          component(has_times ? graph::DateTimeWord{word}.local_days() : static_cast<int64_t>(word)));
    dates->reinterpret(Column::Form::kIntegers);
    return true;
  }

  // Successive maps mostly have the key at the same position.
  Value entry(const graph::Map& map) {
    if (place_ >= map.size() || map[place_].first != key_.name()) {
      place_ = static_cast<size_t>(
          std::find_if(map.begin(), map.end(), [&](const auto& e) { return e.first == key_.name(); }) - map.begin());
    }
    return place_ < map.size() ? map[place_].second : Value();
  }

  // False: the values need boxes.
  bool read_words(QueryContext& context, graph::EntityKind entity, std::span<const uint64_t> ids,
                  graph::PropertyKeyId key, Column* out) {
    const auto source = std::tuple(context.ground_changes(), entity, key);
    if (!reader_ || reader_source_ != source) reader_.emplace(context.view(), entity, key, context.reads_one_version());
    reader_source_ = source;
    uint64_t* const words = out->set_words(Column::Form::kIntegers, ids.size());
    const ValueType type = reader_->read(ids, words, &out->nulls(), &out->texts());
    out->reinterpret(Column::form_of(type));
    return type != ValueType::kNull;
  }

  void read_boxed(const Frame& frame, graph::EntityKind entity, std::span<const uint64_t> ids, graph::PropertyKeyId key,
                  std::vector<Value>* all) {
    QueryContext& context = frame.context;
    all->resize(ids.size());
    Value* const out = all->data();
    // Rows of the same entity follow one another: it is read once for all of them
    firsts_.assign(ids.begin(), ids.end());
    firsts_.erase(std::unique(firsts_.begin(), firsts_.end()), firsts_.end());
    const bool repeat = 2 * firsts_.size() <= ids.size();
    const std::span<const uint64_t> read = repeat ? std::span<const uint64_t>(firsts_) : ids;
    const std::span<Value> values(out, read.size());
    if (repeat && read.size() == 1 && read[0] != graph::kNoId) {  // its rows may go on for many batches
      values[0] = context.property_cache().read(entity, read[0], key);
      context.note_long(values[0]);
    } else {
      context.view().property_batch(entity, read, key, values,
                                    [&](const Value& value) { context.note_long_in_column(value, frame.batch); });
    }
    if (!repeat) return;
    for (size_t i = ids.size(), first = firsts_.size() - 1;
         i-- > 0;) {  // backwards, since values only move to the right
      if (ids[i] != firsts_[first]) --first;
      if (i != first) out[i] = out[first];
    }
  }

  EvaluatorPtr subject_;
  LateToken key_;
  // In a chain such as n.a.b.c: the evaluator of n.a, and the further keys. Null if the subject is no property.
  Property* first_ = nullptr;
  std::vector<std::string> inner_path_;
  size_t place_ = 0;
  std::optional<graph::PropertyReader> reader_;
  std::tuple<uint64_t, graph::EntityKind, graph::PropertyKeyId> reader_source_;
  std::vector<uint64_t> ids_, firsts_;
};

// acc.key, if nothing in the same step of a reduce() reads it again.
class EntryTake final : public Evaluator {
 public:
  EntryTake(Slot slot, std::string key) : slot_(static_cast<size_t>(slot)), key_(std::move(key)) {}
  Value eval(const Frame& frame) override {
    Value& subject = frame.locals[slot_];
    return subject.type() == ValueType::kMap ? subject.take(key_) : property_of(frame.context, subject, key_);
  }

 private:
  size_t slot_;
  std::string key_;
};

class Index final : public Evaluator {
 public:
  Index(EvaluatorPtr subject, EvaluatorPtr index) : subject_(std::move(subject)), index_(std::move(index)) {}
  Value eval(const Frame& frame) override {
    const Value subject = subject_->eval(frame), index = index_->eval(frame);
    if (subject.type() == ValueType::kMap && index.type() == ValueType::kString)
      return entries_.find(subject, index.as_string());
    if (subject.type() == ValueType::kBytes && index.type() == ValueType::kInteger)
      return byte_at(subject.as_bytes(), index.as_integer());
    return element_of(frame.context, bytes_as_list(frame.context, subject), index);
  }

 private:
  static Value byte_at(std::string_view bytes, int64_t i) {
    const auto size = static_cast<int64_t>(bytes.size());
    if (i < 0) i += size;
    return i < 0 || i >= size ? Value() : Value::integer(static_cast<signed char>(bytes[static_cast<size_t>(i)]));
  }

  EvaluatorPtr subject_, index_;
  MapSearch entries_;
};

class Slice final : public Evaluator {
 public:
  explicit Slice(std::vector<EvaluatorPtr> children) : children_(std::move(children)) {}

  Value eval(const Frame& frame) override {
    Value list = bytes_as_list(frame.context, children_[0]->eval(frame));
    Value from = children_[1] == nullptr ? Value::integer(0) : children_[1]->eval(frame);
    bool open = children_.size() < 3 || children_[2] == nullptr;
    Value to = open ? Value::integer(INT64_MAX) : children_[2]->eval(frame);
    if (list.is_null() || from.is_null() || to.is_null()) return {};
    if (list.type() != ValueType::kList) throw_type("List", list);
    if (from.type() != ValueType::kInteger) throw_type("Integer", from);
    if (to.type() != ValueType::kInteger) throw_type("Integer", to);
    const size_t size = list.list_size();
    const size_t begin = bound(from.as_integer(), size), end = open ? size : bound(to.as_integer(), size);
    return list.slice(begin, std::max(begin, end));
  }

 private:
  static size_t bound(int64_t i, __int128 size) {
    return static_cast<size_t>(std::clamp<__int128>(i < 0 ? i + size : i, 0, size));
  }
  std::vector<EvaluatorPtr> children_;
};

class HasLabels final : public Evaluator {
 public:
  HasLabels(Compiler& compiler, const Expr& e)
      : subject_(compiler.compile(*e.children[0])), test_(compiler, *e.labels) {
    if (const Expr* names = e.labels->dynamic; names != nullptr && names->kind == ExprKind::kVariable)
      names_ = compiler.compile(*names);
  }
  Value eval(const Frame& frame) override { return from_truth(test_.holds(frame, subject_->eval(frame))); }

  // Neighbouring rows mostly have the same set of labels, which is tested once.
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    const Slot slot = subject_->plain_slot();
    const bool nodes = slot != kNoSlot && frame.batch->column(slot).form() == Column::Form::kNodes;
    const bool is_one_test = !test_.is_dynamic() || (names_ != nullptr && shared_list(*names_, frame, rows) != nullptr);
    if (!nodes || !is_one_test || frame.context.has_deleted()) return Evaluator::eval_rows(frame, rows, out);
    const std::span<const graph::NodeId> ids = frame.batch->column(slot).ids_at(rows, &ids_);
    sets_.resize(ids.size());
    frame.context.view().label_set_batch(ids, sets_.data());
    uint64_t* const words = out->set_words(Column::Form::kBooleans, rows.size());
    std::array<const std::vector<graph::LabelId>*, 2> tested = {};  // the last sets that failed and passed
    for (uint32_t i = 0; i < rows.size(); ++i) {
      if (ids[i] == graph::kNoId) {
        out->set(i, Value());
      } else if (sets_[i] != nullptr && (sets_[i] == tested[0] || sets_[i] == tested[1])) {
        words[i] = sets_[i] == tested[1] ? 1 : 0;
      } else {
        words[i] = test_.holds({frame.context, frame.batch, rows[i], frame.locals}, Value::node(ids[i])) == 1 ? 1 : 0;
        tested[words[i]] = sets_[i];
      }
    }
  }

 private:
  EvaluatorPtr subject_;
  LabelTest test_;
  EvaluatorPtr names_;  // null unless the labels are those in a variable
  std::vector<graph::NodeId> ids_;
  std::vector<const std::vector<graph::LabelId>*> sets_;
};

}  // namespace

EvaluatorPtr make_access(Compiler& compiler, const Expr& e) {
  switch (e.kind) {
    case ExprKind::kProperty:
      if (compiler.takes(e)) return std::make_unique<EntryTake>(e.children[0]->slot, e.name);
      return std::make_unique<Property>(compiler.compile(*e.children[0]), e.name);
    case ExprKind::kIndex: {
      EvaluatorPtr subject = compiler.compile(*e.children[0]), index = compiler.compile(*e.children[1]);
      const Value* constant = index->constant();
      if (constant != nullptr && constant->type() == ValueType::kInteger &&
          subject->select_item(constant->as_integer()))
        return subject;
      return std::make_unique<Index>(std::move(subject), std::move(index));
    }
    case ExprKind::kSlice: return std::make_unique<Slice>(compiler.compile_all(e.children));
    default: return std::make_unique<HasLabels>(compiler, e);
  }
}

}  // namespace graft::cypher
