// apoc.load.csv: the reader of LOAD CSV with APOC's options. Rows are read on demand, so a file may have any size.
#include "apoc/files/load_csv.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "apoc/files/contents.h"
#include "apoc/files/field_types.h"
#include "apoc/functions/helpers.h"
#include "base/utf8.h"
#include "cypher/executor/csv_reader.h"
#include "cypher/expression/data_error.h"

namespace graft::cypher::apoc {
namespace {

constexpr const char* kLoadCsvName = "apoc.load.csv";
using CsvTexts = std::set<std::string, std::less<>>;

CsvTexts csv_texts(QueryContext& context, const Value& list) {
  CsvTexts texts;
  for (const Value& item : items_of(list)) {
    context.tick();
    texts.emplace(java_text(context, item));
  }
  return texts;
}

std::string csv_separator(const ApocConfig& config, std::string_view option, std::string_view otherwise) {
  std::string text = config.text(option, otherwise);
  if (text == "TAB") return "\t";
  if (text == "NONE") return {'\0'};
  if (text.empty() || text.size() > 64 || text.find_first_of("\r\n") != std::string::npos)
    throw_error(ErrorCode::kArgument, fmt::format("{} must be 'TAB', or 1 to 64 bytes without a line break", option));
  return text;
}

int csv_character(const ApocConfig& config, std::string_view option, std::string_view otherwise) {
  const std::string text = config.text(option, otherwise);
  if (text == "NONE") return CsvDialect::kNoCharacter;
  if (text.empty()) return static_cast<unsigned char>(otherwise[0]);
  if (text.size() != 1)
    throw_error(ErrorCode::kArgument, fmt::format("{} must be 'NONE' or one ASCII character", option));
  return static_cast<unsigned char>(text[0]);
}

class LoadedCsvRows final : public ProcedureRows {
 public:
  explicit LoadedCsvRows(const ProcedureCall& call) : context_(call.query), config_(call.arguments[1]) {
    if (skip_ < 0 || limit_ < 0) throw_error(ErrorCode::kArgument, "skip and limit must not be negative");
    if (const Value given = config_.value("results"); !given.is_null()) results_ = csv_texts(context_, given);
    if (!std::ranges::includes(CsvTexts{"list", "map", "stringMap", "strings"}, results_))
      throw_error(ErrorCode::kArgument, "results may only contain 'list', 'map', 'strings' and 'stringMap'");
    const std::string separator = csv_separator(config_, "sep", ",");
    const CsvDialect dialect{kLoadCsvName, drops_quotes_ ? CsvDialect::kNoCharacter : quote_,
                             csv_character(config_, "escapeChar", "\\"), true};
    const Value& source = call.arguments[0];
    try {
      reader_ = std::make_unique<CsvReader>(
          open_source(context_, kLoadCsvName, source, config_),
          std::string(source.type() == ValueType::kString ? source.as_string() : "the byte array"), separator, dialect);
    } catch (const QueryError& error) {
      if (!is_ignored(error, config_)) throw;
    }
    if (has_header_ && read_fields()) read_header();
  }

  bool next(Row* row) override {
    while (rows_read_ - skip_ < limit_ && read_fields()) {
      if (rows_read_++ < skip_) continue;
      try {
        *row = result_row();
        return true;
      } catch (QueryError& error) {
        if (!is_data_error(error.code)) throw;
        if (!config_.flag("failOnError", true)) continue;
        fail_procedure(kLoadCsvName, fmt::format("line {}: {}", reader_->line(), error.message));
      }
    }
    return false;
  }

 private:
  struct Field {
    size_t position = 0;
    std::string name, type, system;
    std::string array_separator;  // empty if the field is no list
    CsvTexts nulls;
  };

  bool read_fields() {
    if (reader_ == nullptr || !reader_->next_row(&texts_)) return false;
    WorkMeter::steps(texts_.size());
    for (Value& text : texts_) {
      if (text.is_null()) text = Value::string("");
      if (!drops_quotes_) continue;
      std::string kept(text.as_string());
      std::erase(kept, quote_);
      text = Value::string(kept);
    }
    return true;
  }

