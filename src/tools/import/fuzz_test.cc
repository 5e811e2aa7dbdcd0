// The importer's readers and the server's configuration, on seeded input: respelled, it must mean the same; mutated,
// it must be read or refused in words that a terminal can show.

#include "testing/fuzz.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include "server/config/config.h"
#include "tables/bad_input.h"
#include "testing/memory_file_system.h"
#include "tools/formats/json_object.h"
#include "tools/import/test_import.h"

namespace graft::tools {
namespace {

using graph::Value;
using Strings = std::vector<std::string>;

std::string pick(Mutator& random, const Strings& choices) { return choices[random.next(choices.size())]; }

struct RandomTable {
  Strings names;
  std::vector<graph::List> rows;
};

// Each string begins with a letter, so that no column of them looks like another type.
RandomTable random_nodes(Mutator& random) {
  RandomTable table{{"id", "full name", "score", "active"}, {}};
  for (int64_t id = 1, count = 2 + static_cast<int64_t>(random.next(6)); id <= count; ++id) {
    std::string text = "x";
    for (uint64_t i = random.next(5); i > 0; --i)
      text +=
          pick(random, {",", ";", "|", "\t", "\"", "\n", "\r", "\r\n", " ", "\\", "\u00EB", "\u5341", "{", "]", "y"});
    table.rows.push_back({Value::integer(id), Value::string(text),
                          random.next(4) == 0 ? Value() : Value::floating(static_cast<double>(random.next(99)) + 0.5),
                          Value::boolean(random.next(2) == 0)});
  }
  return table;
}

std::string as_csv(const RandomTable& table, Mutator& random) {
  const std::string delimiter = pick(random, {",", ";", "\t", "|"}), line_end = pick(random, {"\n", "\r\n", "\r"});
  const std::string after_row = random.next(6) == 0 ? delimiter + line_end : line_end;
  const bool quote_all = random.next(3) == 0;
  const auto line = [&](const Strings& fields) {
    Strings cells;
    for (const std::string& field : fields) {
      const bool quoted =
          !field.empty() && (quote_all || field.find_first_of(delimiter + "\"\r\n") != std::string::npos);
      cells.push_back(quoted ? '"' + absl::StrReplaceAll(field, {{"\"", "\"\""}}) + '"' : field);
    }
    return absl::StrJoin(cells, delimiter) + after_row + (random.next(8) == 0 ? line_end : "");
  };
  std::string text = pick(random, {"", "", std::string(kByteOrderMark), "sep=" + delimiter + line_end, line_end});
  text += line(table.names);
  for (const graph::List& row : table.rows) {
    Strings fields;
    for (const Value& value : row) fields.push_back(value.is_null() ? "" : field_text(value));
    text += line(fields);
  }
  if (random.next(3) == 0) text.resize(text.size() - line_end.size());
  return text;
}

std::string as_json(const RandomTable& table, Mutator& random) {
  const std::string line_end = pick(random, {"\n", "\r\n", "\r"}), gap = pick(random, {"", " ", line_end + "  "});
  Strings objects;
  for (const graph::List& row : table.rows) {
    Strings members;
    for (size_t i = 0; i < row.size(); ++i) {
      std::string member = fmt::format("{}\"{}\": ", gap, table.names[i]);
      if (row[i].is_null()) member += "null";
      else append_json_value(row[i], &member);
      if (!row[i].is_null() || random.next(2) == 0) members.push_back(member);
    }
    objects.push_back('{' + absl::StrJoin(members, ",") + gap + '}');
  }
  const std::string mark(random.next(4) == 0 ? kByteOrderMark : "");
  if (random.next(2) == 0) return mark + absl::StrJoin(objects, line_end);
  return mark + '[' + gap + absl::StrJoin(objects, "," + pick(random, {"", line_end})) + gap + ']';
}

std::string respelled(const RandomTable& table, Mutator& random) {
  return random.next(3) == 0 ? as_json(table, random) : as_csv(table, random);
}

TEST(ImportFuzz, RespelledFilesGiveTheSameGraph) {
  const std::vector<Strings> ends = {{"from", "to"},   {"Source Id", "Target Id"}, {"~from", "~to"},
                                     {"_from", "_to"}, {"startNode", "endNode"},   {"SRC_ID", "DST_ID"},
                                     {"start", "end"}};
  FuzzRun run("respelled files", 300);
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    const RandomTable nodes = random_nodes(random);
    Strings expected;
    for (const graph::List& row : nodes.rows)
      expected.push_back(fmt::format("Nactive={},full name={},id={}{}", to_text(row[3]), to_text(row[1]),
                                     to_text(row[0]), row[2].is_null() ? "" : ",score=" + to_text(row[2])));
    const Strings& names = ends[random.next(ends.size())];
    RandomTable relationships{{"weight", names[0], names[1]},
                              {{Value::integer(1), Value::integer(2), Value::integer(1)}}};
    expected.emplace_back("Nweight=1 1->0");
    for (uint64_t swaps = random.next(3); swaps > 0; --swaps) {
      const uint64_t other = 1 + random.next(2);
      std::swap(relationships.names[0], relationships.names[other]);
      std::swap(relationships.rows[0][0], relationships.rows[0][other]);
    }
    const std::string node_text = respelled(nodes, random), relationship_text = respelled(relationships, random);
    SCOPED_TRACE(
        fmt::format("seed {}: {} and {}", seed, escape_controls(node_text), escape_controls(relationship_text)));
    const Result<Strings> lines = imported(node_text, relationship_text);
    ASSERT_TRUE(lines.ok()) << lines.error().message;
    ASSERT_EQ(*lines, expected);
  }
}

TEST(ImportFuzz, MutatedFilesAndHeadersAreReadOrRefused) {
  const Strings corpus = {
      "k:ID(S){id-type:long},:LABEL,n:int[],at:point,\"v:vector{dimensions:2}\",d:date,j:json,b:base64,:IGNORE\n"
      "1,A;B,1;2,\"{latitude: 1, longitude: 2}\",1;2,2020-01-02,[1],aGk=,x\n2,,,,,,,,\n",
      ",rdfs:label,born,share\n0,a,1990-01-02T03:04,1.234\n1,b,NA,\"1,5\"\n2,c,31.01.1990,12345678901234567.89\n",
      "[{\"id\": 1, \"l\": [1, 2.5], \"d:date\": \"2020-01-02\"},\n{\"id\": 2, \"s\": \"\\u00e9\\\"\"}]"};
  const Strings pieces = {"\"",
                          ",",
                          ";",
                          "\r",
                          "\n",
                          ":",
                          "{",
                          "}",
                          "[",
                          "]",
                          "(",
                          "\\",
                          "\x1b",
                          "\xff",
                          "NaN",
                          "1e999",
                          "sep=",
                          ":ID",
                          ":TYPE",
                          "PK\x03\x04",
                          "\x1f\x8b",
                          std::string(1, '\0'),
                          std::string(kByteOrderMark)};
  FuzzRun run("mutated files", 1000);
  uint64_t read = 0, refused = 0;
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    std::string nodes = random.next(2) == 0 ? pick(random, corpus) : respelled(random_nodes(random), random);
    std::string relationships =
        pick(random, {"", "", "id,a,b\n1,1,2\n", "a,b,start,end\n1,2.0,3,4\n", "{\"from\":1,\"to\":2}"});
    for (uint64_t i = 1 + random.next(3); i > 0; --i)
      random.mutate(relationships.empty() || random.next(2) == 0 ? &nodes : &relationships, corpus, pieces);
    SCOPED_TRACE(fmt::format("seed {}: {} and {}", seed, escape_controls(nodes), escape_controls(relationships)));
    const Result<Strings> lines = imported(nodes, relationships, seed % 2 == 0);
    ++(lines.ok() ? read : refused);
    if (!lines.ok()) expect_printable(lines.error());
  }
  EXPECT_GT(read, 0u);
  EXPECT_GT(refused, 0u);
}

