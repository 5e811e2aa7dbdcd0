// NodeHashJoin and ValueHashJoin: build a table of the left side, then look each right row up in it. To keep the
// order of the left side, the right rows that match are held too, and returned for one left row after another. A side
// that is only counted gives the rows of the other their weights. When memory is short, a SpilledJoin takes over.

#include <functional>
#include <optional>

#include "cypher/executor/executor.h"
#include "cypher/executor/join/join_table.h"
#include "cypher/executor/join/join_validity.h"
#include "cypher/executor/join/spilled_join.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/morsels.h"
#include "cypher/executor/parallel/team.h"
#include "cypher/executor/row_buffer.h"
#include "cypher/executor/spill/spill_gauge.h"
#include "cypher/plan/plan_writes.h"

namespace graft::cypher {

namespace {

struct BuiltSide {
  BuiltSide(QueryContext& context, size_t slots, std::vector<Slot> kept)
      : rows(context, slots, std::move(kept)), table(context) {}
  RowBuffer rows;
  JoinTable table;
  bool spilled = false;  // rows and table are empty; the building operator's SpilledJoin has the rows
};

// The right rows that match, by the groups of the left side.
struct MatchedSide {
  MatchedSide(QueryContext& context, size_t slots, std::vector<Slot> kept)
      : rows(context, slots, std::move(kept)), by_group(context), memory(context) {}
  RowBuffer rows;
  GroupedRows by_group;
  std::vector<uint64_t> counts;  // replaces rows and by_group if the rows are only counted
  MemoryAccount memory;
};

// Some rows of one side, on their way from the thread that has read them.
struct JoinPart {
  Batch rows;
  std::vector<Column> keys;      // for the left side; for both sides once the left side has spilled
  std::vector<uint32_t> groups;  // for the right side, while the left side is in memory
};

// Appends the rows that have a match, and their groups.
void probe_join_table(const JoinTable& table, JoinKeys& keys, std::vector<uint32_t>* rows,
                      std::vector<uint32_t>* groups) {
  const size_t before = groups->size(), count = keys.rows().size();
  groups->resize(before + count);
  rows->resize(before + count);
  table.find(keys.columns(), static_cast<uint32_t>(count), groups->data() + before);
  size_t end = before;
  for (size_t i = 0; i < count; ++i) {
    const uint32_t group = (*groups)[end] = (*groups)[before + i];
    (*rows)[end] = keys.rows()[i];
    end += group != GroupTable::kNone ? 1 : 0;
  }
  groups->resize(end);
  rows->resize(end);
}

std::vector<Column> groups_as_keys(std::span<const uint32_t> groups) {
  std::vector<Column> keys(1);
  std::ranges::copy(groups, keys[0].set_words(Column::Form::kIntegers, groups.size()));
  return keys;
}

class HashJoin final : public Operator {
 public:
  HashJoin(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        join_(plan.as<PlanHashJoin>()),
        counts_left_(join_.weight != kNoSlot && !join_.keeps_left_order),
        counts_right_(join_.weight != kNoSlot && join_.keeps_left_order),
        out_(make_batch()),
        right_keys_(executor, join_, false),
        portions_(context()),
        gauge_(context()) {
    if (!counts_left_) left_slots_ = plan.left->available;
    if (!counts_right_) right_slots_ = slots_only_in(plan.right->available, left_slots_);
  }

 private:
  using Sink = std::function<void(JoinPart&)>;
  static constexpr size_t kMorselsAheadPerThread = 4;

  void start() override {
    in_ = nullptr;
    probing_ = false;
    matched_ = nullptr;
    spilled_ = nullptr;
    if (built_ != nullptr && (!join_.keeps_table || built_->spilled || !validity_.holds())) built_ = nullptr;
  }

  // Reads an open input on the executor's thread. Returns false if reading stopped early because the gauge is full.
  bool read_parts(Executor& executor, Operator& input, bool of_left, const Sink& sink,
                  SpillGauge* gauge = nullptr) const {
    const bool probes = !of_left && !built_->spilled;
    JoinKeys keys(executor, join_, of_left);
    Portions portions(executor.context());
    std::vector<uint32_t> matching;
    while (const Batch* batch = input.pull()) {
      portions.run(batch->count(), [&](size_t first, size_t count) {
        keys.read(*batch, batch->rows().subspan(first, count));
        JoinPart part{batch->empty_copy()};
        matching.clear();
        if (probes) probe_join_table(built_->table, keys, &matching, &part.groups);
        else part.keys = std::exchange(keys.columns(), {});
        part.rows.append(*batch, probes ? matching : keys.rows(), of_left ? left_slots_ : right_slots_);
        if (part.rows.size > 0) sink(part);
      });
      if (gauge != nullptr && gauge->is_full(batch->count())) return false;
    }
    return true;
  }

  // Reads a whole side, on all threads if it is a large pipeline. The sink gets the parts in their order, on the
  // calling thread.
  void read_side(bool of_left, const Sink& sink) {
    const PlanNode& side = of_left ? *plan_node_.left : *plan_node_.right;
    const Argument whole = {argument().batch, argument().row};
    const auto morsels = has_pure_expressions(plan_node_) ? Morsels::of(executor_, side, whole) : nullptr;
    Operator& input = of_left ? left() : right();
    gauge_.reset();
    input.open(morsels == nullptr ? whole : morsels->argument(0));
    read_parts(executor_, input, of_left, sink);
    if (morsels == nullptr) return;
    for (size_t morsel = read_ahead(*morsels, of_left, sink); morsel < morsels->size(); ++morsel) {
      input.open(morsels->argument(morsel));
      read_parts(executor_, input, of_left, sink);
    }
  }

  // Reads the morsels after the first in parallel, until memory is short. Returns the number of finished morsels.
  size_t read_ahead(const Morsels& morsels, bool of_left, const Sink& sink) {
    Team team(executor_, of_left ? *plan_node_.left : *plan_node_.right);
    size_t done = 1;
    for (bool goes_on = spilled_ == nullptr; goes_on && done < morsels.size();) {
      const size_t first = done, base = gauge_.base();
      std::vector<std::optional<std::vector<JoinPart>>> parts(
          std::min(morsels.size() - first, kMorselsAheadPerThread * team.size()));
      team.run(
          parts.size(),
          [&](size_t thread, size_t i) {
            Operator& own = team.operator_of(thread);
            own.open(morsels.argument(first + i));
            SpillGauge gauge(team.executor_of(thread).context());
            gauge.reset(base);
            std::vector<JoinPart> read;
            const Sink keep = [&](JoinPart& part) { read.push_back(std::move(part)); };
            if (read_parts(team.executor_of(thread), own, of_left, keep, &gauge)) parts[i] = std::move(read);
          },
          [&](size_t i) {
            std::optional<std::vector<JoinPart>> read = std::exchange(parts[i], std::nullopt);
            goes_on = spilled_ == nullptr && read.has_value();
            if (!goes_on || !read) return false;
            for (JoinPart& part : *read) sink(part);
            ++done;
            return true;
          });
    }
    return done;
  }

  // Moves the rows of a side to disk. keys_of(first, count) gives their keys.
  template <class KeysOf>
  void spill_side(bool of_left, const RowBuffer& rows, const KeysOf& keys_of) {
    for (uint32_t first = 0; first < rows.size(); first += kBatchRows) {
      const uint32_t count = std::min(kBatchRows, rows.size() - first);
      spill_rows(of_left, keys_of(first, count), rows.rows(), first, count);
    }
  }

  void spill_rows(bool of_left, GroupTable::Keys keys, const Batch& rows, uint32_t first, uint32_t count) {
    if (spilled_ == nullptr) {
      SpilledJoin::Slots slots{right_slots_, left_slots_, join_.weight};
      if (join_.keeps_left_order) std::swap(slots.leading, slots.other);
      spilled_ = std::make_unique<SpilledJoin>(context(), keys.size(), std::move(slots));
    }
    spilled_->add(of_left == join_.keeps_left_order, keys, rows, first, count);
  }

  std::shared_ptr<BuiltSide> build() {
    const auto make = [this] { return std::make_shared<BuiltSide>(context(), executor_.slot_count(), left_slots_); };
    // A table that serves many runs must stay in memory: each run would have to read a spilled table in full.
    const bool may_spill = !join_.keeps_table || executor_.is_root_argument({argument().batch, argument().row});
    std::shared_ptr<BuiltSide> built = make();
    read_side(true, [&](JoinPart& part) {
      if (built->spilled) return spill_rows(true, part.keys, part.rows, 0, part.rows.size);
      built->table.add(part.keys, part.rows.size);
      built->rows.add(part.rows);
      if (!may_spill || !gauge_.is_full(part.rows.size, built->table.bytes_to_finish())) return;
      spill_side(true, built->rows, [&](uint32_t first, uint32_t count) { return built->table.keys_of(first, count); });
      built = make();
      built->spilled = true;
    });
    built->table.finish(!counts_left_ && !join_.keeps_left_order);
    return built;
  }

  // In a pipeline, the first morsel builds the left side (M2 in morsels.h). If that side has spilled, the same morsel
  // joins it with the whole right side, so that the spill file is read only once. The other morsels return no rows.
  void begin_probing() {
    probing_ = true;
    if (built_ == nullptr) {
      validity_.restart();
      const Morsel* morsel = argument().morsel;
      built_ = morsel == nullptr ? build() : morsel->shared->get<BuiltSide>(&join_, [this] { return build(); });
    }
    if (spilled_ != nullptr)
      read_side(false, [this](JoinPart& part) { spill_rows(false, part.keys, part.rows, 0, part.rows.size); });
    // match_all() opens the right side itself, but is not called for an empty table
    if (!built_->spilled && (!join_.keeps_left_order || built_->rows.size() == 0)) right().open(argument());
  }

  Batch* next_spilled() {
    if (spilled_ != nullptr && spilled_->next(&out_)) return &out_;
    spilled_ = nullptr;
    return nullptr;
  }

  Batch* next() override {
    if (!probing_) begin_probing();
    if (spilled_ != nullptr || built_->spilled) return next_spilled();
    if (built_->rows.size() == 0) {
      while (has_side_effects(*plan_node_.right) && right().pull() != nullptr) {
      }
      return nullptr;
    }
    if (join_.keeps_left_order) {
      if (matched_ == nullptr) match_all();
      if (spilled_ != nullptr) return next_spilled();
      return counts_right_ ? next_weighed_left() : next_in_left_order();
    }
    if (in_ == nullptr && !next_input()) return nullptr;
    return counts_left_ ? weighed_input() : next_in_right_order();
  }

  // The next batch with matches.
  bool next_input() {
    matching_.clear();
    groups_.clear();
    position_ = given_ = 0;
    while (matching_.empty()) {
      in_ = right().pull();
      if (in_ == nullptr) return false;
      portions_.run(in_->count(), [&](size_t first, size_t count) {
        right_keys_.read(*in_, in_->rows().subspan(first, count));
        probe_join_table(built_->table, right_keys_, &matching_, &groups_);
      });
    }
    return true;
  }

  Batch* weighed_input() {
    uint64_t* const weights = in_->column(join_.weight).set_words(Column::Form::kIntegers, in_->size);
    for (size_t i = 0; i < matching_.size(); ++i) weights[matching_[i]] = built_->table.rows().count(groups_[i]);
    if (matching_.size() < in_->count()) in_->select(matching_);
    return std::exchange(in_, nullptr);
  }

  Batch* next_in_right_order() {
    pair_up(groups_, built_->table.rows(), &right_rows_, &left_rows_);
    for (uint32_t& row : right_rows_) row = matching_[row];
    write_pairs(*in_);
    if (position_ == matching_.size()) in_ = nullptr;
    return &out_;
  }

  void match_all() {
    matched_ = std::make_unique<MatchedSide>(context(), executor_.slot_count(), right_slots_);
    position_ = given_ = 0;
    const size_t groups = built_->table.group_count();
    if (counts_right_) {
      matched_->memory.charge(groups * sizeof(uint64_t));
      matched_->counts.resize(groups);
      return read_side(false, [this](JoinPart& part) {
        for (const uint32_t group : part.groups) ++matched_->counts[group];
      });
    }
    read_side(false, [&](JoinPart& part) {
      if (spilled_ != nullptr) return spill_rows(false, groups_as_keys(part.groups), part.rows, 0, part.rows.size);
      matched_->by_group.add(part.groups);
      matched_->rows.add(part.rows);
      if (gauge_.is_full(part.rows.size, (groups + matched_->rows.size()) * sizeof(uint32_t))) spill_matched();
    });
    if (spilled_ != nullptr) built_ = nullptr;
    else matched_->by_group.index(groups, true);
  }

  // The left side fits, but the rows that match do not. Both are joined again on disk, by the numbers of their groups.
  void spill_matched() {
    const auto keys_in = [](const GroupedRows& rows) {
      return [&rows](uint32_t first, uint32_t count) {
        return groups_as_keys(std::span(rows.groups()).subspan(first, count));
      };
    };
    spill_side(true, built_->rows, keys_in(built_->table.rows()));
    spill_side(false, matched_->rows, keys_in(matched_->by_group));
    matched_ = nullptr;
  }

  Batch* next_weighed_left() {
    const std::vector<uint32_t>& groups = built_->table.rows().groups();
    out_.clear_all();
    Column& weights = out_.column(join_.weight);
    weights.set_words(Column::Form::kIntegers, 0);
    left_rows_.clear();
    for (; position_ < groups.size() && left_rows_.size() < kBatchRows; ++position_) {
      const uint64_t weight = matched_->counts[groups[position_]];
      if (weight == 0) continue;
      left_rows_.push_back(position_);
      weights.push_word(weight);
    }
    out_.append(built_->rows.rows(), left_rows_, left_slots_);
    return left_rows_.empty() ? nullptr : &out_;
  }

  Batch* next_in_left_order() {
    pair_up(built_->table.rows().groups(), matched_->by_group, &left_rows_, &right_rows_);
    if (left_rows_.empty()) return nullptr;
    write_pairs(matched_->rows.rows());
    return &out_;
  }

  // The next batch of pairs: a position in `groups`, and one of the rows that are in that group.
  void pair_up(const std::vector<uint32_t>& groups, const GroupedRows& rows, std::vector<uint32_t>* positions,
               std::vector<uint32_t>* members) {
    positions->resize(kBatchRows);
    members->resize(kBatchRows);
    uint32_t size = 0, position = position_, given = given_;
    for (; position < groups.size(); ++position, given = 0) {
      const std::span<const uint32_t> all = rows.members(groups[position]);
      for (; given < all.size() && size < kBatchRows; ++given, ++size) {
        (*members)[size] = all[given];
        (*positions)[size] = position;
      }
      if (given < all.size()) break;
    }
    position_ = position;
    given_ = given;
    positions->resize(size);
    members->resize(size);
  }

  void write_pairs(const Batch& right_side) {
    out_.clear_all();
    out_.append(built_->rows.rows(), left_rows_, left_slots_);
    out_.size = 0;
    out_.append(right_side, right_rows_, right_slots_);
  }

  const PlanHashJoin& join_;
  const bool counts_left_, counts_right_;
  Batch out_;
  std::vector<Slot> left_slots_, right_slots_;  // the slots that the join holds or copies
  JoinKeys right_keys_;
  Portions portions_;
  std::shared_ptr<const BuiltSide> built_;
  std::unique_ptr<MatchedSide> matched_;
  SpillGauge gauge_;
  std::unique_ptr<SpilledJoin> spilled_;  // null: both sides fit
  JoinValidity validity_{context(), join_, executor_.plan().slots};
  bool probing_ = false;
  Batch* in_ = nullptr;
  std::vector<uint32_t> matching_, groups_;  // the rows of in_ that have a match, and their groups
  uint32_t position_ = 0, given_ = 0;
  std::vector<uint32_t> left_rows_, right_rows_;
};

}  // namespace

OperatorPtr make_hash_join(Executor& executor, const PlanNode& plan) {
  return std::make_unique<HashJoin>(executor, plan);
}

}  // namespace graft::cypher
