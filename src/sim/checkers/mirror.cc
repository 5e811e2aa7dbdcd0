#include "sim/checkers/mirror.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace graft::sim {
namespace {

Error mirror_error(std::string text) { return {ErrorCode::kInternal, std::move(text)}; }

std::string facts_text(const Facts* facts) { return facts != nullptr ? fmt::format("{}", *facts) : "absent"; }

std::optional<std::string> fact_of(const Facts& facts, const std::string& key) {
  const auto found = facts.find(key);
  return found != facts.end() ? std::optional(found->second) : std::nullopt;
}

// Returns the facts after an update, or nullopt if the update changes nothing or does not fit `facts`.
std::optional<Facts> updated_facts(Facts facts, const Facts& before, const Facts& after) {
  if (before == after || !std::ranges::includes(facts, before)) return std::nullopt;
  for (const auto& [key, value] : before) facts.erase(key);
  for (const auto& fact : after) {
    if (!facts.insert(fact).second) return std::nullopt;
  }
  return facts;
}

}  // namespace

const Facts* Mirror::at(const Versions& versions, int64_t tx) {
  const auto later = std::ranges::upper_bound(versions, tx, {}, &Versions::value_type::first);
  if (later == versions.begin()) return nullptr;
  const std::optional<Facts>& facts = std::prev(later)->second;
  return facts ? &*facts : nullptr;
}

Status Mirror::check_order(const StreamedChange& change) {
  if (change.tx <= whole_tx_ || change.seq != (change.tx == tx_ ? seq_ + 1 : 0)) {
    return mirror_error(fmt::format("change {} of commit {} comes after change {} of {}, and the end of {}", change.seq,
                                    change.tx, seq_, tx_, whole_tx_));
  }
  whole_tx_ = change.tx - 1;
  tx_ = change.tx;
  seq_ = change.seq;
  return {};
}

// Counts a relationship at its ends.
Status Mirror::attach(const Facts& facts, int by) {
  for (const char* key : {kStartFact, kEndFact}) {
    const std::optional<std::string> node = fact_of(facts, key);
    if (!node) continue;
    if (at(entities_[*node], tx_) == nullptr)
      return mirror_error(fmt::format("commit {} has a relationship of {}, which is absent", tx_, *node));
    degrees_[*node] += by;
  }
  return {};
}

Status Mirror::apply(const StreamedChange& change) {
  GRAFT_TRY(check_order(change));
  Versions& versions = entities_[change.entity];
  const Facts* const now = at(versions, tx_);
  std::optional<Facts> next = change.after;
  bool fits = change.before.has_value() == (now != nullptr) && (versions.empty() || versions.back().first < tx_);
  if (fits && change.before && change.after) {
    next = updated_facts(*now, *change.before, *change.after);
    fits = next.has_value();
  } else if (fits && change.before) {
    fits = *change.before == *now && degrees_[change.entity] == 0;
    GRAFT_TRY(attach(*now, -1));
  } else if (fits && change.after) {
    GRAFT_TRY(attach(*change.after, 1));
  }
  if (!fits) {
    return mirror_error(fmt::format("commit {} changes {} from {} to {}, but it is {} with {} relationships", tx_,
                                    change.entity, facts_text(change.before ? &*change.before : nullptr),
                                    facts_text(change.after ? &*change.after : nullptr), facts_text(now),
                                    degrees_[change.entity]));
  }
  versions.emplace_back(tx_, std::move(next));
  return {};
}

void Mirror::note_end(int64_t tx) { whole_tx_ = std::max({whole_tx_, tx_, tx}); }

Status Mirror::compare(int64_t tx, const GraphFacts& graph) const {
  const auto differs = [tx](const std::string& entity, const Facts* found, const Facts* streamed) {
    return mirror_error(fmt::format("after commit {}, {} is {}, but by the stream it is {}", tx, entity,
                                    facts_text(found), facts_text(streamed)));
  };
  for (const auto& [entity, facts] : graph) {
    const auto known = entities_.find(entity);
    const Facts* const streamed = known != entities_.end() ? at(known->second, tx) : nullptr;
    if (streamed == nullptr || *streamed != facts) return differs(entity, &facts, streamed);
  }
  for (const auto& [entity, versions] : entities_) {
    const Facts* const streamed = at(versions, tx);
    if (streamed != nullptr && !graph.contains(entity)) return differs(entity, nullptr, streamed);
  }
  return {};
}

Status Mirror::check_undo(int64_t undone, int64_t undo) const {
  for (const auto& [entity, versions] : entities_) {
    const Facts *before = at(versions, undone - 1), *after = at(versions, undone), *now = at(versions, undo);
    bool is_back = (before == nullptr) == (now == nullptr);
    if (before == after) {  // not a part of that commit
      is_back = now == at(versions, undo - 1);
    } else if (before != nullptr && now != nullptr && after != nullptr) {
      for (const Facts* facts : {before, after}) {
        for (const auto& [key, value] : *facts) {
          const std::optional<std::string> old = fact_of(*before, key);
          is_back = is_back && (old == fact_of(*after, key) || old == fact_of(*now, key));
        }
      }
    } else if (before != nullptr && now != nullptr && at(versions, undo - 1) == nullptr) {
      is_back = *before == *now;
    }
    if (is_back) continue;
    return mirror_error(fmt::format("commit {} undid {}, before which {} was {}, but has left it {}", undo, undone,
                                    entity, facts_text(before), facts_text(now)));
  }
  return {};
}

}  // namespace graft::sim
