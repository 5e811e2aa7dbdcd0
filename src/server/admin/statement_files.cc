#include "server/admin/statement_files.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

namespace graft::server {
namespace {

// A file of the server, or a folder with everything in it.
struct ProtectedPath {
  std::string path;
  // An operator may put the statements' folder inside this folder. Then only the entries with these prefixes stay
  // protected.
  std::vector<std::string_view> entries = {""};
  bool may_be_shared = false;  // the same holds if the statements' folder is this very folder
};

std::vector<ProtectedPath> protected_paths(const Config& c) {
  std::vector<ProtectedPath> all{
      {c.directory, {"store/", "log/", "vectors/", "temp/", "audit/", "damaged-", "set-aside-", "before-recovery-"}},
      {c.backup_to, {"backups/", "blobs/", "archive/", "leases/"}},
      {c.log_dir, {"lgraph."}, true},
      {c.audit_log_dir, {"audit."}, true},
      {c.temp_directory, {"graft-spill-"}, true},
      {"/proc"},
      {"/proc/self/exe"}};
  // A folder of the data directory may be a link to another disk.
  for (const char* folder : {"/store", "/log", "/vectors", "/temp", "/audit"}) all.push_back({c.directory + folder});
  for (const std::string& path : {c.file, c.server_key, c.server_cert, c.client_ca, c.backup_key_file, c.web})
    all.push_back({path});
  for (const OidcProvider& provider : c.oidc) all.push_back({provider.jwks_file});
  for (const char* variable : {"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE",
                               "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "AWS_CA_BUNDLE", "SSL_CERT_FILE"}) {
    if (const char* path = std::getenv(variable)) all.push_back({path});
  }
  if (const char* home = std::getenv("HOME")) all.push_back({std::string(home) + "/.aws"});
  std::erase_if(all, [](const ProtectedPath& own) { return own.path.empty(); });
  return all;
}

class StatementFiles final : public env::FileSystem {
 public:
  StatementFiles(env::FileSystem& files, const Config& config, std::string folder)
      : files_(files), protected_(protected_paths(config)), folder_(std::move(folder)) {}

  Result<std::unique_ptr<env::File>> open(const std::string& path, env::OpenMode mode) override {
    GRAFT_TRY(check(path));
    return files_.open(path, mode);
  }
  Result<std::string> read_file(const std::string& path) override {
    GRAFT_TRY(check(path));
    return files_.read_file(path);
  }
  Result<bool> exists(const std::string& path) override {
    GRAFT_TRY(check(path));
    return files_.exists(path);
  }
  Status create_directories(const std::string& directory) override {
    GRAFT_TRY(check(directory));
    return files_.create_directories(directory);
  }
  Status rename(const std::string& from, const std::string& to) override {
    GRAFT_TRY(check(from));
    GRAFT_TRY(check(to));
    return files_.rename(from, to);
  }
  Status remove(const std::string& path) override {
    GRAFT_TRY(check(path));
    return files_.remove(path);
  }
  Status remove_tree(const std::string&) override { return refusal(); }
  Result<std::shared_ptr<void>> lock(const std::string&) override { return refusal(); }

  // These calls neither read nor change the content of a file.
  Result<std::vector<std::string>> list(const std::string& directory) override { return files_.list(directory); }
  Result<std::string> real_path(const std::string& path) override { return files_.real_path(path); }
  Status sync_directory(const std::string& directory) override { return files_.sync_directory(directory); }

 private:
  static Error refusal() {
    return {ErrorCode::kForbidden,
            "The path belongs to the server's own files, which no statement may read or write. Choose another path, or "
            "give import_directory and export_directory folders of their own."};
  }

  // Resolves the part of the path that exists. The result ends with a slash, so that a prefix is an ancestor.
  std::string resolved(std::string path) const {
    std::string missing;
    while (true) {
      const Result<std::string> real = files_.real_path(path.empty() ? "." : path);
      if (real.ok()) return (real->ends_with('/') ? *real : *real + "/") + missing;
      path.erase(path.find_last_not_of('/') + 1);
      if (path.empty()) return missing;
      const size_t name = path.rfind('/') + 1;
      missing.insert(0, path.substr(name) + "/");
      path.resize(name);
    }
  }

  // The paths are resolved each time, because the rotation of a certificate or key often changes a link.
  Status check(const std::string& path) const {
    const std::string target = resolved(path), folder = resolved(folder_);
    for (const ProtectedPath& own : protected_) {
      const std::string place = resolved(own.path);
      if (place.starts_with(target)) return refusal();  // a file here would block the way to the server's path
      if (!target.starts_with(place)) continue;
      const bool holds_folder = folder.starts_with(place) && (own.may_be_shared || folder != place);
      const std::string_view entry = std::string_view(target).substr(place.size());
      if (!holds_folder || std::ranges::any_of(own.entries, [&](auto prefix) { return entry.starts_with(prefix); }))
        return refusal();
    }
    return {};
  }

  env::FileSystem& files_;
  const std::vector<ProtectedPath> protected_;
  const std::string folder_;
};

}  // namespace

std::unique_ptr<env::FileSystem> files_for_statements(env::FileSystem& files, const Config& config,
                                                      std::string folder) {
  return std::make_unique<StatementFiles>(files, config, std::move(folder));
}

}  // namespace graft::server
