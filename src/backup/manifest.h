#pragma once

// A manifest describes one backup completely: it refers to blobs, never to another backup.

#include <optional>
#include <string>
#include <vector>

#include "backup/pages.h"
#include "env/clock.h"
#include "replication/commit/bookmark.h"
#include "replication/commit/envelope.h"

namespace graft::backup {

// A state of a cluster, and when it was current.
struct Moment {
  env::Duration time{0};  // since 1970
  replication::Position position;
};
std::string time_text(env::Duration time);   // "2026-01-31T12:00:00.123Z"
std::string describe(const Moment& moment);  // the time, and the bookmark in parentheses

// "20260131T120000.123Z_<cluster>_<epoch>_<log index>": names sort by time.
std::string backup_name(const Moment& moment);
std::optional<Moment> parse_backup_name(const std::string& name);

// The pages from one key up to the first key of the next slice.
struct Slice {
  PageKey first;
  std::string list;                // the blob with its page list
  std::vector<std::string> packs;  // blobs that together hold every listed page, and perhaps outdated ones
  uint64_t bytes = 0;              // of the listed pages
  uint64_t packed_bytes = 0;       // of the pages in the packs
  bool has_pack_named_by_pages = false;
};

struct ListedDatabase {
  std::string name;
  uint64_t number = 0, nodes = 0, relationships = 0;
};

struct Manifest {
  Moment moment;
  replication::ChainMark mark;  // the log continues from it
  uint64_t format = 0;          // the cluster's: replication::FormatVersion
  std::string sums;             // the state sums, as text
  uint64_t nodes = 0, relationships = 0;
  uint64_t bytes = 0;        // of all pages; an estimate until they have been listed
  uint64_t added_bytes = 0;  // what this backup wrote to the repository, compressed
  // Older programs leave these three 0.
  uint64_t unconfirmed = 0;         // 1: no leader confirmed that the member was up to date, so the state may be older
  uint64_t last_entry = 0;          // entry_checksum of the log entry at `moment`; 0: unknown
  uint64_t last_entry_time_us = 0;  // of that entry, by the leader's clock; 0: unknown
  std::vector<ListedDatabase> databases;  // by name; empty: an older program took the backup, and left them out
  // 1: the pages are those of a cluster with no users, whose `default` is the one listed database. `moment` then names
  // a cluster that is derived from the real one and the database's name, so that the backups form a series of their
  // own.
  uint64_t one_database = 0;
  std::string database_record;       // with one_database: the record of that `default`, if it is not as new
  std::vector<std::string> lineage;  // with one_database: see graph::Lineage; empty if an older program made the backup
  std::string denials;               // with one_database: those that a copy inherits (graph::encode_denials)
  std::vector<Slice> slices;

  const ListedDatabase* find_database(std::string_view name) const;  // null: it is not listed
};

std::string encode_manifest(const Manifest& manifest);
// kCorruption; kUnsupported: written by a newer program.
Result<Manifest> decode_manifest(std::string_view text);

}  // namespace graft::backup
