#include "cypher/procedures/database_options.h"

#include <charconv>
#include <span>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "cypher/access/database_editor.h"
#include "cypher/functions/temporal_parse.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

struct OptionUnit {
  std::string_view name;
  uint64_t factor;
};
constexpr uint64_t kOptionDay = 86'400, kLargestOption = uint64_t{1} << 60;
constexpr OptionUnit kOptionTimeUnits[] = {{"s", 1}, {"m", 60}, {"h", 3600}, {"d", kOptionDay}};
constexpr OptionUnit kOptionTimeoutUnits[] = {
    {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", kOptionDay * 1000}};
constexpr OptionUnit kOptionSizeUnits[] = {
    {"", 1}, {"k", 1 << 10}, {"m", 1 << 20}, {"g", 1 << 30}, {"t", uint64_t{1} << 40}};
constexpr std::string_view kEnrichmentNames[] = {"OFF", "DIFF", "FULL"};
constexpr size_t kLongestDatabaseDescription = 512;
constexpr uint64_t kLeastQueryMemory = 1 << 20;
constexpr int64_t kMostSnapshots = 1000;

[[noreturn]] void refuse_option_value(std::string_view key, std::string_view wanted) {
  throw_error(ErrorCode::kArgument, fmt::format("The option {} must be {}.", key, wanted));
}

// Parses a text such as "12 h".
std::optional<uint64_t> number_with_unit(std::string_view text, std::span<const OptionUnit> units) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  if (text.starts_with(' ')) text.remove_prefix(1);
  for (const OptionUnit& unit : units) {
    if (unit.name == text && number <= kLargestOption / unit.factor) return number * unit.factor;
  }
  return std::nullopt;
}

uint64_t option_bytes(std::string_view key, const Value& value) {
  std::string text = value.type() == ValueType::kInteger ? std::to_string(value.as_integer()) : std::string();
  if (value.type() == ValueType::kString) text = absl::AsciiStrToLower(std::string(value.as_string()));
  if (text.ends_with("ib")) text.resize(text.size() - 2);
  else if (text.ends_with('b')) text.pop_back();
  const std::optional<uint64_t> bytes = number_with_unit(text, kOptionSizeUnits);
  if (!bytes) refuse_option_value(key, "a number of bytes, or a size such as '512MB' or '10GB'");
  return *bytes;
}

uint64_t option_seconds(Value value) {
  if (value.type() == ValueType::kInteger && value.as_integer() == 0) return 0;
  if (value.type() == ValueType::kString) {
    const std::string text = absl::AsciiStrToLower(std::string(value.as_string()));
    if (text == "0") return 0;
    if (const auto seconds = number_with_unit(text, kOptionTimeUnits)) return *seconds;
    if (text.starts_with('p')) value = parse_duration(absl::AsciiStrToUpper(text));
  }
  if (value.type() == ValueType::kDuration) {
    const graph::Duration& d = value.as_duration();
    const __int128 days = static_cast<__int128>(d.months) * 30 + d.days;
    const __int128 seconds = days * static_cast<__int128>(kOptionDay) + d.seconds + (d.nanos > 0 ? 1 : 0);
    if (seconds >= 0 && seconds <= static_cast<__int128>(kLargestOption)) return static_cast<uint64_t>(seconds);
  }
  refuse_option_value("history", "a duration such as 'PT1H' or '1h', 0 for none, or a map {time: '1h', size: '1GB'}");
}

graph::HistoryWindow option_history(const Value& value) {
  if (value.is_null()) return {};
  if (value.type() != ValueType::kMap) return {.seconds = option_seconds(value)};
  graph::HistoryWindow window;
  for (const auto& [key, part] : value.as_map()) {
    if (key == "time") window.seconds = option_seconds(part);
    else if (key == "size") window.bytes = option_bytes("history.size", part);
    else refuse_option_value("history", "a map with no other keys than time and size");
  }
  return window;
}

std::optional<graph::Enrichment> option_enrichment(const Value& value) {
  if (value.is_null()) return std::nullopt;
  const std::string name =
      value.type() == ValueType::kString ? absl::AsciiStrToUpper(std::string(value.as_string())) : std::string();
  for (size_t i = 0; i < std::size(kEnrichmentNames); ++i) {
    if (name == kEnrichmentNames[i]) return static_cast<graph::Enrichment>(i);
  }
  refuse_option_value("txLogEnrichment", "'OFF', 'DIFF' or 'FULL'");
}

// 0 is no limit.
std::optional<uint64_t> option_limit(std::string_view key, const Value& value) {
  const uint64_t bytes = value.is_null() ? 0 : option_bytes(key, value);
  return bytes == 0 ? std::nullopt : std::optional(bytes);
}

std::optional<uint64_t> option_memory(std::string_view key, const Value& value) {
  const std::optional<uint64_t> bytes = option_limit(key, value);
  if (bytes.value_or(kLeastQueryMemory) < kLeastQueryMemory) refuse_option_value(key, "at least '1MB'");
  return bytes;
}

std::optional<uint64_t> option_count(std::string_view key, const Value& value) {
  if (value.is_null()) return std::nullopt;
  if (value.type() != ValueType::kInteger || value.as_integer() < 0)
    refuse_option_value(key, "a positive integer, or 0 for no limit");
  return value.as_integer() == 0 ? std::nullopt : std::optional(static_cast<uint64_t>(value.as_integer()));
}

constexpr uint64_t kLongestOptionMs = 30 * kOptionDay * 1000;

std::optional<uint64_t> option_timeout_ms(std::string_view key, const Value& value) {
  const std::optional<uint64_t> ms = value.is_null() ? 0 : duration_option_ms(value);
  if (!ms || *ms > kLongestOptionMs)
    refuse_option_value(key, "a duration of at most 30 days, such as '500ms', '30s' or 'PT5M', or 0 for no limit");
  return *ms == 0 ? std::nullopt : ms;
}

std::optional<uint64_t> option_window_ms(std::string_view key, const Value& value) {
  if (value.is_null()) return std::nullopt;
  const std::optional<uint64_t> ms = duration_option_ms(value);
  if (!ms || *ms < 1000 || *ms > kLongestOptionMs)
    refuse_option_value(key, "a duration from 1 second to 30 days, such as '10m' or 'PT24H'");
  return ms;
}

// For an option with two values: whether the value is `other`, and not the default `usual`.
bool option_is_other(std::string_view key, const Value& value, std::string_view usual, std::string_view other) {
  if (value.is_null()) return false;
  const std::string name =
      value.type() == ValueType::kString ? absl::AsciiStrToUpper(std::string(value.as_string())) : std::string();
  if (name != usual && name != other) refuse_option_value(key, fmt::format("'{}' or '{}'", usual, other));
  return name == other;
}

}  // namespace

