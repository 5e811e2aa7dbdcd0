#include "replication/members/member_metrics.h"

namespace graft::replication {
namespace {

const prometheus::Histogram::BucketBoundaries kSyncBounds = {0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025,
                                                             0.05,   0.1,     0.25,   0.5,   1,      2.5,   5,    10};
const prometheus::Histogram::BucketBoundaries kCheckpointBounds = {0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 1800};

prometheus::Histogram& histogram(prometheus::Registry& registry, const char* name, const char* help,
                                 const prometheus::Histogram::BucketBoundaries& bounds) {
  return prometheus::BuildHistogram().Name(name).Help(help).Register(registry).Add({}, bounds);
}

prometheus::Gauge& gauge(prometheus::Registry& registry, const char* name, const char* help) {
  return prometheus::BuildGauge().Name(name).Help(help).Register(registry).Add({});
}

prometheus::Counter& counter(prometheus::Registry& registry, const char* name, const char* help,
                             const prometheus::Labels& labels = {}) {
  return prometheus::BuildCounter().Name(name).Help(help).Register(registry).Add(labels);
}

MemberMetrics::DiskWaits disk_waits(prometheus::Registry& registry, const char* thread) {
  return {counter(registry, "graft_page_faults_total", "Pages that a thread needed and that were not in memory.",
                  {{"thread", thread}}),
          counter(registry, "graft_disk_wait_seconds_total", "How long threads waited for pages from the disk.",
                  {{"thread", thread}})};
}

}  // namespace

MemberMetrics::MemberMetrics()
    : log_sync(histogram(registry, "graft_log_sync_seconds",
                         "How long the disk took to make entries of the Raft log durable.", kSyncBounds)),
      checkpoint(histogram(registry, "graft_checkpoint_seconds", "How long checkpoints took.", kCheckpointBounds)),
      elections(
          counter(registry, "graft_raft_elections_total", "Elections that this member has seen a leader come from.")),
      pages_in_memory(gauge(registry, "graft_pages_memory_bytes", "Pages of the graph held in memory.")),
      pages_of_old_versions(gauge(registry, "graft_pages_retained_bytes",
                                  "Of the pages in memory: those kept only for readers of older versions.")),
      pages_changed(gauge(registry, "graft_pages_dirty_bytes", "Pages changed since the last checkpoint.")),
      page_file(gauge(registry, "graft_page_file_bytes", "The size of the page file.")),
      log(gauge(registry, "graft_log_bytes", "The size of the Raft log.")),
      disk_free(gauge(registry, "graft_disk_free_bytes", "Free space on the data directory's disk.")),
      disk_needed(gauge(registry, "graft_disk_needed_bytes", "Writes are refused when less than this is free.")),
      snapshot_size(gauge(registry, "graft_snapshot_size_bytes",
                          "The size of the snapshot that this member is receiving; 0: none.")),
      snapshot_received(
          gauge(registry, "graft_snapshot_received_bytes", "How much of that snapshot has been received.")),
      lane_waits(disk_waits(registry, "lane")),
      apply_waits(disk_waits(registry, "apply")),
      raft_waits(disk_waits(registry, "raft")),
      other_waits(disk_waits(registry, "other")),
      checkpoint_bytes(
          counter(registry, "graft_checkpoint_written_bytes_total", "Bytes that checkpoints wrote to the page file.")),
      back_pressure(gauge(registry, "graft_back_pressure",
                          "1: large writes wait. 2: small writes are limited too. 3: all writes wait.")) {}

}  // namespace graft::replication
