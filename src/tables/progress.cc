#include "tables/progress.h"

#include <cstdio>

#include <fmt/format.h>

#include "base/readable_bytes.h"
#include "base/user_text.h"
#include "env/duration_text.h"
#include "env/posix/terminal.h"

namespace graft::tools {

std::string count_text(uint64_t count) { return fmt::format("{}", fmt::group_digits(count)); }

std::string counted(uint64_t count, const char* noun) {
  return fmt::format("{} {}{}", count_text(count), noun, count == 1 ? "" : "s");
}

Progress::~Progress() {
  if (shown_.count() > 0 && env::terminal_columns() > 0) std::fputs("\r\x1b[K", stderr);
}

void Progress::advance(uint64_t amount) {
  static const bool on_terminal = env::terminal_columns() > 0;
  done_ += amount;
  if (elapsed() - shown_ < std::chrono::milliseconds(on_terminal ? 100 : 10'000)) return;
  shown_ = elapsed();
  const std::string text = escape_controls(line(shown_));
  if (on_terminal) std::fprintf(stderr, "\r%s\x1b[K", text.substr(0, env::terminal_columns() - 1).c_str());
  else std::fprintf(stderr, "%s\n", text.c_str());
}

std::string Progress::line(env::Duration elapsed) const {
  constexpr size_t kBarWidth = 20;
  const auto amount = [this](uint64_t n) {
    return unit_ == Unit::kBytes ? readable_bytes(n) : count_text(n) + " rows";
  };
  const double rate = static_cast<double>(done_) / std::chrono::duration<double>(elapsed).count();
  const std::string so_far = fmt::format("{}, {}/s", amount(done_), amount(static_cast<uint64_t>(rate)));
  if (done_ == 0 || done_ > total_) return title_ + "  " + so_far;
  const double part = static_cast<double>(done_) / static_cast<double>(total_);
  std::string text =
      fmt::format("{} [{:-<{}}] {:.0f}%  {}", title_, std::string(static_cast<size_t>(part * kBarWidth), '#'),
                  kBarWidth, 100 * part, so_far);
  // The first moments say little about the pace.
  if (part >= 0.02 && elapsed >= std::chrono::seconds(1))
    text += fmt::format(", {} left",
                        env::duration_text(std::chrono::duration_cast<env::Duration>(elapsed * (1 / part - 1))));
  return text;
}

}  // namespace graft::tools
