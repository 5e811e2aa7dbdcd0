#include "gds/catalog.h"

#include <fmt/format.h>

#include <map>
#include <tuple>

#include "cypher/runtime/kept_effects.h"
#include "graph/access/owner.h"
#include "graph/erasure/erasure_records.h"

namespace graft::cypher::gds {
namespace {

uint64_t access_id(const std::shared_ptr<const graph::ReadAccess>& access) {
  return access == nullptr ? 0 : access->id();
}

// Projections stay until they are dropped, so they must leave memory for statements and for other databases'
// projections. `pool` is the memory pool of a database.
uint64_t limit_of_database(const MemoryPool* pool) {
  return pool == nullptr ? MemoryPool::kUnlimited : pool->lowest_limit() / 2;
}
uint64_t limit_of_member(const MemoryPool* pool) {
  return pool == nullptr || pool->parent() == nullptr ? MemoryPool::kUnlimited : pool->parent()->lowest_limit() / 4 * 3;
}

}  // namespace

// The bytes that projections occupy.
struct Taken {
  uint64_t in_database = 0, on_member = 0;
  void add(uint64_t bytes, bool same_database) {
    on_member += bytes;
    if (same_database) in_database += bytes;
  }
  bool leaves_room(uint64_t bytes, const MemoryPool* pool) const {
    return in_database + bytes <= limit_of_database(pool) && on_member + bytes <= limit_of_member(pool);
  }
};

class Catalog final : public LibraryState {
 public:
  bool empty() const override;
  // Drops the projections whose user or database is gone, whose user has other rights to read, or that are older than
  // an erasure in their database.
  void drop_orphans(const std::function<std::optional<graph::GraphView>()>& newest) override;

  struct Key {
    graph::DatabaseNo database = 0;
    std::string owner, name;  // see graph::Owner::identity
    bool operator<(const Key& o) const {
      return std::tie(database, owner, name) < std::tie(o.database, o.owner, o.name);
    }
  };
  struct Entry {
    Entry(MemoryPool* of, uint64_t rules, std::optional<graph::Owner> user)
        : pool(of), memory(of), access(rules), owner(std::move(user)) {}
    MemoryPool* const pool;
    MemoryShare memory;
    const uint64_t access;                    // the read rules under which it was made
    const std::optional<graph::Owner> owner;  // nullopt: there is no authentication
    uint64_t erased_ms = 0;                   // the last erasure in the version from which it was made
    SharedProjection projection;
    std::vector<std::pair<std::string, std::shared_ptr<const Adjacency>>> derived;  // the newest last
  };
  // Objects to free after the lock is released.
  using Garbage = std::vector<std::shared_ptr<const void>>;

  // Charges an entry for this projection and its derived lists.
  bool charge(Entry& entry, const Projection& projection) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    uint64_t bytes = projection.bytes();
    for (const auto& lists : entry.derived) bytes += lists.second->bytes();
    Taken others;
    for (const auto& [key, other] : entries)
      others.add(other.get() == &entry ? 0 : other->memory.bytes(), other->pool == entry.pool);
    return (bytes <= entry.memory.bytes() || others.leaves_room(bytes, entry.pool)) && entry.memory.resize(bytes);
  }
  void forget_derived(Entry& entry, Garbage* garbage) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    for (auto& lists : std::exchange(entry.derived, {})) garbage->push_back(std::move(lists.second));
    charge(entry, *entry.projection);
  }
  void store(Entry& entry, Projection projection, Garbage* garbage) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    if (!charge(entry, projection)) {
      for (const auto& other : entries) forget_derived(*other.second, garbage);
      if (!charge(entry, projection)) refuse_size(projection.bytes(), entry.pool);
    }
    garbage->push_back(std::exchange(entry.projection, std::make_shared<const Projection>(std::move(projection))));
  }
  // Without derived lists.
  Taken projected(const MemoryPool* pool) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    Taken taken;
    for (const auto& [key, entry] : entries) taken.add(entry->projection->bytes(), entry->pool == pool);
    return taken;
  }
  [[noreturn]] void refuse_size(uint64_t bytes, const MemoryPool* pool) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    const Taken taken = projected(pool);
    const bool own = taken.in_database + bytes > limit_of_database(pool);
    const std::string cause =
        own ? fmt::format("those of this database take {}, and may take {} (half of {})",
                          readable_size(taken.in_database), readable_size(limit_of_database(pool)),
                          pool->limit() < MemoryPool::kUnlimited && pool->limit() == pool->lowest_limit()
                              ? "its option totalQueryMemory"
                              : "total_query_memory_mb")
            : "queries and projections have used up its memory (total_query_memory_mb, totalQueryMemory)";
    throw_error(ErrorCode::kQueryMemory,
                fmt::format("The projection needs {}, which this member cannot keep: {}. Drop some with "
                            "gds.graph.drop, or project less.",
                            readable_size(bytes), cause));
  }

  mutable Mutex mutex;
  std::map<Key, std::shared_ptr<Entry>> entries ABSL_GUARDED_BY(mutex);
  std::vector<std::shared_ptr<const Job::State>> jobs ABSL_GUARDED_BY(mutex);
};

