#include "server/http/page.h"

#include <fmt/format.h>

#include "base/checksum.h"
#include "env/input/decompressor.h"
#include "env/trace.h"

namespace graft::server {
namespace {

constexpr std::string_view kIndex = "index.html";
constexpr std::string_view kTitle = "<title>Graft</title>";

std::string type_of(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> kTypes[] = {{".html", "text/html; charset=utf-8"},
                                                                      {".js", "text/javascript; charset=utf-8"},
                                                                      {".css", "text/css; charset=utf-8"},
                                                                      {".svg", "image/svg+xml"},
                                                                      {".png", "image/png"}};
  for (const auto& [ending, type] : kTypes) {
    if (name.ends_with(ending)) return std::string(type);
  }
  return "application/octet-stream";
}

}  // namespace

Page::Page(env::FileSystem& files, const std::string& folder) {
  if (!folder.empty()) {
    if (read_folder(files, folder)) return;
    env::trace(env::TraceLevel::kWarning, "http",
               "'web' is {}, which does not contain Graft's page; serving the built-in one", folder);
  }
  for (const PageFile& file : embedded_page())
    add(std::string(file.name), std::string(file.content), file.name != kIndex);
}

bool Page::read_folder(env::FileSystem& files, const std::string& folder) {
  Result<std::string> index = files.read_file(folder + "/" + std::string(kIndex));
  if (!index.ok() || index->find(kTitle) == std::string::npos) return false;
  for (const std::string prefix : {"", "assets/"}) {  // the layout of the page's build output
    const auto names = files.list(folder + "/" + prefix);
    if (!names.ok()) continue;
    for (const std::string& name : *names) {
      Result<std::string> content = files.read_file(folder + "/" + prefix + name);
      if (content.ok()) add(prefix + name, std::move(*content), false);
    }
  }
  return true;
}

Page::File Page::File::of(std::string_view name, std::string content, bool compressed) {
  std::string tag = fmt::format("\"{:016x}\"", checksum64(content));
  return {std::move(content), type_of(name), std::move(tag), compressed};
}

Result<std::string> Page::File::decompressed() const {
  constexpr size_t kStepBytes = 64 << 10, kMaxBytes = 32 << 20;
  GRAFT_CHECK(compressed);
  const std::unique_ptr<env::Decompressor> gzip = env::Decompressor::create(env::Compression::kGzip);
  std::string plain;
  for (std::string_view in = content; plain.size() < kMaxBytes;) {
    plain.resize(plain.size() + kStepBytes);
    std::span<char> out = std::span(plain).last(kStepBytes);
    GRAFT_TRY_ASSIGN(const bool has_ended, gzip->step(&in, &out));
    plain.resize(plain.size() - out.size());
    if (has_ended) return plain;
    if (!out.empty()) break;
  }
  return Error{ErrorCode::kCorruption, "the file is incomplete or too large"};
}

void Page::add(const std::string& name, std::string content, bool compressed) {
  files_.emplace(name, File::of(name, std::move(content), compressed));
}

const Page::File* Page::find(std::string_view name) const {
  const auto found = files_.find(name.empty() ? kIndex : name);
  return found == files_.end() ? nullptr : &found->second;
}

}  // namespace graft::server
