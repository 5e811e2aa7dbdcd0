#pragma once

// What the terms of a full-text index depend on besides the text: the revision of our analyzers, and the libraries
// behind them. An index records both, and is rebuilt when the cluster has others. It goes on answering meanwhile: the
// new postings are built in slices in a successor, which has an id and pages of its own and takes the index's place
// when it is complete (docs/adr/0018-analysis-versions.md).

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
  uint64_t epoch = 0;     // counts changes of `libraries`: what a member indexed in between has to be done again too
  bool operator==(const AnalysisVersion&) const = default;
};

void encode_analysis(const AnalysisVersion& version, ByteWriter* out);
AnalysisVersion decode_analysis(ByteReader* in);

// The system record in which the leader notes the libraries of the members, once they have differed.
inline constexpr std::string_view kClusterAnalysisKey = "cluster/text-analysis";
// The version for new indexes: the newest revision that the cluster's format allows.
AnalysisVersion cluster_analysis(const GraphView& view);

AnalysisVersion analysis_of(const IndexDefinition& index);
void set_analysis(const AnalysisVersion& version, IndexDefinition* index);  // and removes the successor

// The index that is being built to replace this one. It is kPopulating, and not listed in the catalog.
std::optional<IndexDefinition> successor_of(const IndexDefinition& index);
void set_successor(IndexId id, const AnalysisVersion& version, IndexDefinition* index);

// Whether the index is online, and neither it nor its successor has the wanted version.
bool needs_successor(const IndexDefinition& index, const AnalysisVersion& wanted);

}  // namespace graft::graph
