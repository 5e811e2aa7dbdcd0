#include "graph/read/equal_seek.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "base/work_meter.h"

namespace graft::graph {
namespace {

class BothFormsCursor final : public NodeCursor {
 public:
  BothFormsCursor(const GraphView& view, IndexId index, const std::vector<Value>& values, EmptyForms empty) {
    std::vector<List> keys{values};
    for (size_t at = 0; at < values.size(); ++at) {
      const Value other = other_stored_form(values[at]);
      if (empty == EmptyForms::kDifferent && compare_equal(other, Value::list({})) == 1) continue;
      for (size_t i = 0, known = keys.size(); i < known && !other.is_null(); ++i) {
        WorkMeter::steps(values.size());
        List key = keys[i];
        key[at] = other;
        // Only prefixes that occur are followed, or a composite key would have exponentially many forms.
        if (uint64_t id = kNoId; view.index_seek(index, std::span(key).first(at + 1))->next({&id, 1}) > 0)
          keys.push_back(std::move(key));
      }
    }
    for (const List& key : keys) cursors_.push_back(view.index_seek(index, key));
  }

  size_t next(std::span<NodeId> out) override {
    for (; !cursors_.empty(); cursors_.pop_back())
      if (const size_t count = cursors_.back()->next(out); count > 0) return count;
    return 0;
  }

 private:
  std::vector<std::unique_ptr<NodeCursor>> cursors_;
};

}  // namespace

Value other_stored_form(const Value& value) {
  if (value.type() == ValueType::kBytes) {
    WorkMeter::room_for(value.as_bytes().size() * sizeof(Value));
    List numbers;
    numbers.reserve(value.as_bytes().size());
    for (const char byte : value.as_bytes()) numbers.push_back(Value::integer(static_cast<signed char>(byte)));
    return Value::list(std::move(numbers));
  }
  if (value.type() != ValueType::kList) return {};
  std::string bytes;
  for (const Value& item : value.items()) {
    if (!item.is_number()) return {};
    const double number = item.as_number();
    if (number != std::floor(number) || number < INT8_MIN || number > INT8_MAX) return {};
    bytes.push_back(static_cast<char>(static_cast<int>(number)));
  }
  return Value::bytes(bytes);
}

std::unique_ptr<NodeCursor> seek_equal(const GraphView& view, IndexId index, const std::vector<Value>& values,
                                       EmptyForms empty) {
  if (std::ranges::all_of(values, [](const Value& value) { return other_stored_form(value).is_null(); }))
    return view.index_seek(index, values);
  return std::make_unique<BothFormsCursor>(view, index, values, empty);
}

}  // namespace graft::graph
