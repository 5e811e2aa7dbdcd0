#include "env/mapped.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

namespace graft::env {
namespace {

char* page_of(const char* address) {
  return reinterpret_cast<char*>(reinterpret_cast<uintptr_t>(address) / system_page_bytes() * system_page_bytes());
}

}  // namespace

size_t system_page_bytes() {
  static const auto bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  return bytes;
}

void prefetch_mapped(const char* begin, size_t n) {
  char* page = page_of(begin);
  ::madvise(page, static_cast<size_t>(begin + n - page), MADV_WILLNEED);
}

std::vector<bool> mapped_pages_present(const char* begin, size_t n) {
  char* page = page_of(begin);
  size_t bytes = static_cast<size_t>(begin + n - page);
  std::vector<unsigned char> present((bytes + system_page_bytes() - 1) / system_page_bytes());
  if (::mincore(page, bytes, present.data()) != 0) return {};
  std::vector<bool> out(present.size());
  for (size_t i = 0; i < present.size(); ++i) out[i] = (present[i] & 1) != 0;
  return out;
}

int64_t thread_disk_waits() {
  rusage usage{};
  return ::getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_majflt : 0;
}

}  // namespace graft::env
