#pragma once

// Attributes the use of the page file to the work that runs on a thread.

#include <cstdint>

#include "env/clock.h"

namespace graft::env {

struct DiskUse {
  int64_t page_faults = 0;    // pages that were not in memory when the work needed them
  Duration wait{0};           // for those pages
  int64_t written_bytes = 0;  // of changed pages, which a checkpoint has to write

  DiskUse& operator+=(const DiskUse& more) {
    return *this = {page_faults + more.page_faults, wait + more.wait, written_bytes + more.written_bytes};
  }
  DiskUse operator-(const DiskUse& less) const {
    return {page_faults - less.page_faults, wait - less.wait, written_bytes - less.written_bytes};
  }
};

// During its lifetime, the thread's use of the disk is added to `sum`. Only the innermost scope counts.
class DiskUseScope {
 public:
  explicit DiskUseScope(DiskUse* sum);
  ~DiskUseScope();
  DiskUseScope(const DiskUseScope&) = delete;
  DiskUseScope& operator=(const DiskUseScope&) = delete;

 private:
  DiskUse* const outer_;
};

void note_page_faults(int64_t pages, Duration wait);
void note_written_bytes(int64_t bytes);  // negative: a changed page was discarded
int64_t thread_page_faults();            // since the thread began, in all scopes

}  // namespace graft::env
