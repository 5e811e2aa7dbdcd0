#include "env/posix/trace.h"

#include <pthread.h>
#include <spdlog/async.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <sys/stat.h>

#include <atomic>
#include <map>
#include <optional>
#include <thread>

#include <nlohmann/json.hpp>

#include "base/mutex.h"
#include "env/posix/crash_report.h"
#include "env/trace_limited.h"

namespace graft::env {
namespace {

constexpr size_t kFileBytes = size_t{64} << 20;
constexpr size_t kFilesKept = 5;
constexpr uint64_t kMaxLinesOfKind = 10;
constexpr size_t kMaxQueuedLines = 4096;
constexpr auto kFlushTimeout = std::chrono::seconds(2);

using Sink = std::function<void(TraceLevel, std::string_view, std::string_view)>;

struct LinesOfKind {
  uint64_t count = 0;
  TraceLevel level = TraceLevel::kInfo;
  std::string component, last;
};

// The terminal or the files, with a thread and a queue of its own: a full pipe or a hanging disk blocks no role. A full
// queue drops its oldest lines.
struct Output {
  std::shared_ptr<spdlog::details::thread_pool> writer;
  std::shared_ptr<spdlog::logger> logger;
};

struct State {
  std::atomic<TraceLevel> level{TraceLevel::kWarning};
  std::optional<std::vector<Output>> outputs;  // set once, at program start
  Sink sink;                                   // the simulator's
  std::atomic<bool> has_sink{false};
  TraceLevel sink_level = TraceLevel::kInfo;
  bool json = false;  // set at program start
  std::atomic<size_t> drops_reported{0};
  Mutex mutex;
  std::map<std::string, LinesOfKind> limited ABSL_GUARDED_BY(mutex);
};

State& state() {
  static State* s = new State;  // never destroyed: other threads may trace until the process ends
  return *s;
}

spdlog::level::level_enum to_spdlog(TraceLevel level) {
  switch (level) {
    case TraceLevel::kDebug: return spdlog::level::debug;
    case TraceLevel::kInfo: return spdlog::level::info;
    case TraceLevel::kWarning: return spdlog::level::warn;
    case TraceLevel::kError: return spdlog::level::err;
  }
  return spdlog::level::err;
}

std::shared_ptr<spdlog::logger> configured(std::shared_ptr<spdlog::logger> logger) {
  logger->set_level(spdlog::level::debug);
  logger->set_pattern(state().json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%f%z","level":"%l",%v})"
                                   : "%Y-%m-%dT%H:%M:%S.%f%z %L %v");
  logger->flush_on(spdlog::level::info);
  return logger;
}

std::string log_file(const TraceOptions& options) {
  return options.directory.empty() ? "" : options.directory + "/lgraph.log";
}

// The log names users and databases, and a crash report quotes statements.
void close_to_others(int descriptor) {
  struct stat status{};
  if (::fstat(descriptor, &status) == 0 && S_ISREG(status.st_mode))
    ::fchmod(descriptor, status.st_mode & (S_IRWXU | S_IRWXG));
}

Output make_output(spdlog::sink_ptr sink) {
  auto writer = std::make_shared<spdlog::details::thread_pool>(kMaxQueuedLines, 1, [] {
    pthread_setname_np(pthread_self(), "trace");
    use_signal_stack();
  });
  return {writer, configured(std::make_shared<spdlog::async_logger>("graft", std::move(sink), writer,
                                                                    spdlog::async_overflow_policy::overrun_oldest))};
}

}  // namespace

bool trace_enabled(TraceLevel level) {
  const State& s = state();
  if (s.has_sink.load(std::memory_order_acquire)) return level >= s.sink_level;
  return level >= s.level.load(std::memory_order_relaxed);
}

void trace_line(TraceLevel level, std::string_view component, std::string_view text) {
  State& s = state();
  if (!trace_enabled(level)) return;
  if (s.has_sink.load(std::memory_order_acquire)) {
    s.sink(level, component, text);
    return;
  }
  if (!s.outputs) {  // no trace_setup, as in a test
    static const std::shared_ptr<spdlog::logger> fallback =
        configured(std::make_shared<spdlog::logger>("graft", std::make_shared<spdlog::sinks::stderr_sink_mt>()));
    fallback->log(to_spdlog(level), "[{}] {}", component, text);
    return;
  }
  const std::string line =
      !s.json ? fmt::format("[{}] {}", component, text)
              : fmt::format(R"("component":"{}","message":{})", component,
                            nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  for (const Output& output : *s.outputs) output.logger->log(to_spdlog(level), "{}", line);
}

void trace_line_limited(TraceLevel level, std::string_view component, std::string_view kind, std::string_view text) {
  State& s = state();
  if (!s.has_sink.load(std::memory_order_acquire)) {
    MutexLock lock(s.mutex);
    LinesOfKind& lines = s.limited[std::string(kind)];
    lines = {lines.count + 1, level, std::string(component), std::string(text)};
    if (lines.count > kMaxLinesOfKind) return;
  }
  trace_line(level, component, text);
}

void trace_suppressed() {
  State& s = state();
  std::map<std::string, LinesOfKind> limited;
  {
    MutexLock lock(s.mutex);
    limited.swap(s.limited);
  }
  for (const auto& [kind, lines] : limited) {
    if (lines.count <= kMaxLinesOfKind) continue;
    trace(lines.level, lines.component, "{} similar lines were left out in the past minute, the last one: {}",
          lines.count - kMaxLinesOfKind, lines.last);
  }
  if (!s.outputs) return;
  size_t drops = 0;
  for (const Output& output : *s.outputs) drops += output.writer->overrun_counter();
  if (const size_t before = s.drops_reported.exchange(drops); drops > before)
    trace(TraceLevel::kWarning, "server", "{} lines were dropped: the terminal or log_dir was too slow",
          drops - before);
}

void trace_flush() {
  const State& s = state();
  if (!s.outputs) return;
  for (const Output& output : *s.outputs) {
    output.logger->flush();  // once this request leaves the queue, all earlier lines are written
    const auto deadline = std::chrono::steady_clock::now() + kFlushTimeout;
    while (output.writer->queue_size() > 0 && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

void trace_as_json() { state().json = true; }

Status trace_setup(const TraceOptions& options) {
  std::vector<spdlog::sink_ptr> sinks;
  if (options.terminal) sinks.push_back(std::make_shared<spdlog::sinks::stderr_sink_mt>());
  if (!options.directory.empty()) {
    try {
      spdlog::file_event_handlers events;
      events.after_open = [](const spdlog::filename_t&, std::FILE* file) { close_to_others(::fileno(file)); };
      sinks.push_back(std::make_shared<spdlog::sinks::rotating_file_sink_mt>(log_file(options), kFileBytes, kFilesKept,
                                                                             /*rotate_on_open=*/false, events));
    } catch (const spdlog::spdlog_ex& e) {
      return Error{ErrorCode::kIo, "log_dir " + options.directory + " cannot be written: " + e.what()};
    }
  }
  State& s = state();
  s.outputs.emplace();
  for (spdlog::sink_ptr& sink : sinks) s.outputs->push_back(make_output(std::move(sink)));
  s.level.store(options.level);
  return {};
}

CrashReportOptions crash_report_options(std::string program, const TraceOptions& options) {
  return {std::move(program), log_file(options), options.terminal, state().json};
}

void trace_sink(Sink sink, TraceLevel level) {
  State& s = state();
  s.has_sink.store(false, std::memory_order_release);
  s.sink = std::move(sink);
  s.sink_level = level;
  s.has_sink.store(s.sink != nullptr, std::memory_order_release);
}

}  // namespace graft::env