std::optional<uint64_t> duration_option_ms(Value value) {
  if (value.type() == ValueType::kInteger && value.as_integer() == 0) return 0;
  if (value.type() == ValueType::kString) {
    const std::string text = absl::AsciiStrToLower(std::string(value.as_string()));
    if (!text.starts_with('p')) return text == "0" ? 0 : number_with_unit(text, kOptionTimeoutUnits);
    try {
      value = parse_duration(absl::AsciiStrToUpper(text));
    } catch (const QueryError&) {
      return std::nullopt;  // the caller's refusal names the option
    }
  }
  if (value.type() != ValueType::kDuration) return std::nullopt;
  const graph::Duration& d = value.as_duration();
  const __int128 seconds = (static_cast<__int128>(d.months) * 30 + d.days) * kOptionDay + d.seconds;
  constexpr int64_t kMostMonths = 12'000;  // months of 30 days would let 1,016 years pass for 1,000
  if (seconds < 0 || seconds > kLargestOption / 1000 || d.months > kMostMonths) return std::nullopt;
  return static_cast<uint64_t>(seconds) * 1000 + static_cast<uint64_t>(d.nanos + 999'999) / 1'000'000;
}

Value duration_of_ms(uint64_t ms) {
  return Value::duration({0, 0, static_cast<int64_t>(ms / 1000), static_cast<int32_t>(ms % 1000) * 1'000'000});
}

void set_database_option(const QueryContext& context, std::string_view key, const Value& value,
                         graph::DatabaseOptions* options) {
  const std::string lower = absl::AsciiStrToLower(std::string(key));
  if (lower == "maxsize") {
    options->max_bytes = option_limit(key, value);
  } else if (lower == "querymemory") {
    options->query_memory_bytes = option_memory(key, value);
  } else if (lower == "totalquerymemory") {
    options->limits.memory_bytes = option_memory(key, value);
  } else if (lower == "maxconcurrenttransactions") {
    options->limits.transactions = option_count(key, value);
  } else if (lower == "transactiontimeout") {
    options->limits.timeout_ms = option_timeout_ms(key, value);
  } else if (lower == "querythreads") {
    options->limits.threads = option_count(key, value);
  } else if (lower == "maxsnapshots") {
    const bool fits =
        value.type() == ValueType::kInteger && value.as_integer() >= 0 && value.as_integer() <= kMostSnapshots;
    if (!fits && !value.is_null()) refuse_option_value(key, fmt::format("an integer from 0 to {}", kMostSnapshots));
    options->max_snapshots = fits ? std::optional<uint64_t>(value.as_integer()) : std::nullopt;
  } else if (lower == "idempotencywindow") {
    options->expiry.idempotency_window_ms = option_window_ms(key, value);
  } else if (lower == "expiry") {
    options->expiry.paused = option_is_other(key, value, "ON", "PAUSED");
  } else if (lower == "nestedproperties") {
    options->nested_properties = option_is_other(key, value, "OFF", "ON");
  } else if (lower == "reads") {
    options->linearizable_reads = option_is_other(key, value, "CAUSAL", "LINEARIZABLE");
    if (options->linearizable_reads) require_format(context, graph::kFormatWithLinearizableReads, "The option reads");
  } else if (lower == "defaultlanguage") {
    options->cypher25 = option_is_other(key, value, "CYPHER 5", "CYPHER 25");
  } else if (lower == "description") {
    const bool fits = value.type() == ValueType::kString && value.as_string().size() <= kLongestDatabaseDescription;
    if (!fits && !value.is_null())
      refuse_option_value(key, fmt::format("a string of at most {} bytes", kLongestDatabaseDescription));
    options->description = fits ? value.as_string() : "";
  } else if (lower == "txlogenrichment") {
    options->enrichment = option_enrichment(value);
  } else if (lower == "history") {
    options->history = option_history(value);
  } else {
    throw_error(
        ErrorCode::kArgument,
        fmt::format("There is no option '{}': use defaultLanguage, description, expiry, history, "
                    "idempotencyWindow, "
                    "maxConcurrentTransactions, maxSize, maxSnapshots, nestedProperties, queryMemory, queryThreads, "
                    "reads, totalQueryMemory, transactionTimeout or txLogEnrichment.",
                    key));
  }
}

Value shown_database_options(const graph::DatabaseOptions& options) {
  const auto integer = [](uint64_t n) { return Value::integer(static_cast<int64_t>(n)); };
  graph::Map shown, history;
  if (options.history.seconds)
    history.emplace_back("time", Value::duration({0, 0, static_cast<int64_t>(*options.history.seconds), 0}));
  if (options.history.bytes) history.emplace_back("size", integer(*options.history.bytes));
  if (!history.empty()) shown.emplace_back("history", Value::map(std::move(history)));
  if (!options.description.empty()) shown.emplace_back("description", Value::string(options.description));
  if (options.max_bytes) shown.emplace_back("maxSize", integer(*options.max_bytes));
  if (options.max_snapshots) shown.emplace_back("maxSnapshots", integer(*options.max_snapshots));
  if (options.query_memory_bytes) shown.emplace_back("queryMemory", integer(*options.query_memory_bytes));
  const graph::TenantLimits& limits = options.limits;
  if (limits.memory_bytes) shown.emplace_back("totalQueryMemory", integer(*limits.memory_bytes));
  if (limits.transactions) shown.emplace_back("maxConcurrentTransactions", integer(*limits.transactions));
  if (limits.threads) shown.emplace_back("queryThreads", integer(*limits.threads));
  if (limits.timeout_ms) shown.emplace_back("transactionTimeout", duration_of_ms(*limits.timeout_ms));
  if (const auto window = options.expiry.idempotency_window_ms)
    shown.emplace_back("idempotencyWindow", duration_of_ms(*window));
  if (options.cypher25) shown.emplace_back("defaultLanguage", Value::string("CYPHER 25"));
  if (options.nested_properties) shown.emplace_back("nestedProperties", Value::string("ON"));
  if (options.linearizable_reads) shown.emplace_back("reads", Value::string("LINEARIZABLE"));
  if (options.expiry.paused) shown.emplace_back("expiry", Value::string("PAUSED"));
  if (options.enrichment)
    shown.emplace_back("txLogEnrichment", Value::string(kEnrichmentNames[static_cast<size_t>(*options.enrichment)]));
  return Value::map(std::move(shown));
}

}  // namespace graft::cypher
