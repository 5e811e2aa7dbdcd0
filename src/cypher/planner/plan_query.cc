#include "cypher/planner/plan_builder.h"

#include <algorithm>
#include <utility>

#include "base/work_meter.h"
#include "cypher/plan/plan_writes.h"
#include "cypher/planner/rewrite/deferred_errors.h"
#include "cypher/planner/rewrite/merge_matches.h"
#include "cypher/planner/rewrite/predicate_pushdown.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {
namespace {

bool returns(const Query& q) { return q.parts[0]->clauses.back()->kind == ClauseKind::kReturn; }

// Whether the clause ends the one before it early.
bool limits(const Clause& c) {
  if (c.kind != ClauseKind::kWith && c.kind != ClauseKind::kReturn) return false;
  const auto& p = c.as<ProjectionClause>();
  return p.limit && p.order.empty() && !p.distinct &&
         std::none_of(p.items.begin(), p.items.end(),
                      [](const ProjectionItem& item) { return contains_aggregation(item.expression); });
}

bool has_skip(const Clause* c) {
  return (c->kind == ClauseKind::kWith || c->kind == ClauseKind::kReturn) && c->as<ProjectionClause>().skip != nullptr;
}

bool runs_for_each_row(const Clause& c) {
  return c.kind == ClauseKind::kCallSubquery || (c.kind == ClauseKind::kMatch && c.as<MatchClause>().optional);
}

bool is_union(const Clause& c) {
  return c.kind == ClauseKind::kCallSubquery && c.as<CallSubqueryClause>().query->parts.size() > 1;
}

// The condition that filters the rows of earlier clauses.
Expr* where_of(const Clause& c) {
  if (c.kind == ClauseKind::kMatch && !runs_for_each_row(c)) return c.as<MatchClause>().where;
  return c.kind == ClauseKind::kWith ? c.as<ProjectionClause>().where : nullptr;
}

// Whether the clause may change the properties or labels of existing entities.
bool may_overwrite(const Clause* c) {
  if (c->kind == ClauseKind::kMerge) return !c->as<MergeClause>().on_match.empty();
  return c->kind == ClauseKind::kSet || c->kind == ClauseKind::kRemove || c->kind == ClauseKind::kForeach ||
         c->kind == ClauseKind::kCallSubquery || c->kind == ClauseKind::kCallProcedure;
}

}  // namespace

PlannedStatement PlanBuilder::build(const Statement& statement) {
  PlanStream s;
  std::vector<std::pair<std::string, Slot>> columns;
  if (statement.command) {
    s.top = command(*statement.command, &s, &columns);
  } else {
    s = query(*statement.query, PlanStream{}, SlotSet{});
    for (size_t i = 0; i < statement.query->columns.size(); ++i)
      columns.emplace_back(statement.query->columns[i], statement.query->slots[i]);
  }
  PlanResults* results = draft_.node<PlanResults>(columns.empty() && (statement.command || !returns(*statement.query))
                                                      ? PlanOp::kEmptyResult
                                                      : PlanOp::kProduceResults);
  results->columns = columns;
  s.bound.clear();
  for (const auto& column : columns) s.bound.insert(column.second);
  draft_.push(&s, results, s.rows);
  draft_.plan().root = results;
  PlannedStatement out;
  out.type = type_ == QueryType::kReadWrite && columns.empty() ? QueryType::kWrite : type_;
  out.expects_large_write = large_write_;
  out.skips_unsorted_rows = skips_unsorted_rows_;
  out.notifications = match_.take_notifications();
  return out;
}

void PlanBuilder::note_writes(QueryType type) {
  if (type == QueryType::kSchema) {
    type_ = QueryType::kSchema;
  } else if (type_ == QueryType::kRead) {
    type_ = QueryType::kReadWrite;
  }
}

PlanStream PlanBuilder::query(const Query& q, const PlanStream& outer, const SlotSet& fixed) {
  if (q.parts.size() > 1) return union_query(q, outer, fixed);
  return single_query(*q.parts[0], outer, fixed);
}

