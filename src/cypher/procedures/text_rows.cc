#include "cypher/procedures/text_rows.h"

#include <algorithm>

namespace graft::cypher {

namespace {

constexpr size_t kFirstRoundRows = 16;  // an operator's first batch
constexpr size_t kRoundGrowth = 8;
// With fewer postings than this for each row, little can be skipped.
constexpr size_t kPostingsPerRankedRow = 32;
constexpr size_t kLimitRankedAtOnce = 1024;

class TextRows final : public ProcedureRows {
 public:
  TextRows(QueryContext& context, std::unique_ptr<TextRanking> ranking, graph::EntityKind entity, size_t skip,
           size_t limit)
      : memory_(context),
        ranking_(std::move(ranking)),
        entity_(entity),
        next_(skip),
        end_(limit > SIZE_MAX - skip ? SIZE_MAX : skip + limit) {
    rank(limit <= kLimitRankedAtOnce ? end_ : skip + kFirstRoundRows);
    if (ranking_ != nullptr && !context.reads_one_version()) ranking_->copy_blocks();
  }

  bool next(std::vector<graph::Value>* row) override {
    if (next_ >= hits_.size() && ranking_ != nullptr) rank(hits_.size() * kRoundGrowth);
    if (next_ >= hits_.size()) return false;
    const auto [id, score] = hits_[next_++];
    *row = {entity_ == graph::EntityKind::kNode ? graph::Value::node(id) : graph::Value::relationship(id),
            graph::Value::floating(score)};
    return true;
  }

 private:
  void rank(size_t k) {
    k = k > ranking_->postings() / kPostingsPerRankedRow ? end_ : std::min(k, end_);
    hits_ = ranking_->best(k);
    memory_.reset();
    memory_.charge(hits_.size() * sizeof(Scored));
    if (k == end_ || hits_.size() < k) ranking_ = nullptr;
  }

  MemoryAccount memory_;
  std::unique_ptr<TextRanking> ranking_;  // null once hits_ contains all wanted hits
  const graph::EntityKind entity_;
  std::vector<Scored> hits_;
  size_t next_;
  const size_t end_;
};

}  // namespace

std::unique_ptr<ProcedureRows> text_rows(QueryContext& context, std::unique_ptr<TextRanking> ranking,
                                         graph::EntityKind entity, size_t skip, size_t limit) {
  return std::make_unique<TextRows>(context, std::move(ranking), entity, skip, limit);
}

}  // namespace graft::cypher
