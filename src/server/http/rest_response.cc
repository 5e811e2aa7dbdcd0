#include "server/http/rest_response.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "graph/value/json_text.h"
#include "server/http/packed_entity.h"

namespace graft::server {
namespace {

using graph::Value;

int tugraph_column_type(const PackItem& head) {
  if (head.type != PackType::kStructure) return 0;
  return head.tag == 'N' ? 1 : head.tag == 'R' ? 2 : head.tag == 'P' ? 4 : 0;
}

bool is_composite(const PackItem& head) {
  return head.type == PackType::kList || head.type == PackType::kMap || tugraph_column_type(head) != 0;
}

// Like append_json, it stops soon after the text exceeds max_bytes.
class TuGraphJsonWriter {
 public:
  TuGraphJsonWriter(size_t max_bytes, std::string* out) : max_bytes_(max_bytes), out_(*out) {}

  Status value(PackReader* in) {
    const PackItem head = PackReader(*in).next();
    if (!is_composite(head)) return scalar(head, in);
    in->next();
    if (head.type != PackType::kStructure) return collection(head, in);
    return head.tag == 'P' ? path(read_walk(in)) : entity(read_entity(head, in), true);
  }

  Status scalar(const PackItem& head, PackReader* in) {
    const auto start = std::ssize(out_);
    GRAFT_TRY(append_json(in, JsonForm::kPlain, max_bytes_, &out_));
    const bool is_local_date_time = head.type == PackType::kStructure && head.tag == 'd';
    if (is_local_date_time) std::replace(out_.begin() + start, out_.end(), 'T', ' ');
    return {};
  }

 private:
  Status collection(const PackItem& head, PackReader* in) {
    const bool is_map = head.type == PackType::kMap;
    out_ += is_map ? '{' : '[';
    for (uint32_t i = 0; i < head.size && out_.size() <= max_bytes_; ++i) {
      if (i > 0) out_ += ',';
      if (is_map) {
        graph::append_json_string(in->next().text, &out_);
        out_ += ':';
      }
      GRAFT_TRY(value(in));
    }
    out_ += is_map ? '}' : ']';
    return {};
  }

  Status path(const std::vector<PackedEntity>& walk) {
    if (walk.empty()) return Error{ErrorCode::kRequestInvalid, "A path names a part that it does not have."};
    for (size_t i = 0; i < walk.size() && out_.size() <= max_bytes_; ++i) {
      out_ += i == 0 ? '[' : ',';
      GRAFT_TRY(entity(walk[i], walk[i].is_node || walk[i].start == walk[i - 1].id));
    }
    out_ += ']';
    return {};
  }

  // Bolt carries no numbers of types, so label_id is always 0.
  Status entity(PackedEntity e, bool forward) {
    number(R"({"identity":)", e.id);
    if (!e.is_node) {
      number(R"(,"src":)", e.start);
      number(R"(,"dst":)", e.end);
      out_ += forward ? R"(,"forward":true)" : R"(,"forward":false)";
      out_ += R"(,"label_id":0,"temporal_id":0)";
    }
    out_ += R"(,"label":)";
    graph::append_json_string(e.is_node ? first_label(e.names) : e.names.next().text, &out_);
    out_ += R"(,"properties":)";
    GRAFT_TRY(value(&e.properties));
    out_ += '}';
    return {};
  }

  void number(std::string_view prefix, int64_t value) {
    const fmt::format_int digits(value);
    out_.append(prefix).append(digits.data(), digits.size());
  }

  // The first by name, as label() gives it.
  static std::string_view first_label(PackReader labels) {
    std::string_view first;
    for (uint32_t left = labels.next().size; left > 0; --left) {
      const std::string_view label = labels.next().text;
      if (first.empty() || label < first) first = label;
    }
    return first;
  }

