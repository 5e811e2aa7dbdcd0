#include "graph/value/json_text.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>

#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "base/work_meter.h"
#include "graph/value/number_array.h"

namespace graft::graph {
namespace {

constexpr size_t kMaxJsonDepth = 256;

// A key keeps its first place and its last value.
void drop_repeated_keys(Map* map) {
  if (map->size() < 2) return;
  absl::flat_hash_map<std::string_view, size_t> places;
  places.reserve(map->size());
  size_t kept = 0;
  for (auto& entry : *map) {
    WorkMeter::steps(1);
    if (const auto place = places.find(entry.first); place != places.end()) {
      (*map)[place->second].second = std::move(entry.second);
      continue;
    }
    auto& target = (*map)[kept];
    if (&target != &entry) target = std::move(entry);
    places.emplace(target.first, kept++);
  }
  map->resize(kept);
}

// Builds the value while the text is read.
class JsonValueBuilder final : public nlohmann::json_sax<nlohmann::json> {
 public:
  explicit JsonValueBuilder(const JsonOptions& options) : options_(options) {}

  bool null() override { return add(Value()); }
  bool boolean(bool value) override { return add(Value::boolean(value)); }
  bool number_integer(int64_t value) override { return add(Value::integer(value)); }
  bool number_unsigned(uint64_t value) override {
    if (value > static_cast<uint64_t>(std::numeric_limits<int64_t>::max())) return too_large(std::to_string(value));
    return add(Value::integer(static_cast<int64_t>(value)));
  }
  bool number_float(double value, const std::string& text) override {
    return text.find_first_of(".eE") == std::string::npos ? too_large(text) : add(Value::floating(value));
  }
  bool string(std::string& value) override { return add(Value::string(value)); }
  bool binary(nlohmann::json::binary_t&) override { return false; }  // JSON text has none
  bool start_object(size_t) override { return begin(true); }
  bool start_array(size_t) override { return begin(false); }
  bool key(std::string& name) override {
    open_.back().key = std::move(name);
    return true;
  }
  bool end_object() override { return end(); }
  bool end_array() override { return end(); }
  bool parse_error(size_t at, const std::string&, const nlohmann::json::exception&) override {
    return fail(fmt::format("{} is not valid JSON: see byte {}.", options_.subject, at));
  }

  Result<Value> result() {
    if (error_) return *std::move(error_);
    return std::move(whole_);
  }

 private:
  struct Open {
    bool is_map;
    Map map;
    List list;
    std::string key;
  };
  bool fail(std::string message) {
    error_ = Error{options_.error, std::move(message)};
    return false;
  }
  bool too_large(const std::string& number) {
    return fail(fmt::format("The number {} does not fit into 64 bits.", number));
  }
  bool begin(bool is_map) {
    if (open_.size() == kMaxJsonDepth) return fail(fmt::format("{} is nested too deeply.", options_.subject));
    open_.push_back({is_map, {}, {}, {}});
    return true;
  }
  bool end() {
    Open done = std::move(open_.back());
    open_.pop_back();
    drop_repeated_keys(&done.map);
    return add(done.is_map ? Value::map(std::move(done.map)) : packed_if_floats(std::move(done.list)));
  }
  bool add(Value value) {
    WorkMeter::steps(8);
    if (++values_ > options_.max_values)
      return fail(fmt::format("{} holds more than {} values: send the data in several requests.", options_.subject,
                              options_.max_values));
    if (open_.empty()) {
      whole_ = std::move(value);
    } else if (Open& in = open_.back(); in.is_map) {
      in.map.emplace_back(std::move(in.key), std::move(value));
    } else {
      in.list.push_back(std::move(value));
    }
    return true;
  }

  const JsonOptions& options_;
  size_t values_ = 0;
  std::vector<Open> open_;
  Value whole_;
  std::optional<Error> error_;
};

}  // namespace

Result<Value> read_json(std::string_view text, const JsonOptions& options) {
  JsonValueBuilder builder(options);
  nlohmann::json::sax_parse(text, &builder);
  return builder.result();
}

void append_json_escaped(std::string_view text, size_t max_bytes, std::string* out) {
  if (text.size() > max_bytes) text = text.substr(0, max_bytes + 1);
  size_t plain = 0;  // from here on nothing has to be escaped
  for (size_t i = 0; i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (c >= 0x20 && c != '"' && c != '\\') continue;
    if (out->size() > max_bytes) return;
    out->append(text, plain, i - plain);
    plain = i + 1;
    if (c == '\n') {
      *out += "\\n";
    } else if (c < 0x20) {
      *out += c < 0x10 ? "\\u000" : "\\u001";
      *out += "0123456789abcdef"[c & 0xF];
    } else {
      *out += '\\';
      *out += text[i];
    }
  }
  out->append(text, plain);
}

}  // namespace graft::graph
