#pragma once

// The terms of a full-text index depend on the revision of Graft's analyzers, and on the versions of ICU and Snowball.
// An index records both in its AnalysisVersion, and is rebuilt when that is outdated. The index keeps answering while
// the new postings are built, in slices, in a successor with its own id and pages. The complete successor replaces the
// index (docs/internals/adr/0018-analysis-versions.md).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/codec.h"
#include "graph/catalog/catalog.h"
#include "graph/read/view.h"
#include "graph/search/text_analyzer.h"

namespace graft::graph {

struct AnalysisVersion {
  uint8_t revision = kFirstAnalyzerRevision;
  std::string libraries;  // as text_libraries() names them; empty: unknown, or not the same on all members
  // Counts the changes of `libraries`. Even if the libraries change back, texts indexed in between need a rebuild.
  uint64_t epoch = 0;
  bool operator==(const AnalysisVersion&) const = default;
};

void encode_analysis(const AnalysisVersion& version, ByteWriter* out);
AnalysisVersion decode_analysis(ByteReader* in);

// The system record in which the leader notes the libraries of the members, once they have differed.
inline constexpr std::string_view kClusterAnalysisKey = "cluster/text-analysis";
// The version for new indexes: the newest revision that the cluster's format allows.
AnalysisVersion cluster_analysis(const GraphView& view);
// The version for a rebuild or copy of an existing index. An index from before kFirstLuceneRevision stays below that
// revision, because its applications may rely on matches that Lucene's rules would lose.
AnalysisVersion next_analysis(const IndexDefinition& index, AnalysisVersion cluster);

AnalysisVersion analysis_of(const IndexDefinition& index);
void set_analysis(const AnalysisVersion& version, IndexDefinition* index);  // also clears the index's successor

// The index that is being built to replace this one. It is kPopulating, and not listed in the catalog.
std::optional<IndexDefinition> successor_of(const IndexDefinition& index);
void set_successor(IndexId id, const AnalysisVersion& version, IndexDefinition* index);

// Whether the index is online, and neither it nor its successor has the version of next_analysis().
bool needs_successor(const IndexDefinition& index, const AnalysisVersion& cluster);

}  // namespace graft::graph