PlanStream PlanBuilder::union_query(const Query& q, const PlanStream& outer, const SlotSet& fixed) {
  PlanStream out;
  std::vector<Slot> out_slots;
  for (size_t i = 0; i < q.parts.size(); ++i) {
    PlanStream part = single_query(*q.parts[i], outer, fixed);
    draft_.leaf_or_top(&part);
    std::vector<Slot> slots;  // in the order of the first part's columns
    const Clause* last = q.parts[i]->clauses.back();
    for (const std::string& column : q.columns) {
      WorkMeter::steps(q.columns.size());
      for (const ProjectionItem& item : last->as<ProjectionClause>().items) {
        if (item.name == column) slots.push_back(item.slot);
      }
    }
    if (i == 0) {
      out = part;
      out_slots = slots;
      continue;
    }
    PlanUnion* both = draft_.node<PlanUnion>();
    both->left = out.top;
    both->right = part.top;
    both->left_slots = out_slots;
    both->right_slots = slots;
    both->slots = q.slots;
    out.bound = outer.bound;
    out.bound.insert(q.slots.begin(), q.slots.end());
    draft_.place(&out, both, out.rows + part.rows);
    out_slots = q.slots;
  }
  if (!q.union_all[0] && !q.columns.empty()) {
    PlanDistinct* distinct = draft_.node<PlanDistinct>();
    for (Slot slot : q.slots) distinct->grouping.push_back({slot, variable_of(slot, draft_.arena())});
    draft_.push(&out, distinct, out.rows);
  }
  return out;
}

PlanStream PlanBuilder::single_query(SingleQuery& part, PlanStream s, const SlotSet& fixed) {
  s.top = nullptr;
  s.rows = 1;
  const bool before = few_rows_wanted_;
  const double outer_page_rows = page_rows_;
  const PlanNode* const outer_rows_of_page = rows_of_page_outside_;
  const bool outer_between_updates = between_updates_;
  const bool outer_skip_follows =
      std::exchange(skip_follows_, skip_follows_ || std::ranges::any_of(part.clauses, has_skip));
  auto updates_left = std::ranges::count_if(part.clauses, may_overwrite);
  const auto all_updates = updates_left;
  std::vector<bool> procedure_inputs = find_procedure_inputs(part.clauses);
  for (size_t i = 0; i < part.clauses.size(); ++i) {
    between_updates_ = updates_left > 0 && updates_left < all_updates && s.top != nullptr && has_side_effects(*s.top) &&
                       part.clauses[i]->kind == ClauseKind::kMatch;
    updates_left -= may_overwrite(part.clauses[i]) ? 1 : 0;
    while (!procedure_inputs[i]) {  // more predicates can move into a merged clause
      if (draft_.uses(Optimisation::kPredicatePushdown))
        push_down_predicates(std::span(part.clauses).subspan(i), s.bound, &draft_);
      const auto removed = static_cast<ptrdiff_t>(merge_matches(&part.clauses, i, s.bound, estimates_, &draft_));
      if (removed == 0) break;
      const auto next = procedure_inputs.begin() + static_cast<ptrdiff_t>(i) + 1;
      procedure_inputs.erase(next, next + removed);
    }
    few_rows_wanted_ = before || (i + 1 < part.clauses.size() && limits(*part.clauses[i + 1]));
    const bool matches =
        part.clauses[i]->kind == ClauseKind::kMatch || part.clauses[i]->kind == ClauseKind::kCallSubquery;
    const std::span<Clause* const> following = std::span(part.clauses).subspan(i + 1);
    page_rows_ = matches && returns_rows_ ? unsorted_page_rows(following, outer_page_rows) : 0;
    rows_of_page_outside_ = page_rows_ > 0 && unsorted_page_rows(following, 0) <= 0 ? outer_rows_of_page : nullptr;
    if (procedure_inputs[i]) {
      i += procedure_input(std::span(part.clauses).subspan(i), &s, fixed) - 1;
      continue;
    }
    const bool unites = page_rows_ > 0 && rows_of_page_outside_ == nullptr && is_union(*part.clauses[i]);
    if (unites) draft_.leaf_or_top(&s);
    const PlanNode* const input = s.top;
    const bool repeats =
        unites || (page_rows_ > 0 && runs_for_each_row(*part.clauses[i]) && !has_at_most_one_row(input));
    if (repeats) rows_of_page_outside_ = input;
    following_clauses_ = following;
    Expr* const where = where_of(*part.clauses[i]);
    const bool filters_page = where != nullptr && returns_rows_ && unsorted_page_rows(following, outer_page_rows) > 0;
    if (filters_page && matches) match_.order_filtered_page(where, following, &s);
    clause(*part.clauses[i], &s, fixed);
    if (repeats) match_.order_page_outside(input, following, &s);
    if (filters_page && !matches) match_.order_filtered_page(where, following, &s);
  }
  few_rows_wanted_ = before;
  page_rows_ = outer_page_rows;
  rows_of_page_outside_ = outer_rows_of_page;
  between_updates_ = outer_between_updates;
  skip_follows_ = outer_skip_follows;
  return s;
}

