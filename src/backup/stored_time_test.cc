#include "env/stored_time.h"

#include <gtest/gtest.h>

#include "backup/log_entry.h"
#include "backup/manifest.h"
#include "graph/history/commit_header.h"
#include "replication/commit/envelope.h"

namespace graft::backup {
namespace {

TEST(StoredTime, AnEntryIsMalformedIfNoClockCouldShowItsTime) {
  const auto entry_at = [](uint64_t time_us) {
    return raft::LogEntry{1, 1, {}, encode_envelope(replication::Envelope{.format = 2, .time_us = time_us}), ""};
  };
  EXPECT_EQ(time_of(entry_at(env::kLatestTimeUs)), std::chrono::microseconds(env::kLatestTimeUs));
  EXPECT_EQ(time_of(entry_at(env::kLatestTimeUs + 1)), std::nullopt);
  EXPECT_EQ(replication::decode_envelope(entry_at(UINT64_MAX).data).error().code, ErrorCode::kCorruption);
}

TEST(StoredTime, SoIsAManifest) {
  Manifest manifest;
  manifest.last_entry_time_us = env::kLatestTimeUs;
  EXPECT_TRUE(decode_manifest(encode_manifest(manifest)).ok());
  manifest.last_entry_time_us++;
  EXPECT_EQ(decode_manifest(encode_manifest(manifest)).error().message, "malformed line last-entry-time");
}

TEST(StoredTime, SoIsTheHeaderOfACommit) {
  const auto is_read = [](uint64_t time_us) {
    std::string bytes;
    graph::encode_header({.time_us = time_us}, {}, &bytes);
    return graph::decode_header(bytes).has_value();
  };
  EXPECT_TRUE(is_read(env::kLatestTimeUs));
  EXPECT_FALSE(is_read(env::kLatestTimeUs + 1));
}

}  // namespace
}  // namespace graft::backup
