#include "tools/relational/sql_rows.h"

#include <map>

#include "tables/bad_input.h"
#include "tables/json_text.h"
#include "tables/progress.h"

namespace graft::tools {
namespace {

class SqlBlock final : public TableBlock {
 public:
  SqlBlock(graph::List values, size_t columns, uint64_t rows_before)
      : values_(std::move(values)), columns_(columns), line_(rows_before) {}

  bool next(TableRow* row) override {
    if (used_ == values_.size()) return false;
    row->values.clear();
    for (size_t i = 0; i < columns_; ++i) row->values.push_back(std::move(values_[used_++]));
    row->line = ++line_;
    return true;
  }

 private:
  graph::List values_;
  const size_t columns_;
  uint64_t line_;
  size_t used_ = 0;
};

std::string describe_sql_loss(SqlLoss loss, const SqlField& field) {
  switch (loss) {
    case SqlLoss::kNotUtf8: return "kept as bytes, because the text is not UTF-8";
    case SqlLoss::kUnsupportedType:
      return fmt::format("kept as text, because Graft has no counterpart of the type {}", field.unsupported_type);
    default:
      return fmt::format("kept unconverted, because the type {} cannot hold such a value",
                         column_type_name(field.type));
  }
}

uint32_t type_bit(graph::ValueType type) { return 1U << static_cast<unsigned>(type); }

// If a column has values of several temporal types, returns the type that can hold them all. Otherwise returns null.
const char* common_temporal_type(uint32_t types) {
  using enum graph::ValueType;
  if (std::popcount(types & (type_bit(kDate) | type_bit(kLocalDateTime) | type_bit(kDateTime))) > 1)
    return (types & type_bit(kDateTime)) != 0 ? "datetime" : "localdatetime";
  return std::popcount(types & (type_bit(kLocalTime) | type_bit(kTime))) > 1 ? "time" : nullptr;
}

class SqlRowReader final : public TableReader {
 public:
  SqlRowReader(std::unique_ptr<env::SqlCursor> cursor, SqlQuery query)
      : cursor_(std::move(cursor)), query_(std::move(query)), types_(query_.fields.size()) {
    GRAFT_CHECK(!query_.fields.empty());
    for (const SqlField& field : query_.fields) header_.push_back(field.title);
  }

  const std::vector<std::string>& header() const override { return header_; }
  uint64_t position() const override { return rows_; }

  Result<std::unique_ptr<TableBlock>> next() override {
    constexpr size_t kBlockValues = 16384, kBlockTextBytes = 1 << 20;
    const uint64_t rows_before = rows_;
    graph::List values;
    values.reserve(kBlockValues + header_.size());
    for (size_t bytes = 0; cursor_ != nullptr && values.size() < kBlockValues && bytes < kBlockTextBytes; ++rows_) {
      const Result<bool> more = cursor_->next(&cells_);
      if (!more.ok()) return with_place(query_.table, more.error()).error();
      if (!*more) {
        cursor_ = nullptr;
        break;
      }
      if (cells_.size() != header_.size()) return bad_input("{}: the database sent a malformed row", query_.table);
      for (size_t i = 0; i < cells_.size(); ++i) {
        SqlLoss loss = SqlLoss::kNone;
        values.push_back(sql_value(cells_[i], query_.fields[i], query_.dialect, &loss));
        if (loss != SqlLoss::kNone) count_loss(i, loss, values.back());
        types_[i] |= type_bit(values.back().type());
        bytes += cells_[i].text.size();
      }
    }
    if (values.empty()) return std::unique_ptr<TableBlock>();
    return {std::make_unique<SqlBlock>(std::move(values), header_.size(), rows_before)};
  }

  LongDecimals long_decimals() const override {
    LongDecimals found;
    for (const auto& [kind, tally] : losses_)
      if (kind.second == SqlLoss::kLongDecimal && !header_[kind.first].empty())
        found.emplace(header_[kind.first], tally.example);
    return found;
  }

  std::vector<std::string> column_warnings() const override {
    std::vector<std::string> warnings;
    for (const auto& [kind, tally] : losses_)
      if (const SqlField& field = query_.fields[kind.first];
          !field.title.empty() && kind.second != SqlLoss::kLongDecimal)
        warnings.push_back(fmt::format("{}: {}, such as '{}', {} {}.", field.title, counted(tally.count, "value"),
                                       tally.example, tally.count == 1 ? "is" : "are",
                                       describe_sql_loss(kind.second, field)));
    for (size_t i = 0; i < types_.size(); ++i)
      if (const char* common = common_temporal_type(types_[i]); common != nullptr && !header_[i].empty())
        warnings.push_back(
            fmt::format("{}: the values have different temporal types, so a comparison finds only some of them. Give "
                        "the column the type \"{}\" in a mapping. A missing zone then means UTC.",
                        header_[i], common));
    return warnings;
  }

 private:
  struct Tally {
    uint64_t count = 0;
    std::string example;
  };

  void count_loss(size_t column, SqlLoss loss, const graph::Value& value) {
    Tally& tally = losses_[{column, loss}];
    if (tally.count++ != 0) return;
    const std::string_view text = cells_[column].text,
                           number = loss == SqlLoss::kLongDecimal ? first_rounded_number(text) : "";
    tally.example = text.empty() ? field_text(value) : excerpt(number.empty() ? text : number);
  }

  std::unique_ptr<env::SqlCursor> cursor_;  // null after the last row
  const SqlQuery query_;
  std::vector<uint32_t> types_;  // for each column, a bit for each type that has occurred
  std::vector<std::string> header_;
  std::vector<env::SqlCell> cells_;
  uint64_t rows_ = 0;
  std::map<std::pair<size_t, SqlLoss>, Tally> losses_;  // by column and kind
};

}  // namespace

Result<std::unique_ptr<TableReader>> read_sql_rows(env::SqlConnection& connection, const SqlQuery& query) {
  GRAFT_TRY_ASSIGN(auto cursor, connection.query(query.select));
  return {std::make_unique<SqlRowReader>(std::move(cursor), query)};
}

}  // namespace graft::tools