TEST(ImportFuzz, ConfigurationsMeanTheSameOrAreRefused) {
  const RandomTable settings{{"directory", "port", "enable_audit_log"},
                             {{Value::string("/d\u00E4ta"), Value::integer(7071), Value::boolean(false)}}};
  const Strings pieces = {"\"", ",", "{", "[", std::string(100, '['), "\\u001b", "\x1b", "\xff", "~", "1e999", "NaN"};
  FuzzRun run("configurations", 500);
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    std::string text = as_json(settings, random);
    std::erase_if(text, [](char c) { return c == '[' || c == ']'; });
    const bool mutated = seed % 4 != 0;
    if (mutated) random.mutate(&text, Strings{text}, pieces);
    SCOPED_TRACE(fmt::format("seed {}: {}", seed, escape_controls(text)));
    MemoryFileSystem files(512, 1 << 20);
    files.put("import.json", text);
    const auto of_import = JsonObject::read(files, "import.json");
    const auto of_server = server::parse_config(text, "lgraph.json", {});
    if (!of_import.ok()) expect_printable(of_import.error());
    if (!of_server.ok()) expect_printable(of_server.error());
    if (mutated) continue;
    ASSERT_TRUE(of_import.ok() && of_server.ok());
    EXPECT_EQ(of_import->text("directory"), "/d\u00E4ta");
    EXPECT_EQ(of_server->config.directory, "/d\u00E4ta");
    EXPECT_EQ(of_server->config.port, 7071);
  }
}

}  // namespace
}  // namespace graft::tools
