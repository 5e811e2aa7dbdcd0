// Runs generated statements. Each must be answered or refused: no crash, no internal error, no ignored time limit.
// README.md in this folder has the settings.

#include <gtest/gtest.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <map>
#include <set>

#include "base/utf8.h"
#include "cypher/runtime/spill_space.h"
#include "env/posix/crash_report.h"
#include "env/posix/file_system.h"
#include "env/posix/thread_runner.h"
#include "env/processors.h"
#include "graph/access/password_cost.h"
#include "plan_coverage.h"
#include "statement_generator.h"
#include "testing/source_path.h"
#include "testing/test_directory.h"

namespace graft::generator {
namespace {

constexpr uint64_t kSeedsPerRound = 20'000;  // each round begins with new databases
constexpr uint64_t kSeedsPerScratchGraph = 2000;
const bool kSanitized = __sanitizer_set_death_callback != nullptr;

int64_t thread_time_us() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return time.tv_sec * 1'000'000 + time.tv_nsec / 1000;
}

// While it exists, a crash prints the description. So does work far beyond the time limit, which ends the process.
// That watchdog counts processor time, so a busy machine does not trigger it.
class Watch {
 public:
  explicit Watch(const std::string& description) {
    description_ = description;
    set_watchdog(kSanitized ? 60 : 5);
  }
  ~Watch() {
    set_watchdog(0);
    description_ = {};
  }
  Watch(const Watch&) = delete;

  static void install() {
    struct sigaction action{};
    action.sa_flags = static_cast<int>(SA_ONSTACK | SA_RESETHAND);
    action.sa_handler = [](int signal) {
      print(signal == SIGVTALRM ? "\nThe time limit was ignored by " : "\nCrash in ");
      std::raise(signal);
    };
    for (const int signal : {SIGVTALRM, SIGABRT, SIGILL, SIGTRAP}) sigaction(signal, &action, nullptr);
    if (kSanitized) return __sanitizer_set_death_callback([] { print("\nCrash in "); });
    env::use_signal_stack();
    for (const int signal : {SIGSEGV, SIGBUS, SIGFPE}) sigaction(signal, &action, nullptr);
  }

 private:
  static void print(std::string_view event) {
    for (const std::string_view text : {event, description_})
      if (write(STDERR_FILENO, text.data(), text.size()) < 0) return;
  }
  static void set_watchdog(time_t seconds) {
    const itimerval timer{{}, {seconds, 0}};
    setitimer(ITIMER_VIRTUAL, &timer, nullptr);
  }

  static inline std::string_view description_;
};

// The circumstances under which a seed's statement runs.
struct Setting {
  // Only kScratch keeps changes, so that the other graphs keep their shapes.
  enum Graph : uint8_t { kEmpty, kSmall, kIndexed, kMedium, kLarge, kScratch, kGraphs };

  Setting(uint64_t seed, const std::string& statement) {
    Mutator random(checksum64(fmt::format("setting {}", seed)));
    const uint64_t draw = random.next(200);
    graph = draw < 1 ? kLarge : draw < 20 ? kEmpty : draw < 35 ? kScratch : draw < 90 ? kSmall : kIndexed;
    restricted = random.next(8) == 0;
    in_transaction = random.next(4) == 0;
    shake = random.next(3) == 0 ? static_cast<uint32_t>(1 + random.next(1000)) : 0;
    const bool clauses = StatementGenerator::crosses_clauses(seed);
    parallel = random.next(clauses ? 2 : 8) == 0;
    spills = random.next(clauses ? 4 : 16) == 0;
    if (clauses && graph == kIndexed) graph = kMedium;
    if (statement.find("IN TRANSACTIONS") != std::string::npos && !in_transaction) graph = kScratch;
  }

  std::string text() const {
    constexpr const char* kNames[] = {"empty", "small", "indexed", "medium", "large", "scratch"};
    return fmt::format("{} graph, shake {}{}{}{}{}", kNames[graph], shake, restricted ? ", restricted user" : "",
                       in_transaction ? ", explicit transaction" : "", parallel ? ", parallel" : "", spills ? ", spilling" : "");
  }

