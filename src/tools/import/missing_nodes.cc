#include "tools/import/missing_nodes.h"

namespace graft::tools {

using graph::Value;

void MissingNodes::see(const Value& key, bool is_text) {
  if (index_.ids.find_end(key) != graph::kNoId || seen_.find(key) != graph::kNoId) return;
  seen_.set(key, 0);
  keys_.push_back(key);
  const bool whole = key.type() == graph::ValueType::kInteger || integer_with_point(key.as_string());
  index_.texts = index_.texts || is_text || !whole;
}

Status MissingNodes::create(const std::function<Status(ImportBatch*)>& add) {
  constexpr size_t kBatchNodes = 4096;
  const auto property = std::make_shared<const std::vector<std::string>>(1, index_.nodes.key);
  IdSpace taken;  // 2 and 2.0 are one node
  for (size_t next = 0; next < keys_.size();) {
    ImportBatch batch{.keys = property};
    batch.names.emplace_back(index_.nodes.label.empty() ? 0 : 1, index_.nodes.label);
    for (; next < keys_.size() && batch.rows.size() < kBatchNodes; ++next) {
      Value key = keys_[next];
      if (!index_.texts && key.type() == graph::ValueType::kString)
        key = Value::integer(integer_with_point(key.as_string()).value_or(0));
      if (taken.find(key) != graph::kNoId) continue;
      taken.set(key, 0);
      const auto place = static_cast<uint32_t>(batch.rows.size());
      batch.values.push_back(index_.texts ? Value::string(field_text(key)) : key);
      batch.value_keys.push_back(0);
      batch.rows.push_back({.place = place, .first_value = place, .value_count = 1, .key = std::move(key)});
    }
    if (!batch.rows.empty()) GRAFT_TRY(add(&batch));
    for (const ImportBatch::Row& row : batch.rows) index_.ids.set(row.key, row.node);
  }
  return {};
}

}  // namespace graft::tools