namespace {

Catalog& catalog_of(const QueryContext& query) {
  const ProcedureRegistry* registry = query.options().procedures;
  Catalog* catalog = registry == nullptr ? nullptr : registry->state<Catalog>();
  if (catalog == nullptr) throw_error(ErrorCode::kSemantic, "Projections are not available here");
  return *catalog;
}

graph::Owner caller_as_owner(const QueryContext& query) {
  return graph::Owner::of(query.options().procedure_context.rights, user_of(query));
}

std::string identity_of_user(const QueryContext& query, const std::string& name) {
  if (name == user_of(query)) return caller_as_owner(query).identity;
  return graph::user_identity(name, graph::find_user(query.view().unrecorded(), name).value_or(graph::UserRecord()));
}

Catalog::Key key_of(const QueryContext& query, const std::string& owner, const std::string& name) {
  return {query.view().database(), owner, name};
}

uint64_t last_erasure_ms(const graph::GraphView& view, graph::DatabaseNo database) {
  return graph::last_erasure(view.unrecorded(), database).value_or(graph::Erasure()).time_ms;
}

// Returns null if the projection does not exist, or if an erasure or a change of the caller's read rights has ended it.
Catalog::Entry* usable_entry(Catalog& catalog, const QueryContext& query, const std::string& owner,
                             const std::string& name) ABSL_EXCLUSIVE_LOCKS_REQUIRED(catalog.mutex) {
  const auto found = catalog.entries.find(key_of(query, owner, name));
  if (found == catalog.entries.end() || found->second->erased_ms < last_erasure_ms(query.view(), found->first.database))
    return nullptr;
  return owner != identity_of_user(query, user_of(query)) || found->second->access == access_id(query.view().access())
             ? found->second.get()
             : nullptr;
}

using SharedEffect = std::shared_ptr<const Effect>;

// Returns null if another library recorded the effect.
SharedEffect as_effect(const std::any& recorded) {
  const auto* effect = std::any_cast<SharedEffect>(&recorded);
  return effect == nullptr ? nullptr : *effect;
}

std::span<std::any> effects_ahead(const QueryContext& query) {
  const ExecutionOptions& options = query.options();
  if (options.effects == nullptr) return {};
  return std::span(*options.effects).subspan(options.effects_passed);
}

}  // namespace

std::shared_ptr<LibraryState> make_catalog() { return std::make_shared<Catalog>(); }

bool Catalog::empty() const {
  const MutexLock lock(mutex);
  return entries.empty();
}

void Catalog::drop_orphans(const std::function<std::optional<graph::GraphView>()>& newest) {
  const auto known = [&] {
    const MutexLock lock(mutex);
    return entries;
  }();
  const std::optional<graph::GraphView> view = newest();  // pinned last, so that no entry is newer than the view
  if (!view) return;
  for (const auto& [key, entry] : known) {
    const std::optional<graph::DatabaseRecord> database = graph::database_by_number(*view, key.database);
    if (database && entry->erased_ms >= last_erasure_ms(*view, key.database)) {
      if (!entry->owner) continue;
      const auto rights = entry->owner->current_rights(*view, database->name);
      if (rights != nullptr && rights->is_active() && access_id(rights->read_access()) == entry->access) continue;
    }
    const MutexLock lock(mutex);
    if (const auto found = entries.find(key); found != entries.end() && found->second == entry) entries.erase(found);
  }
}

const std::string& user_of(const QueryContext& query) { return query.options().procedure_context.user; }

