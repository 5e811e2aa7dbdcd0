#pragma once

// Doors with which the importer's code reads a text in memory, on the calling thread.

#include "base/work_meter.h"
#include "env/file.h"
#include "env/task_runner.h"

namespace graft::tools {

class AtOnceRunner final : public env::TaskRunner {
 public:
  void post(env::Task task) override { task(); }
  env::TimerId post_after(env::Duration, env::Task) override { return 0; }
  bool cancel(env::TimerId) override { return false; }
  size_t backlog() const override { return 0; }
};

// Every path opens the same read-only text. Reading counts towards the limits of the running statement.
class OneTextFileSystem final : public env::FileSystem {
 public:
  explicit OneTextFileSystem(std::string text) : text_(std::move(text)) {}

  Result<std::unique_ptr<env::File>> open(const std::string&, env::OpenMode) override {
    return {std::make_unique<TextFile>(text_)};
  }
  Result<std::string> read_file(const std::string&) override { return text_; }
  Result<bool> exists(const std::string&) override { return true; }
  Result<std::vector<std::string>> list(const std::string&) override { return refusal(); }
  Status create_directories(const std::string&) override { return refusal(); }
  Status rename(const std::string&, const std::string&) override { return refusal(); }
  Status remove(const std::string&) override { return refusal(); }
  Status remove_tree(const std::string&) override { return refusal(); }
  Status sync_directory(const std::string&) override { return refusal(); }
  Result<std::shared_ptr<void>> lock(const std::string&) override { return refusal(); }

 private:
  static Error refusal() { return {ErrorCode::kIo, "a text in memory can only be read, and only up to its end"}; }

  struct TextFile final : env::File {
    explicit TextFile(std::string_view content) : text(content) {}
    Status read_at(uint64_t offset, char* out, size_t n) override {
      WorkMeter::steps(n);
      return offset <= text.size() && text.copy(out, n, offset) == n ? Status() : refusal();
    }
    Result<uint64_t> size() override { return text.size(); }
    Status write_at(uint64_t, std::string_view) override { return refusal(); }
    Status sync() override { return refusal(); }
    Status truncate(uint64_t) override { return refusal(); }
    Result<const char*> map(uint64_t) override { return refusal(); }

    const std::string_view text;
  };

  const std::string text_;
};

}  // namespace graft::tools
