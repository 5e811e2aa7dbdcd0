// The format of apoc.export.csv.
#include <absl/strings/str_replace.h>

#include "apoc/files/export.h"
#include "cypher/functions/entities.h"

namespace graft::cypher::apoc {
namespace {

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
  void write_table(const Subgraph& graph) {
    const Types of_nodes = property_types(context_, graph.nodes()),
                of_links = property_types(context_, graph.relationships());
    const bool typed = out_.config.flag("useTypes", false);
    header(typed ? "_id:id _labels:label" : "_id _labels", of_nodes, typed);
    header(typed ? "_start:id _end:id _type:label" : "_start _end _type", of_links, typed);
    end_line();
    for (const Value& node : graph.nodes()) {
      const std::string labels = joined_labels(context_, node, ":");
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
  void write_files(const List& entities, bool nodes) {
    std::map<std::string, List> files;
    for (const Value& entity : entities)
      push(context_, entity, &files[(nodes ? "nodes." : "relationships.") + joined_labels(context_, entity, ".")]);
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
        if (nodes) field(joined_labels(context_, entity, array_delimiter_));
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
    out_.write(quoted ? '"' + absl::StrReplaceAll(text, {{"\"", "\"\""}}) + '"' : text);
  }
  void value(const Value& one) {
    if (one.is_null() && marks_nulls_) return skip(1);
    if (one.type() != ValueType::kList || array_delimiter_.empty()) return field(field_text(context_, one));
    std::string text;
    for (size_t i = 0; i < one.list_size(); ++i)
      append(context_, (i == 0 ? "" : array_delimiter_) + field_text(context_, one.list_item(i)), &text);
    field(text);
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
      field(typed && !is_text ? key + ":" + type : key);
    }
  }
  void identity(const Value& entity) {
    if (entity.type() == ValueType::kNode) return field(std::to_string(signed_id(entity)));
    const graph::RelationshipRecord r = relationship_record(context_, entity.as_relationship());
    for (const graph::NodeId end : {r.start, r.end}) identity(Value::node(end));
    field(joined_labels(context_, entity, ""));
  }
  void properties(const Value& entity, const Types& types) {
    const Value all = any_properties(context_, entity);
    for (const auto& column : types) value(option_of(all, column.first));
  }

  Export& out_;
  QueryContext& context_ = out_.context;
  const bool marks_nulls_ = out_.config.flag("differentiateNulls", false);
  std::string quotes_, delimiter_ = out_.config.text("delim", ",");
  std::string array_delimiter_;  // empty: lists are written as JSON
  bool in_line_ = false;
};

}  // namespace

void write_csv_graph(const Subgraph& graph, Export& out) {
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
