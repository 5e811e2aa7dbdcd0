#include "graph/search/vector_pages.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "graph/pages/btree.h"
#include "graph/pages/column.h"
#include "graph/pages/layout.h"
#include "graph/read/restricted_reads.h"
#include "graph/value/number_array.h"

namespace graft::graph {

namespace {

std::optional<std::vector<float>> indexable_vector(std::vector<float> vector, const VectorOptions& options) {
  if (vector.empty() || vector.size() > kMaxVectorDimensions) return std::nullopt;
  if (options.dimensions != 0 && vector.size() != options.dimensions) return std::nullopt;
  double norm = 0;  // not finite if any number is not
  for (float& number : vector) {
    norm += double{number} * double{number};
    if (number == 0) number = 0;  // -0 and 0 are the same
  }
  if (!has_indexable_length(norm, options)) return std::nullopt;
  return vector;
}

}  // namespace

bool has_indexable_length(double squares, const VectorOptions& options) {
  const auto length = static_cast<float>(std::sqrt(squares));
  return std::isfinite(length) && (length != 0 || options.similarity != VectorSimilarity::kCosine);
}

std::optional<std::vector<float>> vector_of(const Value& value, const VectorOptions& options) {
  if (value.type() == ValueType::kList && value.list_size() > kMaxVectorDimensions) return std::nullopt;
  Value converted;
  const NumberArray numbers = numbers_in(value, &converted);
  std::vector<float> vector(numbers.size);
  numbers.for_each([out = vector.data()](size_t i, double number) { out[i] = static_cast<float>(number); });
  return indexable_vector(std::move(vector), options);
}

StoredValue stored_vector(const GraphView& view, const IndexDefinition& index, uint64_t id) {
  const PropertyKeyId key = index.keys[0];
  if (view.restriction() != nullptr && !view.restriction()->sees_property(index.entity, id, key)) return {};
  view.record_property_reads(index.entity, {&id, 1}, key);
  return ColumnReader(view.reader(), view.meta().generation, index.entity, key).stored(id);
}

Sum128 vector_item(IndexId index, uint64_t id, const std::vector<float>& vector) {
  std::string bytes;
  bytes.append(reinterpret_cast<const char*>(&index), sizeof(index));
  bytes.append(reinterpret_cast<const char*>(&id), sizeof(id));
  bytes.append(reinterpret_cast<const char*>(vector.data()), vector.size() * sizeof(float));
  return hash128(bytes, 11);
}

VectorBlock all_vectors(const GraphView& view, const IndexDefinition& index) {
  const TreeHeader header = read_tree_header(view.reader(), index_table(view.meta().generation, index.id));
  return {header.sum, header.entries};
}

bool is_in_vector_index(const GraphView& view, const IndexDefinition& index, uint64_t id) {
  return std::ranges::any_of(index.labels_or_types, [&](uint32_t token) {
    return index.entity == EntityKind::kNode ? view.has_label(id, token) : view.relationship(id).type == token;
  });
}

void for_each_vector_block(const GraphView& view, const IndexDefinition& index,
                           const std::function<void(uint64_t, const VectorBlock&)>& visit) {
  view.record_index_read(index.id);
  view.reader().for_each_page(index_table(view.meta().generation, index.id), 1,
                              [&](storage::PageNo no, storage::PageView page) {
                                const auto* blocks = reinterpret_cast<const VectorBlock*>(page.data());
                                for (uint32_t i = 0; i < page.size() / sizeof(VectorBlock); ++i)
                                  if (blocks[i].count != 0) visit((no - 1) * kVectorBlocksPerPage + i, blocks[i]);
                                return true;
                              });
}

void read_vectors(const GraphView& view, const IndexDefinition& index, uint64_t block,
                  const std::function<void(uint64_t, std::vector<float>)>& visit) {
  VectorOptions options = vector_options_of(index);
  std::vector<uint64_t> ids;
  for (uint64_t id = block << kVectorBlockBits; id >> kVectorBlockBits == block; ++id) {
    if (is_in_vector_index(view, index, id)) ids.push_back(id);
  }
  std::vector<Value> values(ids.size());
  view.property_batch(index.entity, ids, index.keys[0], values);
  for (size_t i = 0; i < ids.size(); ++i)
    if (auto vector = vector_of(values[i], options)) visit(ids[i], std::move(*vector));
}

}  // namespace graft::graph
