// Runs the text scripts of tests/cypher (format: tests/cypher/README.md).

#include <algorithm>
#include <map>
#include <memory>

#include <gtest/gtest.h>

#include "base/error.h"
#include "cypher/test_database.h"
#include "cypher/test_scripts.h"
#include "env/posix/file_system.h"
#include "graph/value/value.h"
#include "testing/source_path.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

std::string show(const Value& v, const graph::GraphView& view);

std::string show_properties(const graph::PropertyList& properties, const graph::GraphView& view) {
  std::vector<std::string> parts;
  for (const auto& [key, value] : properties)
    parts.push_back(view.catalog().property_key_name(key) + ": " + show(value, view));
  std::sort(parts.begin(), parts.end());
  std::string text;
  for (const std::string& p : parts) text += (text.empty() ? "{" : ", ") + p;
  return text.empty() ? "" : text + "}";
}

std::string show_node(graph::NodeId id, const graph::GraphView& view) {
  std::vector<std::string> names;
  for (graph::LabelId l : view.labels(id)) names.push_back(":" + view.catalog().label_name(l));
  std::sort(names.begin(), names.end());
  std::string text = "(";
  for (const std::string& n : names) text += n;
  std::string properties = show_properties(view.node_properties(id), view);
  return text + (properties.empty() || text == "(" ? "" : " ") + properties + ")";
}

std::string show_relationship(graph::RelationshipId id, const graph::GraphView& view) {
  std::string properties = show_properties(view.relationship_properties(id), view);
  return "[:" + view.catalog().type_name(view.relationship(id).type) + (properties.empty() ? "" : " ") + properties +
         "]";
}

std::string show_path(const graph::Path& path, const graph::GraphView& view) {
  std::string text = "<" + show_node(path.nodes[0], view);
  for (size_t i = 0; i < path.relationships.size(); ++i) {
    bool along = view.relationship(path.relationships[i]).start == path.nodes[i];
    text += (along ? "-" : "<-") + show_relationship(path.relationships[i], view) + (along ? "->" : "-") +
            show_node(path.nodes[i + 1], view);
  }
  return text + ">";
}

// Like graph::to_text, but entities with labels and properties, in the TCK's notation.
std::string show(const Value& v, const graph::GraphView& view) {
  switch (v.type()) {
    case ValueType::kNode: return show_node(v.as_node(), view);
    case ValueType::kRelationship: return show_relationship(v.as_relationship(), view);
    case ValueType::kPath: return show_path(v.as_path(), view);
    case ValueType::kList: {
      std::string text;
      for (const Value& e : v.as_list()) text += (text.empty() ? "" : ", ") + show(e, view);
      return "[" + text + "]";
    }
    case ValueType::kMap: {
      std::vector<std::string> parts;
      for (const auto& [key, value] : v.as_map()) parts.push_back(key + ": " + show(value, view));
      std::sort(parts.begin(), parts.end());
      std::string text;
      for (const std::string& p : parts) text += (text.empty() ? "" : ", ") + p;
      return "{" + text + "}";
    }
    default: return graph::to_text(v);
  }
}

std::string row_text(const std::vector<Value>& row, const graph::GraphView& view) {
  std::string text;
  for (size_t i = 0; i < row.size(); ++i) text += (i == 0 ? "" : " | ") + show(row[i], view);
  return text;
}

class Runner {
 public:
  Runner() { database_.options().imports = &imports_; }
  void run(const ScriptStatement& s) {
    std::string text = stripped(s.text.substr(0, s.text.find('\n')));
    if (text.starts_with(":param ")) {
      size_t equals = text.find('=');
      parameters_.emplace_back(stripped(text.substr(7, equals - 7)), database_.value(text.substr(equals + 1)));
    } else if (text.starts_with(":session ")) {
      std::unique_ptr<InProcessDatabase::Session>& named = sessions_[stripped(text.substr(9))];
      if (named == nullptr) named = std::make_unique<InProcessDatabase::Session>(database_);
      session_ = named.get();
    } else if (text.starts_with(":user")) {
      session_->log_in(stripped(text.substr(5)));
    } else if (text == ":begin") {
      session_->begin();
    } else if (text == ":rollback") {
      session_->rollback();
    } else if (text == ":commit") {
      Status status = session_->commit();
      check_error(s, status.ok() ? nullptr : &status.error());
    } else {
      run_query(s);
    }
  }

 private:
  void run_query(ScriptStatement s) {
    check_plan(&s);
    const std::optional<int64_t> most_hits = take_hit_limit(&s);
    Result<QueryAnswer> answer = session_->run((most_hits ? "PROFILE " : "") + s.text, parameters_);
    if (most_hits && answer.ok()) {
      EXPECT_LE(hits_of(answer->profile.value()), *most_hits) << s.text;
    }
    check_error(s, answer.ok() ? nullptr : &answer.error());
    if (!answer.ok() || s.expected.empty() || s.expected[0].starts_with("error ")) return;
    std::string columns;
    for (const std::string& c : answer->columns) columns += (columns.empty() ? "" : " | ") + c;
    EXPECT_EQ(columns, s.expected[0]) << s.text;
    graph::GraphView view = database_.view();
    std::vector<std::string> rows, expected(s.expected.begin() + 1, s.expected.end());
    for (const auto& row : answer->rows) rows.push_back(row_text(row, view));
    if (!s.ordered) {
      std::sort(rows.begin(), rows.end());
      std::sort(expected.begin(), expected.end());
    }
    EXPECT_EQ(rows, expected) << s.text;
  }

