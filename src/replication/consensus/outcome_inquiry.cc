#include "replication/consensus/outcome_inquiry.h"

#include <utility>

#include "base/codec.h"

namespace graft::replication {
namespace {

constexpr env::Duration kInquiryInterval = std::chrono::milliseconds(100);  // also before the first question

}  // namespace

void OutcomeInquiry::on_tick() {
  const env::Duration now = clock_.monotonic();
  const std::optional<raft::Term> term = chain_.term_in_doubt();
  if (!term || asking_) next_question_ = now + kInquiryInterval;
  if (!term || now < next_question_) return;
  std::string request;
  ByteWriter(&request).u64(*term);
  asking_ = directory_.call(board_.leader_hint(), CallKind::kOutcome, std::move(request),
                            [this, term = *term](const Result<std::string>& answer) {
                              asking_ = false;
                              if (answer.ok()) take_answer(term, *answer);
                            });
}

std::string OutcomeInquiry::answer(std::string_view request) const {
  ByteReader in(request);
  const raft::Term term = in.u64();
  const std::optional<Chain::TermEnd> end = in.ok() ? chain_.end_of(term) : std::nullopt;
  std::string bytes;
  if (!end) return bytes;
  ByteWriter out(&bytes);
  out.u64(end->last_number);
  out.u64(end->index);
  return bytes;
}

void OutcomeInquiry::take_answer(raft::Term term, std::string_view answer) {
  ByteReader in(answer);
  const Chain::TermEnd end{in.u64(), in.u64()};
  if (in.ok()) chain_.report_outcomes(term, end);
}

}  // namespace graft::replication
