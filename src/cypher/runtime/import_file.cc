#include "cypher/runtime/import_file.h"

#include <absl/strings/match.h>

#include <algorithm>
#include <any>
#include <cstring>

#include "cypher/runtime/export_owners.h"
#include "cypher/runtime/import_hosts.h"
#include "cypher/runtime/kept_effects.h"
#include "cypher/runtime/query_context.h"
#include "env/percent_encoding.h"
#include "graph/access/access_rights.h"

namespace graft::cypher {
namespace {

[[noreturn]] void refuse_import(const std::string& message) { throw_error(ErrorCode::kExternalResource, message); }

// The part of a file URL that names the file, relative to the import directory.
std::string path_of(const std::string& url) {
  const size_t colon = url.find(':');
  if (colon == std::string::npos)
    refuse_import("Invalid URL '" + url + "': no protocol: " + url + ". Write file:///" + url +
                  " for a file in the import directory");
  const std::string scheme = url.substr(0, colon);
  if (scheme != "file" && scheme != "FILE") {
    refuse_import("Cannot load from URL '" + url + "': only file:, http: and https: URLs are read, and " + scheme +
                  " is not supported; put the file into the import directory of the server");
  }
  std::string rest = url.substr(colon + 1);
  if (rest.starts_with("//")) {
    rest.erase(0, 2);
    if (!rest.starts_with("/"))
      refuse_import("Cannot load from URL '" + url +
                    "': file URL may not contain an authority section (i.e. it should be 'file:///')");
  }
  if (rest.find('?') != std::string::npos)
    refuse_import("Cannot load from URL '" + url + "': file URL may not contain a query component");
  std::optional<std::string> path = env::strictly_percent_decoded(rest);
  if (!path || path->contains('\0'))
    refuse_import("Invalid URL '" + url + "': '%' must be followed by two hexadecimal digits");
  return *std::move(path);
}

// Throws if .. leads out of the directory.
void check_steps(const std::string& path, const std::string& url) {
  int depth = 0;
  for (size_t at = 0; at <= path.size();) {
    const size_t end = std::min(path.find('/', at), path.size());
    const std::string_view step = std::string_view(path).substr(at, end - at);
    if (step == "..") {
      --depth;
    } else if (!step.empty() && step != ".") {
      ++depth;
    }
    if (depth < 0)
      refuse_import("Cannot load from URL '" + url + "': file URL points outside configured import directory");
    at = end + 1;
  }
}

using DownloadedBytes = std::shared_ptr<const std::string>;

class DownloadedFile final : public env::File {
 public:
  explicit DownloadedFile(DownloadedBytes bytes) : bytes_(std::move(bytes)) {}
  Status read_at(uint64_t offset, char* out, size_t n) override {
    if (offset > bytes_->size() || n > bytes_->size() - offset) return Error{ErrorCode::kIo, "read beyond the end"};
    std::memcpy(out, bytes_->data() + offset, n);
    return {};
  }
  Result<uint64_t> size() override { return uint64_t{bytes_->size()}; }
  Result<const char*> map(uint64_t) override { return bytes_->c_str(); }
  Status write_at(uint64_t, std::string_view) override { return read_only(); }
  Status sync() override { return read_only(); }
  Status truncate(uint64_t) override { return read_only(); }