  const size_t max_bytes_;
  std::string& out_;
};

std::string tugraph_summary(const Value* stats) {
  const auto count = [stats](std::string_view name) {
    const Value* found = stats == nullptr ? nullptr : stats->find(name);
    return found == nullptr ? 0 : found->as_integer();
  };
  const auto sentence = [&](std::string_view verb) -> std::string {
    const int64_t nodes = count(fmt::format("nodes-{}", verb)), edges = count(fmt::format("relationships-{}", verb));
    return nodes + edges == 0 ? "" : fmt::format("{0} {1} vertices, {0} {2} edges.", verb, nodes, edges);
  };
  const std::string created = sentence("created"), deleted = sentence("deleted");
  if (created.empty() && deleted.empty()) return fmt::format("set {} properties.", count("properties-set"));
  return created + (created.empty() || deleted.empty() ? "" : " ") + deleted;
}

// One line for each operator, with its inputs indented below it.
void append_plan_lines(const Value& plan, size_t depth, std::string* out) {
  out->append(4 * depth, ' ').append(plan.find("operatorType")->as_string());
  if (const Value* details = plan.find("args")->find("Details")) out->append(" [").append(details->as_string()) += ']';
  *out += '\n';
  for (const Value& input : plan.find("children")->as_list()) append_plan_lines(input, depth + 1, out);
}

}  // namespace

void RestResponse::begin(const Value& fields) {
  for (const Value& name : fields.as_list()) columns_.push_back({std::string(name.as_string())});
  switch (shape_) {
    case RestShape::kTable: text_ += R"({"result":[)"; break;
    case RestShape::kResult: text_ += R"({"result":)"; break;
    case RestShape::kSettings:
    case RestShape::kGraphs: text_ += '{'; break;
    case RestShape::kArray: text_ += '['; break;
    case RestShape::kDocument: break;
  }
}

Status RestResponse::write_row(PackReader* in, size_t max_bytes) {
  const uint32_t size = in->next().size;
  GRAFT_CHECK(size == columns_.size());
  if (shape_ == RestShape::kTable) text_ += '[';
  for (uint32_t i = 0; i < size && text_.size() <= max_bytes; ++i) {
    if (i > 0) text_ += shape_ == RestShape::kTable ? ',' : ':';
    GRAFT_TRY(write_cell(in, max_bytes, &columns_[i]));
  }
  if (shape_ == RestShape::kTable) text_ += ']';
  if (text_.size() <= max_bytes) ++rows_;  // otherwise the row is dropped, or written again with more room
  return {};
}

Status RestResponse::write_cell(PackReader* in, size_t max_bytes, Column* column) {
  const PackItem head = PackReader(*in).next();
  const bool holds_json = shape_ == RestShape::kArray || shape_ == RestShape::kDocument ||
                          (shape_ == RestShape::kGraphs && column != columns_.data());
  if (holds_json && head.type == PackType::kString) {
    text_ += in->next().text;
    return {};
  }
  if (!is_composite(head)) return TuGraphJsonWriter(max_bytes, &text_).scalar(head, in);
  if (shape_ != RestShape::kTable) return TuGraphJsonWriter(max_bytes, &text_).value(in);
  if (column->type == 0) column->type = tugraph_column_type(head);
  nested_.clear();
  GRAFT_TRY(TuGraphJsonWriter(max_bytes, &nested_).value(in));
  text_ += '"';
  graph::append_json_escaped(nested_, max_bytes, &text_);
  text_ += '"';
  return {};
}

void RestResponse::summarize(const Value& metadata) {
  if (shape_ != RestShape::kTable) return;
  const auto answer_with = [this](const char* column, const std::string& text) {
    columns_ = {{column}};
    append_value(Value::list({Value::string(text)}));
    rows_ = 1;
  };
  const Value* type = metadata.find("type");
  if (const Value* plan = metadata.find("plan")) {  // of EXPLAIN, which has no rows
    std::string lines = "Execution Plan:\n";
    append_plan_lines(*plan, 0, &lines);
    answer_with("@plan", lines);
  } else if (!has_columns() && type != nullptr && type->as_string() == "w") {
    answer_with("<SUMMARY>", tugraph_summary(metadata.find("stats")));
  }
}

// The header follows the rows, because only they show the types of the columns.
void RestResponse::end(const graph::Map& more) {
  if (shape_ == RestShape::kDocument) return;
  if (shape_ == RestShape::kTable) {
    text_ += R"(],"header":[)";
    for (const Column& column : columns_) {
      text_ += &column == columns_.data() ? R"({"name":)" : R"(,{"name":)";
      graph::append_json_string(column.name, &text_);
      fmt::format_to(std::back_inserter(text_), R"(,"type":{}}})", column.type);
    }
    fmt::format_to(std::back_inserter(text_), R"(],"size":{})", rows_);
    append_members(more, false);
  }
  text_ += shape_ == RestShape::kArray ? ']' : '}';
}

}  // namespace graft::server
