// The root records of the page file.
//
//   root 0:      tables | the caller's meta | for each other root: number, file slot of its record
//                | if roots share extents: 0, and for each of them: number, family
//   the others:  tables

#include <algorithm>

#include "base/codec.h"
#include "storage/page_file.h"

namespace graft::storage {
namespace {

std::string encode_tables(const TableList& tables) {
  std::string out;
  ByteWriter w(&out);
  w.varint(tables.size());
  for (const TableRoot& t : tables) {
    w.u32(t.id);
    w.u8(static_cast<uint8_t>(t.depth));
    w.u64(t.slot);
  }
  return out;
}

std::string encode_families(const Families* families) {
  std::string out;
  if (families == nullptr) return out;
  ByteWriter w(&out);
  for (const Families::Member& member : families->members()) {
    if (families->family_of(member.root).size() == 1) continue;
    w.u32(member.root);
    w.u32(member.family);
  }
  return out;
}

TableList decode_tables(ByteReader* in) {
  TableList tables;
  for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) {
    TableRoot& t = tables.emplace_back();
    t.id = in->u32();
    t.depth = in->u8();
    t.slot = in->u64();
    if (t.depth > kMaxDepth) in->fail();
  }
  return tables;
}

}  // namespace

Result<std::string_view> PageFile::read_record(uint64_t slot, RootNo root) const {
  GRAFT_TRY(check(slot));
  const char* data = base_ + slot_address(slot);
  const ExtentHeader* header = extent_header(data);
  if (header->table != kRootTable || header->key != root || header->born > durable_.superblock.version)
    return damaged(slot_address(slot), "a root record has been written over");
  return std::string_view(data, header->length);
}

Status PageFile::load_root(const Superblock& superblock) {
  durable_.superblock = superblock;
  durable_.meta.applied_index = superblock.applied_index;
  durable_.meta.applied_term = superblock.applied_term;
  if (superblock.root_slot == 0) return {};
  GRAFT_TRY_ASSIGN(const std::string_view record, read_record(superblock.root_slot, 0));
  ByteReader in(record);
  durable_.tables = decode_tables(&in);
  durable_.meta.extra = in.bytes();
  while (in.ok() && !in.done()) {
    const RootNo number = in.u32();
    if (number == 0) break;
    durable_.others[number].slot = in.u64();
  }
  while (in.ok() && !in.done()) durable_.families.push_back({in.u32(), in.u32(), superblock.version});
  if (!in.ok()) return damaged(slot_address(superblock.root_slot), "the root record is malformed");
  for (auto& [number, root] : durable_.others) {
    GRAFT_TRY_ASSIGN(const std::string_view bytes, read_record(root.slot, number));
    ByteReader tables(bytes);
    root.tables = decode_tables(&tables);
    if (!tables.ok() || !tables.done()) return damaged(slot_address(root.slot), "the root record is malformed");
  }
  return {};
}

Result<uint64_t> PageFile::write_record(RootNo root, VersionNo version, std::string_view record,
                                        std::vector<uint64_t>* written) {
  const uint64_t offset = allocate(record.size()), slot = file_slot(offset, record.size());
  std::string extent(sizeof(ExtentHeader) + record.size(), '\0');
  seal(extent.data(), offset,
       {.born = version, .length = static_cast<uint32_t>(record.size()), .table = kRootTable, .key = root}, record);
  if (Status status = write(offset - sizeof(ExtentHeader), extent); !status.ok()) {
    give_back_unwritten(slot, record.size());
    return status.error();
  }
  written->push_back(slot);
  return slot;
}

// Writes the root records, and returns the superblock that will commit them. *stored receives the roots that differ
// from the durable ones. Only this thread modifies durable_, so reading durable_ needs no mutex.
Result<Superblock> PageFile::write_roots(const RootTables& changed, const Families* families, VersionNo version,
                                         const CheckpointMeta& meta, StoredRoots* stored,
                                         std::vector<uint64_t>* written) {
  for (const auto& [number, tables] : changed) {
    const auto before = durable_.others.find(number);
    if (number == 0 || (before != durable_.others.end() && before->second.tables == tables)) continue;
    StoredRoot& root = (*stored)[number];
    root.tables = tables;
    if (tables.empty()) continue;
    GRAFT_TRY_ASSIGN(root.slot, write_record(number, version, encode_tables(tables), written));
  }
  for (const auto& [number, root] : durable_.others) {
    if (stored->contains(number) || !is_vacated(root.slot)) continue;
    StoredRoot& moved = (*stored)[number] = root;
    GRAFT_TRY_ASSIGN(moved.slot, write_record(number, version, encode_tables(root.tables), written));
  }
  std::string record = encode_tables(changed.at(0));
  ByteWriter out(&record);
  out.bytes(meta.extra);
  const auto list = [&](RootNo number, const StoredRoot& root) {
    if (root.slot == 0) return;
    out.u32(number);
    out.u64(root.slot);
  };
  for (const auto& [number, root] : durable_.others) {
    if (!stored->contains(number)) list(number, root);
  }
  for (const auto& [number, root] : *stored) list(number, root);

  Superblock next = durable_.superblock;
  const auto need_format = [&next](uint64_t format) {
    char& stored_format = next.magic[sizeof(next.magic) - 1];
    stored_format = std::max(stored_format, static_cast<char>('0' + format));
  };
  if (!written->empty()) need_format(kPageFileWithRoots);
  if (const std::string related = encode_families(families); !related.empty()) {
    need_format(kPageFileWithFamilies);
    out.u32(0);
    out.raw(related);
  }
  ++next.sequence;
  next.version = version;
  GRAFT_TRY_ASSIGN(next.root_slot, write_record(0, version, record, written));
  if (has_tight_extents_) need_format(kPageFileWithTightExtents);
  next.file_bytes = cut_tail();
  next.applied_index = meta.applied_index;
  next.applied_term = meta.applied_term;
  return next;
}

}  // namespace graft::storage
