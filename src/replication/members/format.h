#pragma once

// The format of persistent data exchanged between members: Raft entries, change sets, and pages in snapshots. Each
// program reads all formats up to its newest one. The cluster writes in the one that its state names (cluster_format);
// the leader raises that when every member's program can read more. Clients can write only from kPreviousFormat on, so
// older formats matter only to the replay of old logs. docs/internals/adr/0011-format-versions.md
//
//   1  the initial format
//   2  entries carry a timestamp, and commits their user and graph; large change sets come in parts
//   3  full-text indexes record the version of their analysis and are rebuilt in place; text indexes take long strings;
//      there are several databases
//   4  the history tells indexes apart by their options too
//   5  text and point indexes hold search terms (graph/search/search_terms.h); copies have receipts; a name keeps more
//      dropped databases; erasures
//   6  stored statements; origins; erasures keep later history; users' identities; databases' default languages
//   7  divided column pages; compressed texts; short leaves; sorted index builds; repacking; packs named by their pages
//   8  the history records a rule when it is proven; copies keep the backlogs of triggers; jobs are marked as waiting;
//      unused symbol tables are freed; open transactions continue on the next leader
//   9  the history records which statement a batch belongs to; properties hold maps and nested lists
//  10  an undo protects the history; the privilege READ HISTORY
//  11  closed rules share their keys; the history records all that a commit has undone, and whether triggers see it;
//      jobs have schedules; a database's reads can be linearizable; the privilege SHOW USER CREDENTIALS

#include <cstdint>
#include <string>

#include "base/error.h"

namespace graft::replication {

using FormatVersion = uint8_t;

inline constexpr FormatVersion kOldestFormat = 1;
// The format of the previous release, which is the oldest release whose members can run beside this one.
inline constexpr FormatVersion kPreviousFormat = 10;
extern const FormatVersion kNewestFormat;  // that this program reads and writes

// Explains that a program which reads formats up to `newest` is too old to be a member, and gives the steps.
std::string describe_old_program(FormatVersion newest);
// The error for a cluster that is held in a format before kPreviousFormat, with the steps.
Error held_old_format(FormatVersion format);

}  // namespace graft::replication
