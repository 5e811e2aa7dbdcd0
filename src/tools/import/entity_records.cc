#include "tools/import/entity_records.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/core.h>

#include <algorithm>

#include "graph/value/nested_value.h"
#include "server/bolt/value_codec.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"

namespace graft::tools {
namespace {

using server::PackItem;
using server::PackReader;
using server::PackType;

bool skip_packed_value(PackReader* in) {
  for (uint64_t left = 1; left != 0; --left) {
    const PackItem item = in->next();
    if (item.type == PackType::kInvalid) return false;
    if (item.type == PackType::kList || item.type == PackType::kStructure) left += item.size;
    if (item.type == PackType::kMap) left += uint64_t{2} * item.size;
  }
  return true;
}

bool has_named_zone(const graph::Value& value) {
  if (value.type() == graph::ValueType::kDateTime) return !value.as_date_time().zone.empty();
  if (value.type() == graph::ValueType::kMap)
    return std::ranges::any_of(value.as_map(), has_named_zone, &graph::Map::value_type::second);
  return std::ranges::any_of(items_of(value), has_named_zone);
}

// Builds no list or map for a row, and decodes each name once. Its methods return false for a malformed record.
class EntityDecoder {
 public:
  EntityDecoder(graph::EntityKind entity, DecodedEntities* out)
      : nodes_(entity == graph::EntityKind::kNode), out_(*out), batch_(out->batch) {
    batch_.keys = keys_;
  }

  bool add(std::string_view record) {
    PackReader in(record);
    if (in.next().type != PackType::kStructure || in.next().type != PackType::kList) return false;
    ImportBatch::Row& row = batch_.rows.emplace_back();
    if (!read_id(&in, &row.start) || (!nodes_ && !read_id(&in, &row.end))) return false;
    const std::string_view rest = record.substr(record.size() - in.remaining());
    if (!skip_packed_value(&in) || !read_names(rest.substr(0, rest.size() - in.remaining()), &row)) return false;
    const PackItem properties = in.next();
    if (properties.type != PackType::kMap) return false;
    row.first_value = static_cast<uint32_t>(batch_.values.size());
    for (uint32_t i = 0; i < properties.size; ++i)
      if (!read_property(&in, &row)) return false;
    return in.done();
  }

 private:
  struct Key {
    uint32_t place = 0;
    size_t last_row = 0;  // counted from 1
  };

  static bool is_name(const PackItem& item) {
    return item.type == PackType::kString && server::is_valid_utf8(item.text);
  }

  static bool read_id(PackReader* in, graph::NodeId* id) {
    const PackItem item = in->next();
    *id = static_cast<graph::NodeId>(item.integer);
    return item.type == PackType::kInteger;
  }

  bool read_names(std::string_view packed, ImportBatch::Row* row) {
    const auto [place, is_new] = name_places_.try_emplace(packed, static_cast<uint32_t>(batch_.names.size()));
    row->names = place->second;
    if (!is_new) return true;
    PackReader in(packed);
    if (nodes_ && in.next().type != PackType::kList) return false;
    for (std::vector<std::string>& names = batch_.names.emplace_back(); !in.done();) {
      const PackItem name = in.next();
      if (!is_name(name)) return false;
      names.emplace_back(name.text);
    }
    return true;
  }

  bool read_property(PackReader* in, ImportBatch::Row* row) {
    const PackItem name = in->next();
    const auto [found, is_new] = known_keys_.try_emplace(name.text, Key{static_cast<uint32_t>(keys_->size())});
    Key& key = found->second;
    if ((is_new && !is_name(name)) || key.last_row == batch_.rows.size()) return false;
    key.last_row = batch_.rows.size();
    if (is_new) keys_->emplace_back(name.text);
    const PackReader before = *in;
    server::DecodeLimits limits = server::kReplyLimits;
    Result<graph::Value> value = server::decode_value(in, &limits);
    if (!value.ok() || !is_storable(*value)) {
      refuse(*row, name.text, value);
      *in = before;
      return skip_packed_value(in);
    }
    if (has_named_zone(*value)) out_.zoned_keys.insert((*keys_)[key.place]);
    batch_.values.push_back(std::move(*value));
    batch_.value_keys.push_back(key.place);
    ++row->value_count;
    return true;
  }

  void refuse(const ImportBatch::Row& row, std::string_view key, const Result<graph::Value>& value) {
    RefusedValues& refused = out_.refused[std::string(key)];
    if (refused.count++ != 0) return;
    refused.first = nodes_ ? fmt::format("the node with id() {}: ", row.start)
                           : fmt::format("a relationship from id() {} to {}: ", row.start, row.end);
    refused.first +=
        value.ok() ? fmt::format("A property cannot be {}.", excerpt(to_text(*value))) : value.error().message;
  }

  const bool nodes_;
  DecodedEntities& out_;
  ImportBatch& batch_;
  const std::shared_ptr<std::vector<std::string>> keys_ = std::make_shared<std::vector<std::string>>();
  absl::flat_hash_map<std::string_view, uint32_t> name_places_;  // these point into the records
  absl::flat_hash_map<std::string_view, Key> known_keys_;
};

}  // namespace

const char* entity_statement(graph::EntityKind entity) {
  return entity == graph::EntityKind::kNode ? "MATCH (e) RETURN id(e), labels(e), properties(e)"
                                            : "MATCH (a)-[e]->(b) RETURN id(a), id(b), type(e), properties(e)";
}

Result<DecodedEntities> decode_entities(graph::EntityKind entity, const EntityRecords& records) {
  DecodedEntities decoded;
  decoded.batch.rows.reserve(records.sizes.size());
  EntityDecoder decoder(entity, &decoded);
  std::string_view rest = records.bytes;
  for (const size_t size : records.sizes) {
    if (!decoder.add(rest.substr(0, size))) return malformed_answer();
    rest.remove_prefix(size);
  }
  return decoded;
}

}  // namespace graft::tools
