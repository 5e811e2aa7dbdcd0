#pragma once

// A member's Prometheus metrics. Any role; an update takes a few nanoseconds.

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>

namespace graft::replication {

class MemberMetrics {
 public:
  MemberMetrics();

  prometheus::Registry registry;

  prometheus::Histogram& log_sync;    // seconds
  prometheus::Histogram& checkpoint;  // seconds
  prometheus::Counter& elections;

  // Bytes, measured twice a second.
  prometheus::Gauge& pages_in_memory;
  prometheus::Gauge& pages_of_old_versions;
  prometheus::Gauge& pages_changed;
  prometheus::Gauge& page_file;
  prometheus::Gauge& log;
  prometheus::Gauge& disk_free;
  prometheus::Gauge& disk_needed;

  // Progress of the snapshot being received; both are 0 when there is none.
  prometheus::Gauge& snapshot_size;
  prometheus::Gauge& snapshot_received;

  struct DiskWaits {  // for pages that were not in memory
    prometheus::Counter& page_faults;
    prometheus::Counter& seconds;
  };
  const DiskWaits lane_waits, apply_waits, raft_waits, other_waits;
  prometheus::Counter& checkpoint_bytes;
  prometheus::Gauge& back_pressure;
};

}  // namespace graft::replication
