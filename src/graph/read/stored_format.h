#pragma once

// Which of the cluster's formats (replication/members/format.h) a graph may be written in. Every member derives index
// entries by itself, so a new way to derive them has to wait until the programs of all members know it.
//
// No client writes in the formats below. They decide how the log of an older release is replayed: that has to give the
// state sums which the log records, and pages which that release can still read.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "graph/read/view.h"

namespace graft::graph {

inline constexpr std::string_view kClusterIdentityKey = "cluster/identity";
inline constexpr std::string_view kClusterFormatKey = "cluster/format";

inline constexpr uint8_t kFormatWithAnalysisVersions = 3;
inline constexpr uint8_t kFormatWithLongKeys = 3;
inline constexpr uint8_t kFormatWithDatabases = 3;
inline constexpr uint8_t kFormatWithHistory = 3;
inline constexpr uint8_t kFormatWithPackedPostings = 4;
inline constexpr uint8_t kFormatWithIndexOptionsInHistory = 4;
inline constexpr uint8_t kFormatWithSparedRecords = 4;
inline constexpr uint8_t kFormatWithRowPages = 4;
inline constexpr uint8_t kFormatWithPackedPages = 4;
inline constexpr uint8_t kFormatWithCopiedReceipts = 5;
inline constexpr uint8_t kFormatWithManyDropped = 5;
inline constexpr uint8_t kFormatWithOrigins = 6;
inline constexpr uint8_t kFormatWithSearchTerms = 5;
inline constexpr uint8_t kFormatWithDateTimeWords = 5;
inline constexpr uint8_t kFormatWithBytesAsLists = 5;
inline constexpr uint8_t kFormatWithLuceneTerms = 5;
inline constexpr uint8_t kFormatWithCompactTexts = 7;
inline constexpr uint8_t kFormatWithShortLeaves = 7;
inline constexpr uint8_t kFormatWithSortedBuilds = 7;
inline constexpr uint8_t kFormatWithProvenRulesInHistory = 8;
inline constexpr uint8_t kFormatWithKeptBacklogs = 8;
inline constexpr uint8_t kFormatWithSymbolCensus = 8;
inline constexpr uint8_t kFormatWithTightExtents = 9;

// A graph that has never belonged to a cluster, such as one being imported, has no older programs to wait for.
inline uint8_t writable_format(const GraphView& view) {
  const std::string record = view.system_record(kClusterFormatKey);
  if (!record.empty()) return static_cast<uint8_t>(record[0]);
  return view.system_record(kClusterIdentityKey).empty() ? UINT8_MAX : 1;
}

inline bool may_write_format(const GraphView& view, uint8_t format) { return writable_format(view) >= format; }

// The refusal of `what`, such as "READ HISTORY", while the graph may not be written in `format`.
inline Error format_is_too_old(std::string_view what, uint8_t format) {
  return {ErrorCode::kUnsupported, std::string(what) + " needs format " + std::to_string(format) +
                                       ": upgrade all members, and call db.bolt.releaseFormat() if it is held"};
}

}  // namespace graft::graph