void PlanBuilder::clause(const Clause& c, PlanStream* s, const SlotSet& fixed) {
  WorkMeter::steps(s->bound.size());
  switch (c.kind) {
    case ClauseKind::kUse:
    case ClauseKind::kFinish: return;
    case ClauseKind::kMatch: {
      draw_random_properties(c.as<MatchClause>().patterns, s);
      const PlanNode* input = s->top;
      match_.match(c.as<MatchClause>(), s);
      return defer_errors(&s->top, input, &draft_);
    }
    case ClauseKind::kUnwind: return unwind(c.as<UnwindClause>(), s);
    case ClauseKind::kWith:
    case ClauseKind::kReturn: {
      const auto& projected = c.as<ProjectionClause>();
      skips_unsorted_rows_ |= projected.skip != nullptr && projected.order.empty();
      return projection(projected, s, fixed);
    }
    case ClauseKind::kCreate:
    case ClauseKind::kInsert: return create(c.as<CreateClause>(), s);
    case ClauseKind::kMerge: return merge(c.as<MergeClause>(), s);
    case ClauseKind::kSet: return set(c.as<SetClause>().items, false, s);
    case ClauseKind::kRemove: return set(c.as<RemoveClause>().items, true, s);
    case ClauseKind::kDelete: return delete_clause(c.as<DeleteClause>(), s);
    case ClauseKind::kForeach: return foreach_clause(c.as<ForeachClause>(), s, fixed);
    case ClauseKind::kCallProcedure: return call_procedure(c.as<CallProcedureClause>(), s);
    case ClauseKind::kCallSubquery: return call_subquery(c.as<CallSubqueryClause>(), s, fixed);
    case ClauseKind::kPart: return use_part(c.as<PartClause>(), s);
    case ClauseKind::kLoadCsv: return load_csv(c.as<LoadCsvClause>(), s);
    case ClauseKind::kShow: return show(c.as<ShowClause>().command, s, fixed);
  }
}

void PlanBuilder::unwind(const UnwindClause& c, PlanStream* s) {
  PlanUnwind* unwind = draft_.node<PlanUnwind>();
  unwind->slot = c.slot;
  unwind->list = lower(c.list, *s);
  draft_.leaf_or_top(s);
  s->bound.insert(c.slot);
  const double length = estimates_.list_length(c.list).value_or(10);
  estimates_.note_item(c.slot, c.list);
  draft_.push(s, unwind, s->rows * length);
}

void PlanBuilder::load_csv(const LoadCsvClause& c, PlanStream* s) {
  PlanLoadCsv* load = draft_.node<PlanLoadCsv>();
  load->slot = c.slot;
  load->url = lower(c.url, *s);
  load->with_headers = c.with_headers;
  load->field_terminator = c.field_terminator;
  load->line_slot = c.line_slot;
  load->file_slot = c.file_slot;
  draft_.leaf_or_top(s);
  for (Slot slot : {c.slot, c.line_slot, c.file_slot}) s->bound.insert(slot);
  for (Slot slot : {c.line_slot, c.file_slot}) passing_.insert(slot);
  large_write_ = true;
  draft_.push(s, load, s->rows * 1000);
}

void PlanBuilder::call_procedure(const CallProcedureClause& c, PlanStream* s) {
  const ProcedureInfo* info = procedures_.find(c.name);
  PlanProcedureCall* call = draft_.node<PlanProcedureCall>();
  call->name = info->name;
  call->procedure = info;
  call->is_void = info->outputs.empty();
  if (info->mode == ProcedureMode::kWrite) note_writes(QueryType::kReadWrite);
  if (info->mode == ProcedureMode::kSchema) note_writes(QueryType::kSchema);
  large_write_ |= info->takes_long;
  for (Expr* argument : c.arguments) call->arguments.push_back(lower(argument, *s));
  if (c.search != nullptr) call->search = search_subplans(*c.search, s);
  draft_.leaf_or_top(s);
  SlotSet nulls;
  for (const YieldItem& item : c.yields) {
    for (size_t i = 0; i < info->outputs.size(); ++i) {
      if (info->outputs[i].name == item.field) call->yields.emplace_back(static_cast<uint32_t>(i), item.slot);
    }
    nulls.insert(item.slot);
  }
  if (c.optional) {
    PlanStream inner = *s;
    inner.top = nullptr;
    draft_.leaf_or_top(&inner);
    inner.bound.insert(nulls.begin(), nulls.end());
    draft_.push(&inner, call, inner.rows * info->estimated_rows);
    where(c.where, &inner);
    PlanOptional* optional = draft_.node<PlanOptional>();
    optional->nulls.assign(nulls.begin(), nulls.end());
    draft_.push(&inner, optional, inner.rows);
    PlanApply* apply = draft_.node<PlanApply>(PlanOp::kApply);
    apply->left = s->top;
    apply->right = inner.top;
    s->bound = inner.bound;
    draft_.place(s, apply, s->rows * info->estimated_rows);
    return;
  }
  s->bound.insert(nulls.begin(), nulls.end());
  draft_.push(s, call, call->is_void ? s->rows : s->rows * info->estimated_rows);
  where(c.where, s);
}