  void read_header() {
    const CsvTexts ignored = csv_texts(context_, config_.value("ignore"));
    const std::string array_separator = csv_separator(config_, "arraySep", ";");
    const Map given = config_.map("mapping");
    const std::map<std::string, Value> mappings(given.begin(), given.end());
    for (size_t i = 0; i < texts_.size(); ++i) {
      context_.tick();
      const std::string name(texts_[i].as_string());
      const Value given = map_of(context_, mappings.contains(name) ? mappings.at(name) : Value());
      const ApocConfig mapping(given);
      allow_only_options(given,
                         {"type", "name", "array", "arraySep", "timezone", "optionalData", "nullValues", "ignore"});
      if (ignored.contains(name) || mapping.flag("ignore", false)) continue;
      const std::string type = csv_type(mapping.text("type"));
      const ApocConfig defaults(map_of(context_, mapping.value("optionalData")));
      fields_.push_back({i, mapping.text("name", name), type,
                         type == "point" ? defaults.text("crs") : defaults.text("timezone", mapping.text("timezone")),
                         mapping.flag("array", false) ? csv_separator(mapping, "arraySep", array_separator) : "",
                         csv_texts(context_, mapping.value("nullValues"))});
    }
    ignores_columns_ = fields_.size() < texts_.size();
  }

  Value typed_item(const Field& field, std::string_view text) const {
    if (field.nulls.contains(text)) return {};
    try {
      return converted_csv_field(context_, Value::string(text), field.type, field.system);
    } catch (const QueryError& error) {
      if (!is_data_error(error.code) || config_.flag("failOnError", true)) throw;
      return {};
    }
  }

  // A list is split as in Java: an empty text is one item, but empty items at the end are dropped.
  Value typed_value(const Field& field, std::string_view text) const {
    if (field.array_separator.empty()) return typed_item(field, text);
    if (text.empty()) return Value::list({typed_item(field, text)});
    while (text.ends_with(field.array_separator)) text.remove_suffix(field.array_separator.size());
    List items;
    while (!text.empty()) {
      const std::string_view part = text.substr(0, text.find(field.array_separator));
      push(context_, typed_item(field, part), &items);
      text.remove_prefix(std::min(text.size(), part.size() + field.array_separator.size()));
    }
    return Value::list(std::move(items));
  }

  Row result_row() const {
    List values, strings;
    const auto add = [&](const Field& field, const Value& text) {
      const bool is_null = nulls_.contains(text.as_string());
      values.push_back(is_null ? Value() : typed_value(field, text.as_string()));
      strings.push_back(is_null ? Value() : text);
    };
    for (const Field& field : fields_) {
      if (field.position >= texts_.size()) {
        throw_error(ErrorCode::kArgument,
                    fmt::format("the row ends before the column '{}': check the options sep and escapeChar",
                                abbreviated(field.name, 100)));
      }
      add(field, texts_[field.position]);
    }
    for (size_t i = fields_.size(); i < texts_.size() && !ignores_columns_; ++i) add(Field(), texts_[i]);
    return {Value::integer(rows_read_ - 1), list_result("list", values), list_result("strings", strings),
            map_result("map", values), map_result("stringMap", strings)};
  }

  Value list_result(std::string_view column, const List& values) const {
    return Value::list(results_.contains(column) ? values : List());
  }

  Value map_result(std::string_view column, const List& values) const {
    if (!results_.contains(column)) return Value::map({});
    if (!has_header_) return {};
    MapBuilder map(context_);
    for (size_t i = 0; i < fields_.size(); ++i) map.set(fields_[i].name, values[i]);
    return map.build();
  }

  QueryContext& context_;
  const ApocConfig config_;
  const int64_t skip_ = config_.integer("skip", 0), limit_ = config_.integer("limit", INT64_MAX);
  const bool has_header_ = config_.flag("header", true), drops_quotes_ = config_.flag("ignoreQuotations", false);
  const int quote_ = csv_character(config_, "quoteChar", "\"");
  const CsvTexts nulls_ = csv_texts(context_, config_.value("nullValues"));
  CsvTexts results_{"list", "map"};
  std::unique_ptr<CsvReader> reader_;  // null if the source is missing and failOnError is false
  std::vector<Field> fields_;          // the columns that are not ignored
  List texts_;                         // the row that was read last
  int64_t rows_read_ = 0;
  bool ignores_columns_ = false;
};

}  // namespace

void add_load_csv_procedure(ProcedureRegistry& registry) {
  add_procedures(registry, {{"load.csv(urlOrBinary :: ANY, config = {} :: MAP) :: (lineNo :: INTEGER, list :: "
                             "LIST<ANY>, strings :: LIST<STRING>, map :: MAP, stringMap :: MAP)",
                             [](const ProcedureCall& call) -> Rows { return std::make_unique<LoadedCsvRows>(call); },
                             "The rows of a CSV file, as lists and as maps.", kTakesLong}});
}

}  // namespace graft::cypher::apoc
