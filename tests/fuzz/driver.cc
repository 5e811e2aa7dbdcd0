// libFuzzer's entry points. GRAFT_FUZZ_TARGET names the target. If GRAFT_FUZZ_CORPUS names an empty folder, the target's seeds
// are written there first.

#include <gtest/gtest.h>

#include <cstdlib>
#include <map>

#include "cypher/test_fuzzed_database.h"
#include "env/trace.h"
#include "target.h"
#include "testing/source_path.h"

namespace graft::fuzz {
namespace {

const std::map<std::string, std::unique_ptr<Target> (*)()> kTargets = {
    {"cypher", cypher_target},   {"regex", regex_target}, {"fulltext", fulltext_target},
    {"bolt", bolt_target},       {"http", http_target},   {"websocket", websocket_target},
    {"import", import_target},   {"changes", changes_target}, {"pages", pages_target},
    {"backup", backup_target},   {"token", token_target}, {"keyset", keyset_target},
    {"tls", tls_target},         {"member", member_target}, {"query_api", query_api_target}};

Target* chosen_target = nullptr;  // never destroyed: at the exit, the thread-local state that it needs is gone

}  // namespace

Inputs literals_of_tests(const std::string& folder, const std::string& ending, std::string_view quote) {
  Inputs literals;
  for (const std::string& file : cypher::files_below(source_path(folder), ending)) {
    for (size_t begin = file.find(quote); begin != std::string::npos;) {
      begin += quote.size();
      const size_t end = file.find(quote, begin);
      if (end == std::string::npos) break;
      const bool closed = quote.size() > 1 || end < file.find('\n', begin);
      if (closed) literals.push_back(file.substr(begin, end - begin));
      begin = closed ? file.find(quote, end + quote.size()) : end;
    }
  }
  return literals;
}

}  // namespace graft::fuzz

// NOLINTBEGIN(readability-identifier-naming): libFuzzer chooses these names
extern "C" int LLVMFuzzerInitialize(int*, char***) {
  using namespace graft;
  const char* name = std::getenv("GRAFT_FUZZ_TARGET");
  const auto found = fuzz::kTargets.find(name != nullptr ? name : "");
  if (found == fuzz::kTargets.end()) {
    std::fprintf(stderr, "Set GRAFT_FUZZ_TARGET to one of:\n");
    for (const auto& [known, make] : fuzz::kTargets) std::printf("%s\n", known.c_str());
    std::exit(2);
  }
  env::trace_sink([](env::TraceLevel, std::string_view, std::string_view) {});
  fuzz::chosen_target = found->second().release();
  if (const char* folder = std::getenv("GRAFT_FUZZ_CORPUS"); folder != nullptr && std::filesystem::is_empty(folder)) {
    for (const std::string& seed : fuzz::chosen_target->seeds())
      std::ofstream(fmt::format("{}/seed-{:016x}", folder, std::hash<std::string>()(seed))) << seed;
  }
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  graft::fuzz::chosen_target->run({reinterpret_cast<const char*>(data), size});
  if (!testing::Test::HasFailure()) return 0;
  std::fflush(stdout);
  std::abort();
}
// NOLINTEND(readability-identifier-naming)