  static std::optional<int64_t> take_hit_limit(ScriptStatement* s) {
    constexpr std::string_view kHead = "hits at most ";
    if (s->expected.empty() || !s->expected[0].starts_with(kHead)) return std::nullopt;
    const int64_t most = std::stoll(s->expected[0].substr(kHead.size()));
    s->expected.erase(s->expected.begin());
    return most;
  }

  static int64_t hits_of(const PlanDescription& plan) {
    int64_t hits = 0;
    for (const auto& [name, value] : plan.arguments) hits += name == "DbHits" ? value.as_integer() : 0;
    for (const PlanDescription& child : plan.children) hits += hits_of(child);
    return hits;
  }

  // Removes and returns the lines about the plan and the notifications of the statement.
  void check_plan(ScriptStatement* s) {
    std::vector<std::string> about, notified;
    std::erase_if(s->expected, [&](const std::string& line) {
      if (line.starts_with("plan ")) about.push_back(line.substr(5));
      if (line.starts_with("notifies ")) notified.push_back(line.substr(9));
      return line.starts_with("plan ") || line.starts_with("notifies ");
    });
    if (about.empty() && notified.empty()) return;
    graph::GraphView view = database_.view();
    auto prepared = database_.engine().prepare(s->text, view);
    auto* query = std::get_if<std::shared_ptr<const PreparedQuery>>(&prepared);
    ASSERT_NE(query, nullptr) << std::get<QueryError>(prepared).message;
    const std::string plan = names_of((*query)->plan());
    for (const std::string& line : about) {
      const bool wanted = line.starts_with("contains ");
      EXPECT_EQ(plan.find(line.substr(wanted ? 9 : 6)) != std::string::npos, wanted) << line << "\n"
                                                                                     << plan << "\n"
                                                                                     << s->text;
    }
    if (!notified.empty()) check_notifications((*query)->notifications(), notified, s->text);
  }

  // "Code offset: part of the description" for each, or "nothing".
  static void check_notifications(const std::vector<Notification>& given, const std::vector<std::string>& wanted,
                                  const std::string& text) {
    std::vector<std::string> heads, expected;
    std::string descriptions;
    for (const Notification& n : given) {
      heads.push_back(n.code.substr(n.code.rfind('.') + 1) +
                      (n.position ? " " + std::to_string(n.position->offset) : ""));
      descriptions += n.description + "\n";
    }
    for (const std::string& line : wanted) {
      if (line == "nothing") continue;
      const size_t colon = line.find(": ");
      expected.push_back(line.substr(0, colon));
      if (colon == std::string::npos) continue;
      EXPECT_NE(descriptions.find(line.substr(colon + 2)), std::string::npos) << descriptions << text;
    }
    std::sort(heads.begin(), heads.end());
    std::sort(expected.begin(), expected.end());
    EXPECT_EQ(heads, expected) << text;
  }

  static std::string names_of(const PlanDescription& p) {
    std::string out = p.operator_name;
    for (const PlanDescription& child : p.children) out += "\n" + names_of(child);
    return out;
  }

  static void check_error(const ScriptStatement& s, const Error* error) {
    bool wanted = !s.expected.empty() && s.expected[0].starts_with("error ");
    if (!wanted) {
      EXPECT_EQ(error, nullptr) << s.text << (error != nullptr ? error->message : "");
      return;
    }
    ASSERT_NE(error, nullptr) << "no error: " << s.text;
    std::string rest = s.expected[0].substr(6);
    size_t colon = rest.find(": ");
    std::string status(neo4j_status(error->code));
    EXPECT_TRUE(status.ends_with("." + rest.substr(0, colon))) << status << ": " << error->message << "\n" << s.text;
    if (colon == std::string::npos) return;
    EXPECT_NE(error->message.find(rest.substr(colon + 2)), std::string::npos) << error->message << "\n" << s.text;
  }

  env::PosixFileSystem files_;
  const ImportDirectory imports_{&files_, source_path("tests/cypher/import")};
  InProcessDatabase database_;
  InProcessDatabase::Session first_{database_};
  InProcessDatabase::Session* session_ = &first_;
  std::map<std::string, std::unique_ptr<InProcessDatabase::Session>> sessions_;
  Parameters parameters_;
};

class ScriptTest : public testing::Test {
 public:
  explicit ScriptTest(ScriptCase c) : case_(std::move(c)) {}
  void TestBody() override {
    Runner runner;
    for (const ScriptStatement& s : case_.statements) {
      SCOPED_TRACE("line " + std::to_string(s.line));
      runner.run(s);
    }
  }

 private:
  ScriptCase case_;
};

bool register_scripts() {
  for (auto& [name, cases] : read_scripts()) {
    std::string suite = "Script_" + name;
    for (ScriptCase& c : cases) {
      std::string title = c.name;
      std::replace_if(title.begin(), title.end(), [](unsigned char x) { return !isalnum(x); }, '_');
      testing::RegisterTest(suite.c_str(), title.c_str(), nullptr, nullptr, __FILE__, __LINE__,
                            [c = std::move(c)]() -> testing::Test* { return new ScriptTest(c); });
    }
  }
  return true;
}

[[maybe_unused]] const bool registered = register_scripts();

}  // namespace
}  // namespace graft::cypher
