#include "sim/checkers/rest.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "storage/extent_check.h"

namespace graft::sim {
namespace {

// A name without its number, so that "gen-2" and "gen-3" count as two of a kind.
std::string kind_of_name(const std::string& name) {
  const size_t dash = name.rfind('-');
  const bool is_numbered = dash != std::string::npos && name.find_first_of("0123456789", dash) != std::string::npos;
  return is_numbered ? name.substr(0, dash + 1) : name;
}

// `needed` has the kinds of names that the folder may hold once. A new kind of file fails until it is listed.
std::optional<std::string> surplus_file(const Disk& disk, const std::string& folder,
                                        std::initializer_list<std::string_view> needed) {
  if (!disk.directory_exists(folder)) return std::nullopt;
  std::map<std::string, std::string> first_of_kind;
  for (const std::string& name : disk.list(folder)) {
    const std::string kind = kind_of_name(name);
    if (kind == "set-aside-" || kind == "before-recovery-") continue;  // the operator's files, until they delete them
    // A crash in the middle of a replacement leaves one small file, which the next replacement removes.
    if (needed.size() > 0 && name.ends_with(".tmp")) continue;
    if (std::ranges::count(needed, kind) == 0) return fmt::format("the file {}/{}", folder, name);
    if (const auto [first, is_new] = first_of_kind.try_emplace(kind, name); !is_new)
      return fmt::format("both {0}/{1} and {0}/{2}", folder, first->second, name);
  }
  return std::nullopt;
}

std::optional<std::string> surplus_files(const Disk& disk) {
  if (auto file = surplus_file(disk, "/data",
                               {"crash", "damaged-", "erased", "history", "identity", "key-", "lock", "log", "members",
                                "peers", "quarantine", "reserve", "start", "store", "temp", "vectors", "vote"}))
    return file;
  if (auto file = surplus_file(disk, "/data/store", {"CURRENT", "gen-"})) return file;
  return surplus_file(disk, "/data/temp", {});
}

std::optional<std::string> surplus_memory(const replication::MemoryBudget& memory) {
  for (const auto& [name, pool] : memory.by_name()) {
    // These pools hold caches and data, or are sums. Every other pool only serves work in progress.
    const bool may_stay = pool == &memory.process || pool == &memory.other || pool == &memory.plans ||
                          pool == &memory.vector_indexes || pool == &memory.changed_pages;
    if (!may_stay && pool->used() > 0) return fmt::format("{} bytes in the pool {}", pool->used(), name);
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> surplus_of(const Machine& machine) {
  if (const size_t reservations = machine.replica->write_waits().size(); reservations > 0)
    return fmt::format("{} reservations", reservations);
  const storage::VersionRef applied = machine.replica->applied().version;
  if (!applied) return "no state";
  if (const uint64_t pins = storage::count_pinned_versions(applied) - 1; pins > 0)
    return fmt::format("pins on {} old versions", pins);
  if (auto file = surplus_files(machine.disk)) return file;
  return surplus_memory(*machine.memory);
}

}  // namespace graft::sim