std::string readable_size(uint64_t bytes) {
  for (const std::string_view unit : {"Bytes", "KiB", "MiB", "GiB"}) {
    if (bytes < 8192) return fmt::format("{} {}", bytes, unit);
    bytes >>= 10;
  }
  return fmt::format("{} TiB", bytes);
}

void refuse_existing(const std::string& name) { refuse(fmt::format("A graph with name '{}' already exists.", name)); }

void refuse_unknown(const QueryContext& query, const std::string& name, const std::string& remark) {
  refuse(
      fmt::format("Graph with name `{}` does not exist on database `{}`.{} A projection is lost when its member "
                  "restarts, its user's rights to read change, or an erasure runs: project it again.",
                  name, query.options().database, remark));
}

Projections::Projections(QueryContext& query, const std::string& user)
    : query_(query), catalog_(catalog_of(query)), owner_(identity_of_user(query, user)) {
  const graph::AccessRights* rights = query.options().procedure_context.rights;
  if (user != user_of(query) && rights != nullptr && !rights->is_administrator())
    throw_error(ErrorCode::kForbidden, "Only an administrator may drop the projections of other users.");
}

SharedProjection Projections::find(const std::string& name) const {
  for (const std::any& recorded : effects_ahead(query_)) {
    if (const SharedEffect effect = as_effect(recorded); effect != nullptr && effect->graph_name == name)
      return effect->before;
  }
  const MutexLock lock(catalog_.mutex);
  const Catalog::Entry* entry = usable_entry(catalog_, query_, owner_, name);
  return entry == nullptr ? nullptr : entry->projection;
}

SharedProjection Projections::get(const std::string& name, const std::string& remark) const {
  SharedProjection projection = find(name);
  if (projection == nullptr) refuse_unknown(query_, name, remark);
  return projection;
}

Names Projections::names() const {
  const Catalog::Key first = key_of(query_, owner_, "");
  Names names;
  const MutexLock lock(catalog_.mutex);
  for (auto at = catalog_.entries.lower_bound(first);
       at != catalog_.entries.end() && at->first.database == first.database && at->first.owner == owner_; ++at)
    names.push_back(at->first.name);
  return names;
}

std::vector<Projections::OfOther> Projections::of_others() const {
  const graph::AccessRights* rights = query_.options().procedure_context.rights;
  std::vector<OfOther> found;
  if (rights == nullptr || !rights->may_read_everything()) return found;
  const Catalog::Key first = key_of(query_, "", "");
  const MutexLock lock(catalog_.mutex);
  for (auto at = catalog_.entries.lower_bound(first);
       at != catalog_.entries.end() && at->first.database == first.database; ++at) {
    const std::optional<graph::Owner>& owner = at->second->owner;
    if (at->first.owner == owner_ || !owner) continue;
    found.push_back({owner->current_name(query_.view().unrecorded()).value_or(owner->name), at->first.name,
                     at->second->projection});
  }
  return found;
}

void Projections::require_room(uint64_t bytes, bool kept) const {
  const ExecutionOptions& options = query_.options();
  if (bytes > options.memory_budget_bytes) {
    throw_error(ErrorCode::kQueryMemory,
                fmt::format("The projection needs about {}, more than a query's limit of {} ({}): project "
                            "fewer labels, types or properties.",
                            readable_size(bytes), readable_size(options.memory_budget_bytes), options.memory_setting));
  }
  const MutexLock lock(catalog_.mutex);
  if (kept && !catalog_.projected(options.memory_pool).leaves_room(bytes, options.memory_pool))
    catalog_.refuse_size(bytes, options.memory_pool);
}

void Projections::add(const std::string& name, Projection projection) {
  projection.created = projection.modified = query_.now();
  const ExecutionOptions& options = query_.options();
  const auto entry = std::make_shared<Catalog::Entry>(
      options.memory_pool, access_id(query_.view().access()),
      options.procedure_context.rights == nullptr ? std::nullopt : std::optional(caller_as_owner(query_)));
  entry->erased_ms = last_erasure_ms(query_.view(), query_.view().database());
  Catalog::Garbage garbage;
  const MutexLock lock(catalog_.mutex);
  if (usable_entry(catalog_, query_, owner_, name) != nullptr) refuse_existing(name);
  catalog_.store(*entry, std::move(projection), &garbage);
  garbage.push_back(std::exchange(catalog_.entries[key_of(query_, owner_, name)], entry));
}

