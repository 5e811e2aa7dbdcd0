// In IndexDefinition::options, the encoded map is followed by the index's analysis version, and then by the id and the
// version of its successor, if any. An index of the first revision without a successor stores only the map.

#include "graph/search/analysis_version.h"

#include "graph/pages/layout.h"
#include "graph/read/stored_format.h"

namespace graft::graph {

namespace {

std::string_view behind_options(const IndexDefinition& index) {
  std::string_view rest = index.options;
  Value map;
  return index.kind == IndexKind::kFulltext && !rest.empty() && decode_value(&rest, &map) ? rest : std::string_view();
}

void clear_behind_options(IndexDefinition* index) {
  index->options.resize(index->options.size() - behind_options(*index).size());
}

void append_analysis(const AnalysisVersion& version, IndexDefinition* index) {
  if (index->options.empty()) encode_value(Value(), &index->options);
  ByteWriter out(&index->options);
  encode_analysis(version, &out);
}

}  // namespace

void encode_analysis(const AnalysisVersion& version, ByteWriter* out) {
  out->u8(version.revision);
  out->bytes(version.libraries);
  out->varint(version.epoch);
}

AnalysisVersion decode_analysis(ByteReader* in) {
  AnalysisVersion version;
  version.revision = in->u8();
  version.libraries = in->bytes();
  version.epoch = in->varint();
  if (version.revision < kFirstAnalyzerRevision || version.revision > kNewestAnalyzerRevision) in->fail();
  return in->ok() ? version : AnalysisVersion();
}

AnalysisVersion cluster_analysis(const GraphView& view) {
  if (!may_write_format(view, kFormatWithAnalysisVersions)) return {};
  const std::string record = view.system_record(kClusterAnalysisKey);
  ByteReader in(record);
  AnalysisVersion version = record.empty() ? AnalysisVersion{.libraries = text_libraries()} : decode_analysis(&in);
  // The record may be older than the format.
  version.revision = may_write_format(view, kFormatWithLuceneTerms)      ? kFirstLuceneRevision
                     : may_write_format(view, kFormatWithPackedPostings) ? kFirstPackedRevision
                                                                         : kFirstPackedRevision - 1;
  return version;
}

AnalysisVersion next_analysis(const IndexDefinition& index, AnalysisVersion cluster) {
  if (analysis_of(index).revision < kFirstLuceneRevision && cluster.revision >= kFirstLuceneRevision)
    cluster.revision = kFirstLuceneRevision - 1;
  return cluster;
}

AnalysisVersion analysis_of(const IndexDefinition& index) {
  ByteReader in(behind_options(index));
  return decode_analysis(&in);
}

void set_analysis(const AnalysisVersion& version, IndexDefinition* index) {
  clear_behind_options(index);
  if (version.revision != kFirstAnalyzerRevision) append_analysis(version, index);
}

std::optional<IndexDefinition> successor_of(const IndexDefinition& index) {
  ByteReader in(behind_options(index));
  decode_analysis(&in);
  const uint64_t id = in.varint();
  const AnalysisVersion version = decode_analysis(&in);
  if (!in.ok() || id >= kMaxIndexes) return std::nullopt;
  IndexDefinition successor = index;
  successor.id = static_cast<IndexId>(id);
  successor.state = IndexState::kPopulating;
  set_analysis(version, &successor);
  return successor;
}

void set_successor(IndexId id, const AnalysisVersion& version, IndexDefinition* index) {
  const AnalysisVersion own = analysis_of(*index);
  clear_behind_options(index);
  append_analysis(own, index);
  ByteWriter(&index->options).varint(id);
  append_analysis(version, index);
}

bool needs_successor(const IndexDefinition& index, const AnalysisVersion& cluster) {
  if (index.kind != IndexKind::kFulltext || index.state != IndexState::kOnline) return false;
  const AnalysisVersion wanted = next_analysis(index, cluster);
  const AnalysisVersion newest = analysis_of(successor_of(index).value_or(index));
  // While the members' libraries differ, building again would not make their terms equal.
  return newest.revision < wanted.revision || (!wanted.libraries.empty() && newest != wanted);
}

}  // namespace graft::graph
