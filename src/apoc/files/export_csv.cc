// The format of apoc.export.csv.
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "apoc/files/export.h"
#include "base/utf8.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"
#include "graph/value/nested_value.h"

namespace graft::cypher::apoc {
namespace {

bool is_spreadsheet_formula(const std::string& text) {
  double number = 0;
  return text.size() > 1 && std::string_view("=+-@\t\r").find(text[0]) != std::string_view::npos &&
         !absl::SimpleAtod(text, &number);
}

class CsvExport {
 public:
  explicit CsvExport(Export& out) : out_(out) {
    const Value quotes = out.config.value("quotes");
    quotes_ = quotes.type() != ValueType::kBoolean ? out.config.text("quotes", "always")
              : quotes.as_boolean()                ? "always"
                                                   : "none";
    if (quotes_ != "always" && quotes_ != "none" && quotes_ != "ifNeeded")
      throw_error(ErrorCode::kArgument, "quotes must be always, ifNeeded or none");
    if (delimiter_ == "\\t") delimiter_ = "\t";
    if (characters_of(context_, delimiter_).size() != 1)
      throw_error(ErrorCode::kArgument, "delim must be one character");
  }

  void write_rows(NestedStatement& statement) {
    for (const std::string& column : statement.columns()) field(column);
    end_line();
    for (Row row; statement.next(&row); out_.end_row()) {
      for (const Value& one : row) {
        value(one);
        ++(!is_entity(one) ? out_.properties : one.type() == ValueType::kNode ? out_.nodes : out_.relationships);
      }
      end_line();
    }
  }

  // One table, with the columns of nodes to the left of those of relationships.
  void write_table(const ExportedGraph& graph) {
    const Types of_nodes = property_types(context_, graph.nodes()),
                of_links = property_types(context_, graph.relationships());
    const bool typed = out_.config.flag("useTypes", false);
    header(typed ? "_id:id _labels:label" : "_id _labels", of_nodes, typed);
    header(typed ? "_start:id _end:id _type:label" : "_start _end _type", of_links, typed);
    end_line();
    for (const Value& node : graph.nodes()) {
      const std::string labels = joined_labels(context_, node, ":");
      for (const Value& label : sorted_labels_or_type(context_, node)) {
        if (label.as_string().find(':') != std::string_view::npos)
          out_.warn("A label with a colon reads as several labels: export with bulkImport, or as JSON.",
                    label.as_string());
      }
      identity(node);
      field(labels.empty() ? "" : ":" + labels);
      properties(node, of_nodes);
      skip(3 + of_links.size());
      end_entity(node);
    }
    for (const Value& link : graph.relationships()) {
      skip(2 + of_nodes.size());
      identity(link);
      properties(link, of_links);
      end_entity(link);
    }
  }

  // A file for each type or combination of labels, with the headers that bulk importers read.
  void write_files(const EntitySequence& entities, bool nodes) {
    std::map<std::string, EntitySequence> files;
    for (const Value& entity : entities) {
      const std::string name = absl::StrReplaceAll(joined_labels(context_, entity, "."), {{"/", "_"}});
      files[(nodes ? "nodes." : "relationships.") + name].add(entity);
    }
    const bool header_apart = out_.config.flag("separateHeader", false);
    array_delimiter_ = out_.config.text("arrayDelim", ";");
    for (const auto& [name, members] : files) {
      const Types types = property_types(context_, members);
      out_.begin_file(header_apart ? "header." + name : name);
      header(nodes ? ":ID" : ":START_ID :END_ID :TYPE", types, true);
      if (nodes) field(":LABEL");
      end_line();
      if (header_apart) out_.begin_file(name);
      for (const Value& entity : members) {
        identity(entity);
        properties(entity, types);
        if (nodes) field(joined_items(sorted_labels_or_type(context_, entity)));
        end_entity(entity);
      }
    }
  }

 private:
  using Types = std::map<std::string, std::string>;

