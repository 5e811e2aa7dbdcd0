#include "env/disk_use.h"

#include <utility>

#include "base/work_meter.h"

namespace graft::env {
namespace {

constinit thread_local DiskUse* scoped_disk_use = nullptr;
constinit thread_local int64_t all_page_faults = 0;

}  // namespace

DiskUseScope::DiskUseScope(DiskUse* sum) : outer_(std::exchange(scoped_disk_use, sum)) {}
DiskUseScope::~DiskUseScope() { scoped_disk_use = outer_; }

void note_page_faults(int64_t pages, Duration wait) {
  all_page_faults += pages;
  if (scoped_disk_use != nullptr) *scoped_disk_use += {pages, wait};
  WorkMeter::check_at_next_step();  // one fault takes longer than all steps between two checks
}

void note_written_bytes(int64_t bytes) {
  if (scoped_disk_use != nullptr) scoped_disk_use->written_bytes += bytes;
}

int64_t thread_page_faults() { return all_page_faults; }

}  // namespace graft::env
