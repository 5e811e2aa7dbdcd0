#include "env/posix/file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <span>

#include "env/mapped.h"
#include "env/memory/scratch_mapping.h"
#include "env/posix/unsized_file.h"
#include "env/trace.h"

namespace graft::env {
namespace {

Error io_error(const std::string& path, const char* operation, int error_number) {
  return Error{ErrorCode::kIo, path + ": " + operation + ": " + std::strerror(error_number)};
}

// For writes, not for sync: what a failed sync has dropped is lost, whatever the reason.
Error write_error(const std::string& path, const char* operation, int error_number) {
  Error error = io_error(path, operation, error_number);
  if (error_number == ENOSPC || error_number == EDQUOT) error.code = kNoRoom;
  return error;
}

constexpr mode_t kUsualMode = 0640;
constexpr mode_t kKeyMode = 0600;

// Private keys, and replace_file's temporary files for them, are accessible only to their owner.
bool is_key(std::string_view path) { return path.ends_with(".pem") || path.ends_with(".pem.tmp"); }

int open_retrying(const std::string& path, int flags, mode_t mode = kUsualMode) {
  // Too many open files is a temporary condition: connections end, and a write is worth waiting some seconds for.
  constexpr timespec kPause{0, 20'000'000};
  constexpr int kMaxPauses = 500;
  for (int pauses = 0;;) {
    const int fd = ::open(path.c_str(), flags | O_CLOEXEC, mode);
    if (fd >= 0) return fd;
    if (errno == EINTR) continue;
    if ((errno != EMFILE && errno != ENFILE) || pauses == kMaxPauses) return fd;
    if (pauses++ == 0) trace(TraceLevel::kWarning, "io", "{}: too many open files; trying again for 10 s", path);
    ::nanosleep(&kPause, nullptr);
  }
}

class PosixFile final : public File {
 public:
  PosixFile(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
  ~PosixFile() override {
    if (map_ != nullptr) ::munmap(map_, map_size_);
    ::close(fd_);
  }

  Status read_at(uint64_t offset, char* out, size_t n) override {
    while (n > 0) {
      const ssize_t got = ::pread(fd_, out, n, static_cast<off_t>(offset));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return io_error(path_, "read", errno);
      if (got == 0) {
        return Error{ErrorCode::kIo, path_ + ": read: the file ends at offset " + std::to_string(offset) + ", " +
                                         std::to_string(n) + " bytes before what was asked for"};
      }
      out += got;
      offset += static_cast<uint64_t>(got);
      n -= static_cast<size_t>(got);
    }
    return {};
  }

  Status write_at(uint64_t offset, std::string_view bytes) override {
    while (!bytes.empty()) {
      const ssize_t written = ::pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return write_error(path_, "write", errno);
      offset += static_cast<uint64_t>(written);
      bytes.remove_prefix(static_cast<size_t>(written));
    }
    return {};
  }

  Status sync() override {
    if (::fdatasync(fd_) != 0) return io_error(path_, "fdatasync", errno);
    return {};
  }

  Status write_back() override {
    constexpr unsigned kAll = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    int r;
    do {
      r = ::sync_file_range(fd_, 0, 0, kAll);
    } while (r != 0 && errno == EINTR);
    if (r != 0 && errno != ENOSYS && errno != EINVAL && errno != EOPNOTSUPP)
      return io_error(path_, "sync_file_range", errno);
    return {};
  }

  Status truncate(uint64_t size) override {
    int r;
    do {
      r = ::ftruncate(fd_, static_cast<off_t>(size));
    } while (r != 0 && errno == EINTR);
    if (r != 0) return write_error(path_, "truncate", errno);
    return {};
  }

  Result<uint64_t> size() override {
    struct stat info;
    if (::fstat(fd_, &info) != 0) return io_error(path_, "stat", errno);
    return static_cast<uint64_t>(info.st_size);
  }

  Result<const char*> map(uint64_t reserve) override {
    if (map_ != nullptr) {
      GRAFT_CHECK(reserve <= map_size_);
      return static_cast<const char*>(map_);
    }
    void* address = ::mmap(nullptr, reserve, PROT_READ, MAP_SHARED | MAP_NORESERVE, fd_, 0);
    if (address == MAP_FAILED) return io_error(path_, "mmap", errno);
    // A graph's pages are read at random; sequential readers call prefetch(). The kernel's
    // read-ahead of 128 KB per page would make up most of the disk's work.
    ::madvise(address, reserve, MADV_RANDOM);
    map_ = address;
    map_size_ = reserve;
    return static_cast<const char*>(map_);
  }

  bool is_cached(uint64_t offset, uint64_t n) override {
    return std::ranges::all_of(residency(offset, n), [](unsigned char page) { return (page & 1) != 0; });
  }

  std::vector<bool> cached_pages(uint64_t offset, uint64_t n) override {
    const Residency pages = residency(offset, n);
    std::vector<bool> cached(pages.size());
    for (size_t i = 0; i < pages.size(); ++i) cached[i] = (pages[i] & 1) != 0;
    return cached;
  }

  void prefetch(uint64_t offset, uint64_t n) override {
    // Linux silently cuts a request that exceeds the device's read-ahead and its largest transfer. The usual
    // read-ahead is 128 KiB.
    constexpr size_t kLongestRequest = 128 << 10;
    const std::span<char> range = mapped_from_page_start(offset, n);
    for (size_t at = 0; at < range.size(); at += kLongestRequest)
      ::madvise(&range[at], std::min(kLongestRequest, range.size() - at), MADV_WILLNEED);
  }

  Duration wait_until_cached(uint64_t offset, uint64_t n) override {
    const auto begun = std::chrono::steady_clock::now();
    const std::span<char> range = mapped_from_page_start(offset, n);
    for (size_t at = 0; at < range.size(); at += system_page_bytes()) {
      [[maybe_unused]] const char touched = *static_cast<const volatile char*>(&range[at]);
    }
    return std::chrono::steady_clock::now() - begun;
  }

  Result<std::shared_ptr<char>> map_scratch(uint64_t offset, uint64_t n) override {
    int error;
    do {  // this suffices where files are overwritten in place; scratch_mapping.h covers the other file systems
      error = ::posix_fallocate(fd_, static_cast<off_t>(offset), static_cast<off_t>(n));
    } while (error == EINTR);
    if (error != 0) return write_error(path_, "fallocate", error);
    std::shared_ptr<char> memory = map_scratch_file(fd_, offset, n);
    if (memory == nullptr) return io_error(path_, "mmap", errno);
    return memory;
  }

  Status discard(uint64_t offset, uint64_t n) override {
    const int mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    int r;
    do {
      r = ::fallocate(fd_, mode, static_cast<off_t>(offset), static_cast<off_t>(n));
    } while (r != 0 && errno == EINTR);
    if (r != 0 && errno != ENOSYS && errno != EOPNOTSUPP) return write_error(path_, "fallocate", errno);
    return {};
  }

  uint64_t disk_bytes() override {
    struct statvfs info;
    return ::fstatvfs(fd_, &info) == 0 ? uint64_t{info.f_blocks} * info.f_frsize : 0;
  }

 private:
  using Residency = std::vector<unsigned char>;

  std::span<char> mapped_from_page_start(uint64_t offset, uint64_t n) const {
    GRAFT_CHECK(offset + n <= map_size_);
    const uint64_t before = offset % system_page_bytes();
    return {static_cast<char*>(map_) + offset - before, before + n};
  }

  Residency residency(uint64_t offset, uint64_t n) const {
    const std::span<char> range = mapped_from_page_start(offset, n);
    Residency pages((range.size() + system_page_bytes() - 1) / system_page_bytes());
    if (::mincore(range.data(), range.size(), pages.data()) != 0) pages.clear();
    return pages;
  }

  const std::string path_;
  const int fd_;
  void* map_ = nullptr;
  uint64_t map_size_ = 0;
};

}  // namespace

Result<std::unique_ptr<File>> PosixFileSystem::open(const std::string& path, OpenMode mode) {
  int flags = O_RDWR;
  if (mode == OpenMode::kRead) flags = O_RDONLY | O_NONBLOCK;  // do not block on a pipe
  if (mode == OpenMode::kCreate) flags |= O_CREAT;
  if (mode == OpenMode::kCreateNew) flags |= O_CREAT | O_EXCL;
  const int fd = open_retrying(path, flags, is_key(path) ? kKeyMode : kUsualMode);
  if (fd < 0) return write_error(path, "open", errno);
  struct stat info;
  if (mode == OpenMode::kRead && (::fstat(fd, &info) != 0 || !S_ISREG(info.st_mode))) {
    ::close(fd);
    return Error{ErrorCode::kIo, path + ": open: not a regular file"};
  }
  return std::unique_ptr<File>(std::make_unique<PosixFile>(path, fd));
}

Result<std::string> PosixFileSystem::read_file(const std::string& path) {
  if (std::optional<std::string> piped = content_of_drained_pipe(path)) return *std::move(piped);
  const int fd = open_retrying(path, O_RDONLY);
  if (fd < 0) return io_error(path, "open", errno);
  PosixFile file(path, fd);
  GRAFT_TRY_ASSIGN(const uint64_t size, file.size());
  if (size == 0) return read_unsized_file(path, fd);
  std::string content(size, '\0');
  GRAFT_TRY(file.read_at(0, content.data(), content.size()));
  return content;
}

Result<bool> PosixFileSystem::exists(const std::string& path) {
  struct stat info;
  if (::stat(path.c_str(), &info) == 0) return true;
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return io_error(path, "stat", errno);
}

Result<std::vector<std::string>> PosixFileSystem::list(const std::string& directory) {
  DIR* handle = ::opendir(directory.c_str());
  if (handle == nullptr) return io_error(directory, "open directory", errno);
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* entry = ::readdir(handle)) {
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
    errno = 0;
  }
  const int failure = errno;
  ::closedir(handle);
  if (failure != 0) return io_error(directory, "read directory", failure);
  std::sort(names.begin(), names.end());
  return names;
}

Result<std::string> PosixFileSystem::real_path(const std::string& path) {
  std::error_code failure;
  const std::filesystem::path real = std::filesystem::canonical(path, failure);
  if (failure) return io_error(path, "find", failure.value());
  return real.string();
}

Result<DiskSpace> PosixFileSystem::space(const std::string& path) {
  struct statvfs info;
  if (::statvfs(path.c_str(), &info) != 0) return io_error(path, "statvfs", errno);
  return DiskSpace{uint64_t{info.f_bavail} * info.f_frsize, uint64_t{info.f_blocks} * info.f_frsize};
}

Status PosixFileSystem::create_directories(const std::string& directory) {
  std::error_code failure;
  std::filesystem::create_directories(directory, failure);
  if (failure) return write_error(directory, "create directory", failure.value());
  return {};
}

Status PosixFileSystem::rename(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return write_error(from, ("rename to " + to).c_str(), errno);
  return {};
}

Status PosixFileSystem::remove(const std::string& path) {
  if (::unlink(path.c_str()) == 0) return {};
  if (errno == EISDIR && ::rmdir(path.c_str()) == 0) return {};
  return io_error(path, "remove", errno);
}

Status PosixFileSystem::remove_tree(const std::string& path) {
  std::error_code failure;
  std::filesystem::remove_all(path, failure);
  if (failure) return io_error(path, "remove", failure.value());
  return {};
}

Status PosixFileSystem::sync_directory(const std::string& directory) {
  const int fd = open_retrying(directory, O_RDONLY | O_DIRECTORY);
  if (fd < 0) return io_error(directory, "open directory", errno);
  const int r = ::fsync(fd);
  const int failure = errno;
  ::close(fd);
  if (r != 0) return io_error(directory, "fsync", failure);
  return {};
}

// Inode numbers are reused, but are unique together with the generation, which the file system assigns to each new
// file. NFS servers identify files the same way. Only file systems that store both on disk report the generation.
Result<std::string> PosixFileSystem::file_identity(const std::string& path) {
  const int fd = open_retrying(path, O_RDONLY);
  if (fd < 0) return io_error(path, "open", errno);
  const PosixFile file(path, fd);
  struct stat status{};
  if (::fstat(fd, &status) != 0) return io_error(path, "stat", errno);
  long generation = 0;  // the kernel writes an int
  if (::ioctl(fd, FS_IOC_GETVERSION, &generation) != 0) return std::string();
  return std::to_string(status.st_ino) + "-" + std::to_string(static_cast<uint32_t>(generation));
}

Result<std::shared_ptr<void>> PosixFileSystem::lock(const std::string& path) {
  const int fd = open_retrying(path, O_RDWR | O_CREAT);
  if (fd < 0) return io_error(path, "open", errno);
  if (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
    const int failure = errno;
    ::close(fd);
    if (failure == EWOULDBLOCK) {
      return Error{ErrorCode::kUnavailable, path + ": lock: held by another process"};
    }
    return io_error(path, "lock", failure);
  }
  return std::shared_ptr<void>(std::make_shared<PosixFile>(path, fd));
}

}  // namespace graft::env
