#include "replication/recovery/start_file.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/checked_text.h"
#include "env/file_replacement.h"
#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr std::string_view kStartMagic = "graft start 1";
constexpr std::string_view kFileName = "/start";

}  // namespace

std::string encode_start_record(const StartRecord& record) {
  env::TextLines lines;
  for (const uint64_t start : record.starts) lines.emplace_back("start", fmt::format("{}", start));
  if (!record.identity.empty()) lines.emplace_back("file", record.identity);
  if (!record.doubt.empty()) lines.emplace_back("doubt", record.doubt);
  return env::encode_checked_text(kStartMagic, lines);
}

Result<StartRecord> decode_start_record(std::string_view text) {
  GRAFT_TRY_ASSIGN(const env::TextLines lines, env::decode_checked_text(kStartMagic, text));
  StartRecord record;
  for (const auto& [key, value] : lines) {
    uint64_t start = 0;
    if (key == "file") {
      record.identity = value;
    } else if (key == "doubt") {
      record.doubt = value;
    } else if (key == "start" && env::parse_text_number(value, &start)) {
      record.starts.push_back(start);
    } else {
      return Error{ErrorCode::kCorruption, fmt::format("not a file of starts: {} {}", key, value)};
    }
  }
  return record;
}

Result<StartFile> StartFile::open(env::FileSystem& fs, env::DiskMeter* disk, std::string directory) {
  StartFile file(fs, disk, std::move(directory));
  const std::string path = file.directory_ + std::string(kFileName);
  GRAFT_TRY_ASSIGN(const bool exists, fs.exists(path));
  if (!exists) return file;
  GRAFT_TRY_ASSIGN(const std::string text, fs.read_file(path));
  Result<StartRecord> record = decode_start_record(text);
  if (!record.ok()) {
    env::trace(env::TraceLevel::kWarning, "replica", "{} is damaged: {}", path, record.error().message);
    return file;
  }
  file.record_ = std::move(*record);
  return file;
}

Result<std::string> StartFile::identity_of(const std::string& path) const {
  return disk_ == nullptr ? Result<std::string>(std::string()) : disk_->file_identity(path);
}

Status StartFile::begin(uint64_t start, bool has_promised) {
  StartRecord record = record_;
  if (!record.identity.empty() && has_promised) {
    GRAFT_TRY_ASSIGN(const std::string identity, identity_of(directory_ + std::string(kFileName)));
    if (!identity.empty() && identity != record.identity)
      record.doubt = fmt::format("the files in {} were copied, or restored from a backup", directory_);
  }
  record.starts.insert(record.starts.begin(), start);
  record.starts.resize(std::min(record.starts.size(), kMaxStarts));
  return write(std::move(record));
}

Status StartFile::begin_anew(uint64_t start) { return write({.starts = {start}, .identity = {}, .doubt = {}}); }

Status StartFile::set_doubt(std::string doubt) {
  StartRecord record = record_;
  std::ranges::replace(doubt, '\n', ' ');
  record.doubt = std::move(doubt);
  return write(std::move(record));
}

Status StartFile::write(StartRecord record) {
  const auto with_own_identity = [&](const std::string& temporary) -> Result<std::string> {
    GRAFT_TRY_ASSIGN(record.identity, identity_of(temporary));
    return encode_start_record(record);
  };
  GRAFT_TRY(env::replace_file_with(*fs_, directory_ + std::string(kFileName), with_own_identity));
  record_ = std::move(record);
  return {};
}

}  // namespace graft::replication
