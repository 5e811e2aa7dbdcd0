// The importer's readers: a table of nodes and, after a form feed, one of relationships; or a whole graph in any of its
// formats. Each is read, or refused in words that a terminal can show.

#include <absl/strings/str_replace.h>

#include "cypher/test_fuzzed_database.h"
#include "target.h"
#include "testing/source_path.h"
#include "tools/import/test_import.h"

namespace graft::fuzz {
namespace {

class ImportTarget final : public Target {
  Inputs seeds() override {
    Inputs texts = cypher::files_below(source_path("tests/cypher/import"), ".csv");
    std::ranges::move(literals_of_tests("tests/tools", ".py", "\"\"\""), std::back_inserter(texts));
    for (const char* quote : {"\"", "'"}) {
      for (const std::string& text : literals_of_tests("tests/tools", ".py", quote)) {
        if (text.find("\\n") != std::string::npos || text.find("\":") != std::string::npos)
          texts.push_back(absl::StrReplaceAll(text, {{"\\n", "\n"}, {"\\r", "\r"}, {"\\t", "\t"}}));
      }
    }
    Inputs inputs;
    for (const std::string& text : texts) {
      for (const size_t choice : {0, 2}) inputs.push_back(with_choice(choice, text));
      inputs.push_back(with_choice(1, "id\n1\n2\n\f" + text));
    }
    return inputs;
  }

  void run(std::string_view input) override {
    const size_t choice = take_choice(&input, 4);
    const Result<std::vector<std::string>> lines = choice < 2 ? tables(input, choice == 1) : graph(input, choice == 3);
    if (!lines.ok()) tools::expect_printable(lines.error());
  }

  static Result<std::vector<std::string>> tables(std::string_view input, bool continue_on_error) {
    const std::string nodes = take_until(&input, '\f');
    return tools::imported(nodes, std::string(input), continue_on_error);
  }

  static Result<std::vector<std::string>> graph(std::string_view input, bool continue_on_error) {
    MemoryFileSystem files(512, 1 << 20);
    files.put("graph.cypher", input);  // the name counts only if the content shows no other format
    GRAFT_TRY_ASSIGN(tools::ImportPlan plan, tools::plan_whole_graph(files, "graph.cypher", {}));
    return tools::imported(files, std::move(plan), continue_on_error);
  }
};

}  // namespace

std::unique_ptr<Target> import_target() { return std::make_unique<ImportTarget>(); }

}  // namespace graft::fuzz