  Graph graph;
  bool restricted, in_transaction, parallel, spills;
  uint32_t shake;  // not 0: the second plan, from samples, is forced
};

// Counts the calls for helpers. Unlike the work that helpers get, that number does not depend on the machine's load.
class CountedHelpers final : public env::TaskRunner {
 public:
  void post(env::Task task) override {
    ++calls;
    threads.post(std::move(task));
  }
  env::TimerId post_after(env::Duration delay, env::Task task) override { return threads.post_after(delay, std::move(task)); }
  bool cancel(env::TimerId timer) override { return threads.cancel(timer); }
  size_t backlog() const override { return threads.backlog(); }

  std::atomic<uint64_t> calls = 0;
  env::ThreadRunner threads{"helper", 2};
};

class Fixture {
 public:
  Fixture(const Grammar& grammar, Setting::Graph graph) : grammar_(grammar) {
    const int64_t size = graph == Setting::kEmpty ? 0 : graph == Setting::kLarge ? 1100 : graph == Setting::kMedium ? 30 : 5;
    for (const std::string rule : {"SETUP_USER", "SETUP_INDEXES", "SETUP_GRAPH"}) {
      if (rule == "SETUP_INDEXES" && graph == Setting::kSmall) continue;
      for (const std::string& text : grammar.choices(rule)) {
        const auto answer = database.run(text, {{"size", graph::Value::integer(size)}});
        if (!answer.ok()) throw std::runtime_error(text + ": " + answer.error().message);
      }
    }
    database.options().imports = &imports_;
    database.options().timers = &timers_;
    database.options().clock = &clock_;
    renew_projections();
  }

  ~Fixture() { helpers_.threads.stop(); }

  struct Outcome {
    bool planned = false;
    Status status;
    std::optional<cypher::PlanDescription> profile{};
    bool parallel = false;
  };

  Outcome run(const std::string& text, const cypher::Parameters& parameters, const Setting& setting) {
    if (++statements_ % 500 == 0) renew_projections();
    const int limit_ms = setting.graph == Setting::kMedium ? 1000 : kSanitized ? 50 : 10;
    database.set_limits(std::chrono::milliseconds(limit_ms), uint64_t{16} << 20);
    database.options().processors = setting.parallel ? &processors_ : nullptr;
    database.options().morsel_rows = setting.parallel ? 2 : cypher::ExecutionOptions().morsel_rows;
    database.options().spill = setting.spills ? &spill_ : nullptr;
    helpers_.calls = 0;
    database.set_planner({.shake = setting.shake});
    cypher::ExecutionOptions limits = database.options();
    limits.parameters = parameters;
    cypher::Planning planning(limits);
    const auto prepared = database.engine().prepare(text, database.view(), &planning);
    if (const auto* error = std::get_if<cypher::QueryError>(&prepared)) return {false, Error{error->code, error->message}};
    const cypher::PreparedQuery& query = *std::get<0>(prepared);
    if (query.mode() == cypher::QueryMode::kExplain) {
      EXPECT_GT(cypher::plan_outline(query).list_size(), 0U) << text;
      return {true, {}};
    }
    cypher::InProcessDatabase::Session session(database);
    if (setting.restricted) session.log_in("restricted");
    const bool commits = setting.graph == Setting::kScratch;
    if (setting.in_transaction || (!commits && query.type() != cypher::QueryType::kRead)) session.begin();
    const auto answer = session.run(text, parameters);
    if (!answer.ok()) return {true, answer.error()};
    return {true, commits && session.open() ? session.commit() : Status(), answer->profile, helpers_.calls > 0};
  }

  cypher::InProcessDatabase database;

 private:
  // No rollback restores a projection that a statement has changed or dropped. An empty graph refuses some projections.
  void renew_projections() {
    database.set_limits({}, uint64_t{256} << 20);
    for (const char* user : {"", "restricted"}) {
      cypher::InProcessDatabase::Session session(database);
      session.log_in(user);
      for (const std::string& text : grammar_.choices("SETUP_PROJECTIONS")) static_cast<void>(session.run(text));
    }
  }

  const Grammar& grammar_;
  env::PosixClock clock_;
  env::PosixFileSystem files_;
  const cypher::ImportDirectory imports_{&files_, source_path("tests/cypher/import")};
  env::ThreadRunner timers_{"watch"};
  TestDirectory directory_;
  cypher::SpillSpace spill_{files_, {.directory = directory_.path(), .test_rows = 4}};
  CountedHelpers helpers_;
  env::Processors processors_{helpers_, clock_, {.count = 3, .threads_per_loop = 3, .alone_for = env::Duration(0)}};
  uint64_t statements_ = 0;
};

// Guards against a generator that finds nothing because its statements are refused early.
class Coverage {
 public:
  void note(const Routine* routine, const std::string& text, const Fixture::Outcome& outcome) {
    if (outcome.profile) {
      plans_.note_clauses(text);
      plans_.note_operators(*outcome.profile, outcome.parallel);
    }
    ++outcomes_[outcome.status.ok() ? "ok" : neo4j_status(outcome.status.error().code)];
    if (routine != nullptr && outcome.planned) planned_.insert(routine);
    if (routine != nullptr && outcome.status.ok()) succeeded_.insert(routine);
  }