 private:
  static Error read_only() { return {ErrorCode::kIo, "a download can only be read"}; }
  const DownloadedBytes bytes_;
};

// Kept for a write's retry after a conflict, which then gets the same bytes without another request.
struct KeptDownload {
  std::string url;
  DownloadedBytes bytes;
};

// Keeps only a limited amount, because a statement's downloads together may far exceed its memory.
void keep_download(const ExecutionOptions& options, const KeptDownload& download) {
  constexpr size_t kMaxKept = 1000;
  if (options.effects == nullptr || options.effects->size() >= kMaxKept) return;
  uint64_t earlier_bytes = 0;
  for (const std::any& effect : *options.effects) {
    if (const auto* kept = std::any_cast<KeptDownload>(&effect)) earlier_bytes += kept->bytes->capacity();
  }
  if (earlier_bytes + download.bytes->capacity() > options.memory_budget_bytes / 4) return;
  keep_effect(options, download);
}

ImportFile download(QueryContext& context, const std::string& url) {
  const ImportHosts* hosts = context.options().import_hosts;
  if (hosts == nullptr) {
    refuse_import(
        "Cannot load from URL '" + url +
        "': no import_hosts are configured on this server (lgraph.json). List the hosts that files may be loaded "
        "from, or put the file into the import_directory");
  }
  context.refuse_briefly();
  const auto is_same = [&](const KeptDownload& kept) { return kept.url == url; };
  if (const auto* kept = take_kept_effect<KeptDownload>(context.options(), is_same))
    return {std::make_unique<DownloadedFile>(kept->bytes), url};
  const uint64_t memory = context.options().memory_budget_bytes;
  env::Download got = hosts->downloader->get(
      {url, hosts->allowed, std::min(hosts->max_bytes, memory), hosts->timeout, [&context] { context.check(); }});
  context.check();
  const std::string failed = "Couldn't load the external resource at: " + url;
  switch (got.outcome) {
    case env::Download::kDone: break;
    case env::Download::kNotAllowed:
      refuse_import("Cannot load from URL '" + url + "': " + got.detail +
                    " is not among the import_hosts (lgraph.json)");
    case env::Download::kTooLarge:
      refuse_import(
          failed + " (it is larger than " + std::to_string(std::min(hosts->max_bytes, memory) >> 20) + " MiB: see " +
          std::string(memory < hosts->max_bytes ? context.options().memory_setting : "import_download_mb") + ")");
    case env::Download::kTooSlow: refuse_import(failed + " (it took longer than import_download_timeout_s)");
    case env::Download::kFailed: refuse_import(failed + " (" + got.detail + ")");
  }
  const auto bytes = std::make_shared<const std::string>(std::move(got.body));
  if (context.ground().transaction != nullptr) keep_download(context.options(), {url, bytes});
  return {std::make_unique<DownloadedFile>(bytes), url};
}

}  // namespace

std::unique_ptr<env::File> file_in_memory(std::string bytes) {
  return std::make_unique<DownloadedFile>(std::make_shared<const std::string>(std::move(bytes)));
}

ImportFile open_import(QueryContext& context, const std::string& reader, const std::string& url) {
  const graph::AccessRights* rights = context.options().procedure_context.rights;
  if (rights != nullptr && !rights->allows(graph::PrivilegeAction::kLoad))
    throw_error(ErrorCode::kForbidden, "LOAD on URL '" + url + "' is not allowed for " + rights->description() + ".");
  if (absl::StartsWithIgnoreCase(url, "http:") || absl::StartsWithIgnoreCase(url, "https:"))
    return download(context, url);
  const ImportDirectory* directory = context.options().imports;
  if (directory == nullptr) {
    refuse_import(
        reader +
        " is not allowed: no import_directory is configured on this server (lgraph.json). Set it to the folder "
        "that files may be loaded from");
  }
  const std::string relative = path_of(url);
  check_steps(relative, url);
  const std::string path = directory->path + "/" + relative;
  const Result<std::string> root = directory->files->real_path(directory->path);
  if (!root.ok()) refuse_import("The import_directory cannot be read: " + root.error().message);
  const Result<std::string> real = directory->files->real_path(path);
  if (!real.ok()) refuse_import("Couldn't load the external resource at: " + url + " (" + real.error().message + ")");
  if (!real->starts_with(*root + "/") && *root != "/")
    refuse_import("Cannot load from URL '" + url + "': file URL points outside configured import directory");
  auto file = directory->files->open(*real, env::OpenMode::kRead);
  if (!file.ok()) refuse_import("Couldn't load the external resource at: " + url + " (" + file.error().message + ")");
  if (const Status plain = ExportOwners::check_not_reserved(real->substr(root->size())); !plain.ok())
    throw_error(plain.error());
  if (rights != nullptr) {
    const size_t slash = real->rfind('/');
    const Result<bool> allowed = ExportOwners(*directory->files, real->substr(0, slash), context.view())
                                     .may_read(*rights, real->substr(slash + 1), **file);
    if (!allowed.ok()) refuse_import("The owner of '" + url + "' cannot be read: " + allowed.error().message);
    if (!*allowed) {
      throw_error(ErrorCode::kForbidden,
                  "The file '" + url + "' is an export that may hold data which " + rights->description() +
                      " may not read. An operator can share the file by copying it to another name.");
    }
  }
  return {std::move(file).value(), *real};
}

}  // namespace graft::cypher