void Projections::update(const std::string& name, const Projection& base,
                         const std::function<void(Projection*)>& change) {
  const env::Duration now = query_.now();
  Catalog::Garbage garbage;
  const MutexLock lock(catalog_.mutex);
  Catalog::Entry* entry = usable_entry(catalog_, query_, owner_, name);
  if (entry == nullptr || entry->projection->ids != base.ids)
    refuse_unknown(query_, name, " It was dropped meanwhile.");
  Projection changed = *entry->projection;
  change(&changed);
  changed.modified = now;
  if (changed.types.size() != entry->projection->types.size() || changed.labels != entry->projection->labels)
    catalog_.forget_derived(*entry, &garbage);
  catalog_.store(*entry, std::move(changed), &garbage);
}

SharedProjection Projections::drop(const std::string& name) {
  std::shared_ptr<Catalog::Entry> dropped;
  const MutexLock lock(catalog_.mutex);
  if (usable_entry(catalog_, query_, owner_, name) == nullptr) return nullptr;
  dropped = std::move(catalog_.entries.extract(key_of(query_, owner_, name)).mapped());
  return dropped->projection;
}

std::shared_ptr<const Adjacency> Projections::derived(const Projection& projection, const std::string& key,
                                                      const std::function<Adjacency()>& make) {
  constexpr size_t kKept = 3;
  const auto holds = [&](const auto& entry) { return entry.second->projection.get() == &projection; };
  {
    const MutexLock lock(catalog_.mutex);
    if (const auto at = std::ranges::find_if(catalog_.entries, holds); at != catalog_.entries.end()) {
      for (const auto& [known, lists] : at->second->derived) {
        if (known == key) return lists;
      }
    }
  }
  auto lists = std::make_shared<const Adjacency>(make());
  std::shared_ptr<const Adjacency> oldest;
  const MutexLock lock(catalog_.mutex);
  const auto at = std::ranges::find_if(catalog_.entries, holds);
  if (at == catalog_.entries.end()) return lists;
  Catalog::Entry& entry = *at->second;
  if (entry.derived.size() == kKept) {
    oldest = entry.derived.front().second;
    entry.derived.erase(entry.derived.begin());
  }
  entry.derived.emplace_back(key, lists);
  if (!catalog_.charge(entry, projection)) {
    entry.derived.pop_back();
    catalog_.charge(entry, projection);
  }
  return lists;
}

std::shared_ptr<const Effect> repeated_effect(QueryContext& query, std::string_view procedure,
                                              const std::string& name) {
  const SharedEffect* found = take_kept_effect<SharedEffect>(query.options(), [&](const SharedEffect& effect) {
    return effect->procedure == procedure && effect->graph_name == name;
  });
  return found == nullptr ? nullptr : *found;
}

void record_effect(QueryContext& query, Effect effect) {
  keep_effect(query.options(), std::make_shared<const Effect>(std::move(effect)));
}

Job::Job(QueryContext& query, std::string task, std::string id)
    : catalog_(catalog_of(query)), state_(std::make_shared<State>()) {
  state_->database = query.view().database();
  state_->owner = graph::Owner::of(query.options().procedure_context.rights, user_of(query));
  state_->id = id.empty() ? fmt::format("{:016x}", query.random()) : std::move(id);
  state_->task = std::move(task);
  state_->started = query.now();
  const MutexLock lock(catalog_.mutex);
  catalog_.jobs.push_back(state_);
}

Job::~Job() {
  const MutexLock lock(catalog_.mutex);
  std::erase(catalog_.jobs, state_);
}

std::vector<std::shared_ptr<const Job::State>> Job::running(QueryContext& query) {
  const graph::AccessRights* rights = query.options().procedure_context.rights;
  const Catalog& catalog = catalog_of(query);
  std::vector<std::shared_ptr<const State>> jobs;
  const MutexLock lock(catalog.mutex);
  for (const std::shared_ptr<const State>& job : catalog.jobs) {
    const bool allowed = rights == nullptr || job->owner.is_open_to(*rights, graph::PrivilegeAction::kShowTransaction,
                                                                    rights->database(), query.view());
    if (allowed && job->database == query.view().database()) jobs.push_back(job);
  }
  return jobs;
}

}  // namespace graft::cypher::gds
