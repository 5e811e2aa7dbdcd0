#include "sim/checkers/freed.h"

#include <fmt/format.h>

#include "graph/read/view.h"

namespace graft::sim {

std::optional<std::string> leftover_of(const Machine& machine) {
  constexpr uint64_t kBytesOfEmptyStore = 32 << 10;  // the records of members and of the built-in roles
  const Result<replication::AppliedState> state = machine.replica->applied_state();
  if (!state.ok()) return state.error().message;
  if (const std::optional<storage::RootNo> root = state->version.root_after(0)) return fmt::format("root {}", *root);
  const storage::PageReader pages = state->version.reader();
  uint64_t bytes = 0;
  for (const storage::TableId table : pages.tables()) bytes += pages.table_bytes(table);
  if (bytes > kBytesOfEmptyStore) return fmt::format("{} bytes of pages", bytes);
  const replication::MemoryBudget& memory = *machine.memory;
  for (const auto& [name, pool] : memory.by_name()) {
    const bool follows_data =
        pool == &memory.statements || pool == &memory.vector_indexes || pool == &memory.old_versions;
    if (follows_data && pool->used() > 0) return fmt::format("{} bytes in the pool {}", pool->used(), name);
  }
  for (const char* folder : {"/data/temp", "/data/vectors"}) {
    if (const auto names = machine.files->list(folder); names.ok() && !names->empty())
      return fmt::format("the file {}/{}", folder, names->front());
  }
  return std::nullopt;
}

}  // namespace graft::sim
