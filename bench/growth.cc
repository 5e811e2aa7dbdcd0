// bench_growth [file] [part of a name]: how the time of a statement grows with its data. Each case of the file
// (growth.txt) runs with $n (and $map, of n entries) and with ten times as much; each line shows: case | ms | ms with
// 10n | ratio. A ratio of about 10 is linear, one of 100 quadratic. Those above 15 are marked.
//
// A case is "### name [n]" (default n: 1,000), with statements separated by empty lines; the last one is measured, the
// fastest of three runs, in the thread's own processor time. Statements are stopped after 30 seconds.

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

struct Case {
  std::string name;
  int64_t n = 1000;
  std::vector<std::string> statements;
};

double cpu_ms() {
  timespec t;
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return static_cast<double>(t.tv_sec) * 1e3 + static_cast<double>(t.tv_nsec) * 1e-6;
}

std::vector<Case> read_cases(const std::string& path) {
  std::vector<Case> out;
  std::ifstream file(path);
  bool fresh = true;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("### ")) {
      Case next;
      next.name = line.substr(4);
      if (const size_t at = next.name.rfind(" ["); at != std::string::npos) {
        next.n = std::stoll(next.name.substr(at + 2));
        next.name.resize(at);
      }
      out.push_back(std::move(next));
      fresh = true;
    } else if (line.empty()) {
      fresh = true;
    } else if (line[0] != '#' && !out.empty()) {
      std::vector<std::string>& statements = out.back().statements;
      if (fresh) statements.emplace_back();
      statements.back() += line + "\n";
      fresh = false;
    }
  }
  return out;
}

// {`1`: 1, `2`: 2, ...}
graph::Value numbers_by_text(int64_t n) {
  graph::Map map;
  for (int64_t i = 1; i <= n; ++i) map.emplace_back(std::to_string(i), graph::Value::integer(i));
  return graph::Value::map(std::move(map));
}

// Milliseconds of the last statement; negative if it failed or took too long.
double measure(const Case& c, int64_t n) {
  InProcessDatabase database;
  database.set_limits(std::chrono::seconds(30), uint64_t{4} << 30);
  const Parameters parameters = {{"n", graph::Value::integer(n)}, {"map", numbers_by_text(n)}};
  for (size_t i = 0; i + 1 < c.statements.size(); ++i) {
    if (const auto done = database.run(c.statements[i], parameters); !done.ok()) {
      fmt::print("{}: {}\n", c.statements[i], done.error().message);
      return -1;
    }
  }
  double best = -1;
  for (int run = 0; run < 3 && best < 2000; ++run) {
    const double begin = cpu_ms();
    const auto answer = database.run(c.statements.back(), parameters);
    const double took = cpu_ms() - begin;
    if (!answer.ok()) {
      if (took < 20'000) fmt::print("{}\n", answer.error().message);
      return -1;
    }
    best = best < 0 ? took : std::min(best, took);
  }
  return best;
}

int run(int count, char** arguments) {
  const std::string file = count > 1 ? arguments[1] : "bench/growth.txt", part = count > 2 ? arguments[2] : "";
  fmt::print("{:<60} {:>9} {:>9} {:>7}\n", "", "n, ms", "10n, ms", "ratio");
  for (const Case& c : read_cases(file)) {
    if (c.name.find(part) == std::string::npos) continue;
    const double once = measure(c, c.n), more = once < 0 ? -1 : measure(c, 10 * c.n);
    const double ratio = more / std::max(once, 0.2);
    if (more < 0) {
      fmt::print("{:<60} {:>9.1f} {:>9} {:>7} !\n", c.name, once, "-", "-");
    } else {
      fmt::print("{:<60} {:>9.1f} {:>9.1f} {:>7.1f}{}\n", c.name, once, more, ratio, ratio > 15 ? " !" : "");
    }
    std::fflush(stdout);
  }
  return 0;
}

}  // namespace
}  // namespace graft::cypher

int main(int count, char** arguments) { return graft::cypher::run(count, arguments); }