  void check(const Grammar& grammar, const std::vector<Routine>& routines, uint64_t statements, bool verbose) {
    for (const auto& [outcome, count] : outcomes_) fmt::print("{:8} {}\n", count, outcome);
    fmt::print("Of {} procedures and functions, {} were planned and {} succeeded.\n", routines.size(), planned_.size(),
               succeeded_.size());
    for (const Routine& routine : routines)
      if (verbose && !succeeded_.contains(&routine)) fmt::print("Never succeeded: {}\n", routine.name);
    if (statements < 20 * routines.size()) return fmt::print("Skipped the check of coverage: too few statements.\n");
    for (const Routine& routine : routines)
      EXPECT_TRUE(planned_.contains(&routine)) << "grammar.txt has no fitting arguments for " << routine.name;
    EXPECT_GT(succeeded_.size(), routines.size() * 4 / 5);
    EXPECT_GT(outcomes_["ok"], statements * 2 / 5);
    EXPECT_EQ(grammar.unused_rules(), std::set<std::string>());
    plans_.check();
  }

 private:
  std::map<std::string_view, uint64_t> outcomes_;
  std::set<const Routine*> planned_, succeeded_;
  PlanCoverage plans_;
};

TEST(Generator, EveryStatementIsAnsweredOrRefused) {
  graph::use_cheapest_password_hashes();
  Watch::install();
  Grammar grammar(source_path("tests/generator/grammar.txt"));
  Fixture model(grammar, Setting::kIndexed);
  StatementGenerator generator(grammar, model.database);
  cypher::Parameters all_parameters;
  for (const std::string& entry : grammar.choices("PARAMETERS"))
    all_parameters.push_back(model.database.value("{" + entry + "}").as_map().at(0));

  const auto first = test_setting<uint64_t>("GRAFT_GENERATOR_SEED", 0);
  const auto count = test_setting<uint64_t>("GRAFT_GENERATOR_STATEMENTS", 25 * generator.routines().size());
  const bool verbose = test_setting("GRAFT_GENERATOR_VERBOSE", false);
  std::array<std::unique_ptr<Fixture>, Setting::kGraphs> fixtures;
  Coverage coverage;
  for (uint64_t seed = first; seed < first + count; ++seed) {
    if (seed % kSeedsPerRound == 0) fixtures = {};
    if (seed % kSeedsPerScratchGraph == 0) fixtures[Setting::kScratch] = nullptr;
    const std::string text = generator.statement(seed);
    const Setting setting(seed, text);
    std::unique_ptr<Fixture>& fixture = fixtures.at(setting.graph);
    if (fixture == nullptr) fixture = std::make_unique<Fixture>(grammar, setting.graph);
    cypher::Parameters parameters = all_parameters;
    std::erase_if(parameters, [&](const auto& entry) { return text.find("$" + entry.first) == std::string::npos; });
    const std::string description = fmt::format("seed {} ({}): {}\n", seed, setting.text(), text);
    const Watch watch(description);
    const int64_t begun_us = verbose ? thread_time_us() : 0;
    const Fixture::Outcome outcome = fixture->run(text, parameters, setting);
    const std::string message = outcome.status.ok() ? "ok" : outcome.status.error().message;
    if (verbose) fmt::print("{}  {} us: {}\n", description, thread_time_us() - begun_us, abbreviated(message, 200));
    EXPECT_TRUE(outcome.status.ok() || outcome.status.error().code != ErrorCode::kInternal) << description << message;
    const bool calls_routine = StatementGenerator::calls_its_routine(seed) && !text.starts_with("EXPLAIN");
    coverage.note(calls_routine ? &generator.routine_of(seed) : nullptr, text, outcome);
  }
  coverage.check(grammar, generator.routines(), count, verbose);
}

}  // namespace
}  // namespace graft::generator
