#include "cypher/expression/inner_reader.h"

#include <algorithm>
#include <array>

#include "cypher/functions/entities.h"
#include "graph/pages/encoded_map.h"
#include "graph/pages/symbol_table.h"
#include "graph/read/property_reader.h"
#include "graph/read/restricted_reads.h"

namespace graft::cypher {
namespace {

constexpr size_t kShortListBytes = 1024;
using ListBuffer = std::array<char, kShortListBytes + graph::CompressedValue::kSlack>;

// The encoded value, which is in the buffer if it was stored compressed. Empty if it is long, or a compressed string.
std::string_view short_encoding(const graph::StoredValue& value, ListBuffer* buffer) {
  if (value.symbols == nullptr) return value.encoded.size() <= kShortListBytes ? value.encoded : std::string_view();
  const graph::CompressedValue compressed(value.encoded);
  if (compressed.is_string() || compressed.plain_size() > kShortListBytes) return {};
  GRAFT_CHECK(compressed.decompress(*value.symbols, buffer->data()));
  return {buffer->data(), compressed.plain_size()};
}

}  // namespace

InnerReader::InnerReader(QueryContext& context, graph::EntityKind entity, graph::PropertyKeyId key,
                         std::span<const std::string> path)
    : context_(context),
      entity_(entity),
      key_(key),
      path_(path),
      column_(context.view().reader(), context.view().meta().generation, entity, key) {}

graph::StoredValue InnerReader::stored(uint64_t id) {
  const graph::RestrictedReads* restriction = context_.view().restriction();
  if (id > graph::kMaxEntityId || (restriction != nullptr && !restriction->sees_property(entity_, id, key_))) return {};
  return column_.stored(id);
}

// Follows the path as far as it leads through maps. *steps gets the number of keys that were followed.
graph::StoredValue InnerReader::descend(graph::StoredValue value, size_t* steps) const {
  *steps = 0;
  if (!graph::is_encoded_map(value.encoded)) return value;
  context_.reads(value.encoded.size());
  return {.encoded = graph::follow_encoded_path(value.encoded, path_, steps)};
}

// The rest of the path may name a part of a date or a point, or be an error.
graph::Value InnerReader::finish(const graph::StoredValue& value, size_t steps) const {
  graph::Value result = value.decode();
  for (const std::string& key : path_.subspan(steps)) result = property_of(context_, result, key);
  return result;
}

graph::Value InnerReader::read(uint64_t id) {
  context_.view().record_property_reads(entity_, {&id, 1}, key_);
  size_t steps = 0;
  const graph::StoredValue value = descend(stored(id), &steps);
  graph::Value result = finish(value, steps);
  context_.note_long(result);
  return result;
}

bool InnerReader::read(std::span<const uint64_t> ids, const void* batch, Column* out) {
  const auto first = std::ranges::find_if(ids, [this](uint64_t id) { return !stored(id).empty(); });
  if (first == ids.end() || !graph::is_encoded_map(stored(*first).encoded)) return false;
  context_.view().record_property_reads(entity_, ids, key_);
  if (context_.reads_one_version() && read_texts(ids, out)) return true;
  std::vector<graph::Value>& values = out->set_values();
  values.resize(ids.size());
  for (size_t i = 0, steps = 0; i < ids.size(); ++i) {
    if (i % graph::ColumnReader::kPrefetchIds == 0) column_.prefetch(ids.subspan(i));
    if (i > 0 && ids[i] == ids[i - 1]) {
      values[i] = values[i - 1];
      continue;
    }
    const graph::StoredValue value = descend(stored(ids[i]), &steps);
    values[i] = finish(value, steps);
    context_.note_long_in_column(values[i], batch);
  }
  out->unbox();
  return true;
}

// A long list is left to the caller, who builds a hash table if many rows search the same list.
bool InnerReader::contains(std::span<const uint64_t> ids, const graph::Value* constant, const Column& items,
                           Column* out) {
  ListBuffer buffer;
  uint64_t* const words = out->set_words(Column::Form::kBooleans, ids.size());
  for (size_t i = 0, steps = 0; i < ids.size(); ++i) {
    if (i % graph::ColumnReader::kPrefetchIds == 0) column_.prefetch(ids.subspan(i));
    const graph::StoredValue list = descend(stored(ids[i]), &steps);
    std::optional<int> truth = -1;
    if (!list.empty()) {
      if (steps < path_.size()) return false;
      const std::string_view encoded = short_encoding(list, &buffer);
      truth = constant != nullptr ? graph::find_in_encoded_list(encoded, *constant)
                                  : graph::find_in_encoded_list(encoded, items.get(static_cast<uint32_t>(i)));
      if (!truth) return false;
    }
    words[i] = truth == 1 ? 1 : 0;
    if (truth != -1) continue;
    out->nulls().resize(ids.size());
    out->nulls()[i] = 1;
  }
  context_.view().record_property_reads(entity_, ids, key_);
  return true;
}

// Short texts need no copy, since the pages of a version stay as they are. Returns false if there is another value.
bool InnerReader::read_texts(std::span<const uint64_t> ids, Column* out) {
  uint64_t* const words = out->set_words(Column::Form::kStrings, ids.size());
  for (size_t i = 0, steps = 0; i < ids.size(); ++i) {
    if (i % graph::ColumnReader::kPrefetchIds == 0) column_.prefetch(ids.subspan(i));
    const graph::StoredValue value = descend(stored(ids[i]), &steps);
    const std::optional<std::string_view> text = steps == path_.size() ? value.text() : std::nullopt;
    if (text && text->size() <= graph::kMaxWordStringBytes) {
      words[i] = graph::string_word(*text);
      continue;
    }
    if (!value.empty() && !(value.encoded.size() == 1 && value.decode().is_null())) return false;
    words[i] = graph::string_word("");
    out->nulls().resize(ids.size());
    out->nulls()[i] = 1;
  }
  return true;
}

}  // namespace graft::cypher
