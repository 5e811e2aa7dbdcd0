// subject.key, subject[index], subject[from..to], subject:Label, and the type test of relationships.

#include <algorithm>

#include "cypher/expression/evaluators.h"
#include "cypher/expression/repeated_search.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/operators.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

class Property final : public Evaluator {
 public:
  Property(EvaluatorPtr subject, std::string key)
      : subject_(std::move(subject)), key_(LateToken::kPropertyKey, std::move(key)) {}

  Value eval(const Frame& frame) override { return read(frame, subject_->eval(frame)); }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Value* out) override {
    Slot slot = subject_->plain_slot();
    if (slot != kNoSlot && !frame.context.has_deleted()) {
      Column::Form form = frame.batch->column(slot).form();
      if (form == Column::Form::kNodes || form == Column::Form::kRelationships) {
        return read_ids(frame, frame.batch->column(slot), rows, out);
      }
    }
    subject_->eval_rows(frame, rows, out);
    for (size_t i = 0; i < rows.size(); ++i) {
      frame.context.tick();
      out[i] = read(frame, out[i]);
    }
  }

 private:
  Value read(const Frame& frame, const Value& subject) {
    if (subject.type() == ValueType::kNode)
      return node_property(frame.context, subject.as_node(), key_.find(frame.context));
    if (subject.type() == ValueType::kRelationship) {
      return relationship_property(frame.context, subject.as_relationship(), key_.find(frame.context));
    }
    if (subject.type() == ValueType::kMap) return entry(subject.as_map());
    return property_of(frame.context, subject, key_.name());
  }

  // Successive maps mostly have the key at the same position.
  Value entry(const graph::Map& map) {
    if (place_ >= map.size() || map[place_].first != key_.name()) {
      place_ = static_cast<size_t>(
          std::find_if(map.begin(), map.end(), [&](const auto& e) { return e.first == key_.name(); }) - map.begin());
    }
    return place_ < map.size() ? map[place_].second : Value();
  }

  // Reads whole columns at once: the view then looks up each page only once.
  void read_ids(const Frame& frame, const Column& column, std::span<const uint32_t> rows, Value* out) {
    graph::PropertyKeyId key = key_.find(frame.context);
    if (key == graph::kNoToken) {
      std::fill(out, out + rows.size(), Value());
      return;
    }
    bool nodes = column.form() == Column::Form::kNodes;
    std::span<const uint64_t> ids;
    if (rows.size() == frame.batch->size && rows.size() == column.ids().size()) {
      ids = column.ids();  // no gaps: the column as it is
    } else {
      ids_.resize(rows.size());
      for (size_t i = 0; i < rows.size(); ++i) ids_[i] = nodes ? column.node(rows[i]) : column.relationship(rows[i]);
      ids = ids_;
    }
    // Rows of the same entity follow one another: it is read once for all of them
    firsts_.assign(ids.begin(), ids.end());
    firsts_.erase(std::unique(firsts_.begin(), firsts_.end()), firsts_.end());
    const bool repeat = 2 * firsts_.size() <= ids.size();
    const std::span<const uint64_t> read = repeat ? std::span<const uint64_t>(firsts_) : ids;
    const std::span<Value> values(out, read.size());
    if (repeat && read.size() == 1 && read[0] != graph::kNoId) {  // its rows may go on for many batches
      const graph::EntityKind entity = nodes ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
      values[0] = frame.context.property_cache().read(entity, read[0], key);
    } else if (nodes) {
      frame.context.view().node_property_batch(read, key, values);
    } else {
      frame.context.view().relationship_property_batch(read, key, values);
    }
    for (const Value& v : values) frame.context.note_long(v);
    if (!repeat) return;
    for (size_t i = ids.size(), first = firsts_.size() - 1;
         i-- > 0;) {  // backwards, since values only move to the right
      if (ids[i] != firsts_[first]) --first;
      if (i != first) out[i] = out[first];
    }
  }

  EvaluatorPtr subject_;
  LateToken key_;
  size_t place_ = 0;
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
  Index(Compiler& compiler, const Expr& e)
      : subject_(compiler.compile(*e.children[0])), index_(compiler.compile(*e.children[1])) {}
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
      : subject_(compiler.compile(*e.children[0])), test_(compiler, *e.labels) {}
  Value eval(const Frame& frame) override { return from_truth(test_.holds(frame, subject_->eval(frame))); }

 private:
  EvaluatorPtr subject_;
  LabelTest test_;
};

}  // namespace

EvaluatorPtr make_access(Compiler& compiler, const Expr& e) {
  switch (e.kind) {
    case ExprKind::kProperty:
      if (compiler.takes(e)) return std::make_unique<EntryTake>(e.children[0]->slot, e.name);
      return std::make_unique<Property>(compiler.compile(*e.children[0]), e.name);
    case ExprKind::kIndex: return std::make_unique<Index>(compiler, e);
    case ExprKind::kSlice: return std::make_unique<Slice>(compiler.compile_all(e.children));
    default: return std::make_unique<HasLabels>(compiler, e);
  }
}

}  // namespace graft::cypher