void PlanBuilder::use_part(const PartClause& c, PlanStream* s) {
  constexpr double kRowsOfPart = 10;  // the planner does not look into a part
  PlanGraphPart* use = draft_.node<PlanGraphPart>();
  use->part = c.part;
  use->slots = c.slots;
  for (Expr* argument : c.arguments) use->arguments.push_back(lower(argument, *s));
  draft_.leaf_or_top(s);
  s->bound.insert(c.slots.begin(), c.slots.end());
  draft_.push(s, use, s->rows * kRowsOfPart);
}

void PlanBuilder::call_subquery(const CallSubqueryClause& c, PlanStream* s, const SlotSet& fixed) {
  PlanStream outer;
  outer.bound = s->bound;
  outer.runs = s->runs * s->rows;
  outer.outer = s->top;
  SlotSet stay = fixed;
  stay.insert(s->bound.begin(), s->bound.end());
  PlanStream inner = query(*c.query, outer, stay);
  draft_.leaf_or_top(&inner);
  draft_.leaf_or_top(s);
  const bool unit = !returns(*c.query) && !c.keeps_rows;
  const double rows = unit ? s->rows : s->rows * inner.rows;
  PlanNode* left = s->top;
  const SlotSet results(c.query->slots.begin(), c.query->slots.end());
  PlanNode* right = inner.top;
  if (c.optional && !unit) {
    PlanOptional* optional = draft_.node<PlanOptional>();
    optional->nulls.assign(results.begin(), results.end());
    draft_.push(&inner, optional, inner.rows);
    right = optional;
  }
  s->bound.insert(results.begin(), results.end());
  PlanNode* top;
  if (c.in_transactions) {
    PlanTransactionApply* apply = draft_.node<PlanTransactionApply>();
    InTransactions* options = c.in_transactions;
    options->batch_size = lower(options->batch_size, *s);
    apply->options = options;
    apply->unit = unit;
    apply->nulls.assign(results.begin(), results.end());
    if (options->report_slot != kNoSlot) s->bound.insert(options->report_slot);
    top = apply;
    large_write_ = true;
  } else if (unit) {
    top = draft_.node<PlanForeach>();
  } else {
    top = draft_.node<PlanApply>(PlanOp::kApply);
  }
  top->left = left;
  top->right = right;
  draft_.place(s, top, rows);
}

void PlanBuilder::show(ShowCommand* c, PlanStream* s, const SlotSet& fixed) {
  PlanShow* leaf = draft_.node<PlanShow>();
  leaf->command = c;
  lower_all(&c->names, *s);
  for (const YieldItem& item : c->yields) {
    leaf->fields.emplace_back(item.field, item.slot);
    s->bound.insert(item.slot);
  }
  draft_.push_leaf(s, leaf, s->rows * 10);
  where(c->where, s);
  if (c->yield_projection) projection(*c->yield_projection, s, fixed);
}

PlanNode* PlanBuilder::command(Command& c, PlanStream* s, std::vector<std::pair<std::string, Slot>>* columns) {
  if (c.kind == CommandKind::kShow) {
    show(&c.as<ShowCommand>(), s, SlotSet{});
    for (const YieldItem& item : c.as<ShowCommand>().yields) columns->emplace_back(item.name, item.slot);
    return s->top;
  }
  note_writes(QueryType::kSchema);
  // Hashing passwords, rewriting roles and reading all users take too long for the lane.
  large_write_ = c.kind == CommandKind::kAccess;
  PlanSchemaCommand* leaf = draft_.node<PlanSchemaCommand>();
  leaf->command = &c;
  draft_.push_leaf(s, leaf, 0);
  return s->top;
}

}  // namespace graft::cypher
