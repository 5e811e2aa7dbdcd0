#pragma once

// The facts about a committed Raft entry that backups need.

#include <optional>
#include <string_view>

#include "env/clock.h"
#include "raft/raft_node.h"

namespace graft::backup {

// Empty for Raft's own entry at the beginning of a term.
std::string_view envelope_bytes(const raft::LogEntry& entry);

// When the leader created the entry. Returns nullopt for Raft's own entries and those of format 1.
std::optional<env::Duration> time_of(const raft::LogEntry& entry);

// Whether the entry may change the state but has no timestamp, which is the case for commits in format 1.
bool is_untimed_commit(const raft::LogEntry& entry);

// An entry's checksum is the same on all members of a cluster. Manifests store the checksum of their last entry.
uint64_t entry_checksum(const raft::LogEntry& entry);

}  // namespace graft::backup