  void skip(size_t fields) {
    for (; fields > 0; --fields) out_.write(std::exchange(in_line_, true) ? delimiter_ : "");
  }
  void field(const std::string& text) {
    skip(1);
    const bool needed = text.empty() ? marks_nulls_ : text.find_first_of(delimiter_ + "\"\r\n") != std::string::npos;
    const bool quoted = quotes_ == "always" || (quotes_ == "ifNeeded" && needed);
    if (needed && !quoted)
      out_.warn("A value cannot be read back without quotation marks: set quotes to 'ifNeeded'.", text);
    if (is_spreadsheet_formula(text))
      out_.warn("A spreadsheet would run a value as a formula. For one, use lgraph_export --spreadsheet.", text);
    out_.write(quoted ? '"' + absl::StrReplaceAll(text, {{"\"", "\"\""}}) + '"' : text);
  }
  void value(const Value& one) {
    if (one.is_null() && marks_nulls_) return skip(1);
    if (one.type() != ValueType::kList || is_nested(one) || array_delimiter_.empty())
      return field(field_text(context_, one));
    field(joined_items(one.items()));
  }
  // The importers know no escape for the delimiter of a list.
  std::string joined_items(Arguments items) const {
    std::string text;
    for (size_t i = 0; i < items.size(); ++i) {
      const std::string item = field_text(context_, items[i]);
      if (!array_delimiter_.empty() && find_text(item, array_delimiter_) != std::string::npos)
        throw_error(ErrorCode::kArgument,
                    fmt::format("The label or list item '{}' contains the arrayDelim, so an import would split it: set "
                                "arrayDelim to a character that does not occur in the data",
                                abbreviated(item, 100)));
      append(context_, (i == 0 ? "" : array_delimiter_) + item, &text);
    }
    return text;
  }
  void end_line() {
    out_.write("\n");
    in_line_ = false;
  }
  void end_entity(const Value& entity) {
    end_line();
    out_.count(entity);
    out_.end_row();
  }

  void header(std::string_view fixed, const Types& types, bool typed) {
    for (const std::string_view name : split_text(fixed, " ")) field(std::string(name));
    for (const auto& [key, type] : types) {
      const bool is_text = type == "string" || (type.ends_with("[]") && array_delimiter_.empty());
      // Importers take the text after the last colon for the type.
      const bool states_type = typed && (!is_text || key.find(':') != std::string::npos);
      field(states_type ? fmt::format("{}:{}", key, is_text ? "string" : type) : key);
      constexpr std::string_view kOwnColumns[] = {"_id", "_labels", "_start", "_end", "_type"};
      if (array_delimiter_.empty() && std::ranges::count(kOwnColumns, key) > 0)
        out_.warn("A property is named like a column of the format: export with bulkImport, or as JSON.", key);
    }
  }
  void identity(const Value& entity) {
    if (entity.type() == ValueType::kNode) return field(std::to_string(signed_id(entity)));
    const graph::RelationshipRecord r = relationship_record(context_, graph::entity_id(entity));
    for (const graph::NodeId end : {r.start, r.end}) identity(Value::node(end));
    field(joined_labels(context_, entity, ""));
  }
  void properties(const Value& entity, const Types& types) {
    const Value all = any_properties(context_, entity);
    for (const auto& [key, type] : types) {
      const Value one = option_of(all, key);
      if (!array_delimiter_.empty()) warn_if_import_differs(key, type, one);
      value(one);
    }
  }
  void warn_if_import_differs(const std::string& key, const std::string& type, const Value& one) {
    if (one.is_null() ? type.starts_with("string") : is_empty_list(one))
      out_.warn("An import cannot tell a missing property from an empty text or list. lgraph_export keeps both.", key);
    else if (!one.is_null() && (exported_type(one) != type || one.type() == ValueType::kBytes ||
                                one.type() == ValueType::kVector || one.type() == ValueType::kUuid))
      out_.warn("A property has mixed types, or a type that an import reads as text. lgraph_export keeps types.", key);
  }

  Export& out_;
  QueryContext& context_ = out_.context;
  const bool marks_nulls_ = out_.config.flag("differentiateNulls", false);
  std::string quotes_, delimiter_ = out_.config.text("delim", ",");
  std::string array_delimiter_;  // empty: lists are written as JSON
  bool in_line_ = false;
};

}  // namespace

void write_csv_graph(const ExportedGraph& graph, Export& out) {
  CsvExport csv(out);
  if (!out.config.flag("bulkImport", false)) return csv.write_table(graph);
  csv.write_files(graph.nodes(), true);
  csv.write_files(graph.relationships(), false);
}

void write_csv_rows(NestedStatement& statement, Export& out) {
  if (out.config.flag("bulkImport", false))
    throw_error(ErrorCode::kArgument, "bulkImport needs a graph, not a statement");
  CsvExport(out).write_rows(statement);
}

}  // namespace graft::cypher::apoc
