#include "graph/write/staged_changes.h"

#include <algorithm>

#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

constexpr uint32_t kPartBits = 16;

template <class... Numbers>
std::string staged_change(ChangeKind kind, Numbers... numbers) {
  std::string out;
  ByteWriter w(&out);
  w.u8(kChangeSetFormat);
  w.u8(static_cast<uint8_t>(kind));
  (w.varint(numbers), ...);
  return out;
}

bool has_all_parts(const storage::PageReader& reader, const StagedChanges& staged) {
  uint64_t parts = 0, bytes = 0;
  reader.for_each_page(kStagedTable, staged.id << kPartBits, [&](storage::PageNo no, storage::PageView page) {
    if (no != (staged.id << kPartBits | parts)) return false;
    bytes += page.size();
    return ++parts < staged.parts;
  });
  return parts == staged.parts && bytes == staged.bytes;
}

}  // namespace

std::string stage_part(StagedId id, uint64_t part, std::string_view bytes) {
  std::string out = staged_change(ChangeKind::kStagePart, id, part);
  out.reserve(out.size() + bytes.size() + 10);
  ByteWriter(&out).bytes(bytes);
  return out;
}

bool is_part_of(StagedId id, std::string_view change_set) {
  return change_set.starts_with(staged_change(ChangeKind::kStagePart, id));
}

std::string apply_staged(const StagedChanges& staged) {
  return staged_change(ChangeKind::kApplyStaged, staged.id, staged.parts, staged.bytes);
}

std::string drop_staged(StagedId from, StagedId to) { return staged_change(ChangeKind::kDropStaged, from, to); }

bool has_staged(const storage::PageReader& version, StagedId to) {
  bool found = false;
  version.for_each_page(kStagedTable, 0, [&](storage::PageNo no, storage::PageView) {
    found = no >> kPartBits < to;
    return false;
  });
  return found;
}

std::vector<DatabaseNo> databases_with_staged(const storage::VersionRef& version, StagedId to) {
  std::vector<DatabaseNo> databases;
  for (std::optional<DatabaseNo> database = 0; database; database = version.root_after(*database)) {
    if (has_staged(version.reader_of(*database), to)) databases.push_back(*database);
  }
  return databases;
}

void GraphMutations::State::stage_part(const change::StagePart& part) {
  const storage::PageNo page = part.id << kPartBits | part.part;
  writer.fork().put(kStagedTable, page, part.bytes);
  remember({.kind = UndoRecord::Kind::kStagedPart, .id = page});
  record(ChangeKind::kStagePart, [&](ByteWriter& w) {
    w.varint(part.id);
    w.varint(part.part);
    w.bytes(part.bytes);
  });
}

// Parts are cut anywhere: a change that cannot be read yet waits for the next part.
Status read_staged(const storage::PageReader& version, const StagedChanges& staged,
                   const std::function<Status(ChangeReader*)>& read_changes) {
  std::string unread;  // behind the first byte of the change set, which is its format
  for (uint64_t part = 0; part < staged.parts; ++part) {
    unread += version.page(kStagedTable, staged.id << kPartBits | part);
    ChangeReader reader(unread);
    GRAFT_TRY(read_changes(&reader));
    if (part + 1 == staged.parts) return reader.status();
    const size_t read = unread.size() - (reader.status().ok() ? 0 : reader.encoded().size());
    if (read > 1) unread.erase(1, read - 1);
  }
  return {};
}

Status GraphMutations::State::replay_parts(const StagedChanges& staged) {
  return read_staged(writer.reader(), staged, [&, recorded = changes.size()](ChangeReader* reader) -> Status {
    GRAFT_TRY(replay_changes(reader));
    changes.resize(recorded);
    return {};
  });
}

// The log records only that the parts take effect; their changes are recorded in the terms and for undo.
Status GraphMutations::State::apply_staged(const StagedChanges& staged) {
  if (applying_staged) return Error{ErrorCode::kCorruption, "change set: parts within parts"};
  if (!has_all_parts(writer.reader(), staged))
    return Error{ErrorCode::kConflict, "parts of the transaction are missing"};
  applying_staged = true;
  const Status status = replay_parts(staged);
  applying_staged = false;
  GRAFT_TRY(status);
  record(ChangeKind::kApplyStaged, [&](ByteWriter& w) {
    w.varint(staged.id);
    w.varint(staged.parts);
    w.varint(staged.bytes);
  });
  forget_staged(staged.id);
  return {};
}

void GraphMutations::State::drop_staged(StagedId from, StagedId to) {
  std::vector<StagedId> ids;
  writer.reader().for_each_page(kStagedTable, from << kPartBits, [&](storage::PageNo no, storage::PageView) {
    StagedId id = no >> kPartBits;
    if (id >= to) return false;
    if (ids.empty() || ids.back() != id) ids.push_back(id);
    return true;
  });
  for (StagedId id : ids) forget_staged(id);
  if (ids.empty()) return;
  record(ChangeKind::kDropStaged, [&](ByteWriter& w) {
    w.varint(from);
    w.varint(to);
  });
}

// The pages are erased at the end, so that this can be undone.
void GraphMutations::State::forget_staged(StagedId id) {
  forgotten_staged.push_back(id);
  remember({.kind = UndoRecord::Kind::kForgottenParts});
}

void GraphMutations::State::flush_staged() {
  for (StagedId id : forgotten_staged) {
    std::vector<storage::PageNo> pages;
    writer.reader().for_each_page(kStagedTable, id << kPartBits, [&](storage::PageNo no, storage::PageView) {
      if (no >> kPartBits == id) pages.push_back(no);
      return no >> kPartBits == id;
    });
    for (storage::PageNo no : pages) writer.fork().erase(kStagedTable, no);
  }
  forgotten_staged.clear();
}

}  // namespace graft::graph
