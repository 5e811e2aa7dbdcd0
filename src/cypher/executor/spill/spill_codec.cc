#include "cypher/executor/spill/spill_codec.h"

#include <algorithm>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

using graph::Value;

namespace {

// Any other first byte is a ValueType, and begins the output of graph::encode_value().
enum class SpillTag : uint8_t { kList = 0x80, kMap, kRange, kKept, kNumbered, kAgain };

constexpr size_t kLongSpilledValue = 512;  // bytes
constexpr size_t kMaxKeptValues = 64;
constexpr size_t kBytesOfContainer = 48;  // a list or map without its items, which may be shared and count only once

}  // namespace

void SpillEncoder::text(std::string_view text) {
  put(static_cast<uint32_t>(text.size()));
  bytes_ += text;
  memory_ += text.size();
}

void SpillEncoder::value(const Value& value, bool keeps_long) {
  WorkMeter::steps(1);
  if (value.fits_word()) return graph::encode_value(value, &bytes_);
  if (value.type() == graph::ValueType::kList && value.as_range() != nullptr) {
    put(SpillTag::kRange);
    return put(*value.as_range());
  }
  const size_t heap_bytes = value.heap_bytes();
  if (heap_bytes >= kLongSpilledValue) {
    const auto place = static_cast<size_t>(std::ranges::find(kept_, value.address(), &Value::address) - kept_.begin());
    if (keeps_long && place == kept_.size() && place < kMaxKeptValues) kept_.push_back(value);
    if (place < kept_.size()) {
      put(SpillTag::kKept);
      return put(static_cast<uint32_t>(place));
    }
  }
  const bool is_numbered = heap_bytes >= kLongSpilledValue || value.depth() > 1;
  if (const auto known = is_numbered ? numbers_.find(value.address()) : numbers_.end(); known != numbers_.end()) {
    put(SpillTag::kAgain);
    return put(known->second);
  }
  if (is_numbered) put(SpillTag::kNumbered);
  content(value, keeps_long);
  if (is_numbered) numbers_.emplace(value.address(), static_cast<uint32_t>(numbers_.size()));
}

void SpillEncoder::content(const Value& value, bool keeps_long) {
  if (value.type() == graph::ValueType::kList && !value.is_packed()) {
    put(SpillTag::kList);
    put(value.list_size());
    memory_ += kBytesOfContainer + value.list_size() * sizeof(Value);
    for (const Value& item : value.items()) this->value(item, keeps_long);
  } else if (value.type() == graph::ValueType::kMap) {
    put(SpillTag::kMap);
    put(value.as_map().size());
    memory_ += kBytesOfContainer + value.as_map().size() * sizeof(graph::Map::value_type);
    for (const auto& [key, item] : value.as_map()) {
      text(key);
      this->value(item, keeps_long);
    }
  } else {
    memory_ += value.heap_bytes();
    graph::encode_value(value, &bytes_);
  }
}

void SpillDecoder::throw_damaged() {
  throw_error(ErrorCode::kIo, "A temporary file of the query is damaged; check the disk of temp_directory");
}

std::string_view SpillDecoder::raw(size_t size) {
  if (size > bytes_.size()) throw_damaged();
  const std::string_view taken = bytes_.substr(0, size);
  bytes_.remove_prefix(size);
  return taken;
}

Value SpillDecoder::value() {
  WorkMeter::steps(1);
  if (bytes_.empty() || static_cast<uint8_t>(bytes_[0]) < static_cast<uint8_t>(SpillTag::kList)) {
    Value plain;
    if (!graph::decode_value(&bytes_, &plain)) throw_damaged();
    return plain;
  }
  switch (static_cast<SpillTag>(take<uint8_t>())) {
    case SpillTag::kList: {
      graph::List items(take<size_t>());
      for (Value& item : items) item = value();
      return Value::list(std::move(items));
    }
    case SpillTag::kMap: {
      graph::Map entries(take<size_t>());
      for (auto& [key, item] : entries) {
        key = text();
        item = value();
      }
      return Value::map(std::move(entries));
    }
    case SpillTag::kRange: return Value::range(take<graph::IntegerRange>());
    case SpillTag::kKept: return kept_.at(take<uint32_t>());
    case SpillTag::kNumbered: return numbered_.emplace_back(value());
    case SpillTag::kAgain: return numbered_.at(take<uint32_t>());
  }
  throw_damaged();
}

}  // namespace graft::cypher
