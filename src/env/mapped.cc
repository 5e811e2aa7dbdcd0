#include "env/mapped.h"

#include <sys/resource.h>
#include <unistd.h>

namespace graft::env {

size_t system_page_bytes() {
  static const auto bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  return bytes;
}

int64_t thread_disk_waits() {
  rusage usage{};
  return ::getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_majflt : 0;
}

}  // namespace graft::env
