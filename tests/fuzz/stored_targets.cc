// Fuzz targets for stored and replicated data: change sets, the page file, snapshots, and the parts of a backup.

#include "backup/create.h"
#include "backup/log_entry.h"
#include "backup/s3_listing.h"
#include "backup/web_identity.h"
#include "base/checksum.h"
#include "cypher/test_fuzzed_database.h"
#include "env/checked_text.h"
#include "env/posix/file_system.h"
#include "env/posix/temporary.h"
#include "replication/commit/envelope.h"
#include "server/session/test_session.h"
#include "storage/extent_check.h"
#include "target.h"
#include "tools/backup/pipe_store.h"

namespace graft::fuzz {
namespace {

// The change sets of the tests' statements that write to the fuzzed graph, each on the graph as it is at first.
Inputs change_sets_of_tests() {
  constexpr size_t kLongest = 2000;
  Inputs change_sets;
  std::optional<cypher::FuzzedDatabase> fuzzed;
  size_t writes = 0;
  for (const std::string& text : cypher::statements_of_tests()) {
    const auto has = [&](const char* word) { return text.find(word) != std::string::npos; };
    if (!(has("CREATE ") || has("SET ") || has("DELETE ") || has("REMOVE ") || has("DROP ") || has("Label")) ||
        ++writes % 10 != 0)
      continue;
    if (!fuzzed) {
      fuzzed.emplace().database.set_follower([&](const graph::ChangeSetBytes& changes) {
        if (changes.size() <= kLongest) change_sets.push_back(changes);
        EXPECT_TRUE(fuzzed->follower.apply(changes).ok());
      });
    }
    const storage::VersionNo before = fuzzed->database.store().applied().number();
    static_cast<void>(fuzzed->database.run(text, fuzzed->parameters));
    if (fuzzed->database.store().applied().number() != before) fuzzed.reset();
  }
  return change_sets;
}

// Replayed as on a follower, or with all checks as in a restore.
class ChangesTarget final : public Target {
  Inputs seeds() override {
    Inputs inputs;
    for (const std::string& changes : change_sets_of_tests()) inputs.push_back(with_choice(inputs.size(), changes));
    return inputs;
  }

  void run(std::string_view input) override {
    const bool checked = take_choice(&input, 2) == 1;
    storage::Store& store = fuzzed_.database.store();
    graph::IdAllocator ids(fuzzed_.database.view());
    graph::GraphTransaction transaction(store.fork(store.applied()), ids, nullptr);
    const Status replayed = transaction.replay(input, checked);
    if (!replayed.ok()) {
      EXPECT_FALSE(replayed.error().message.empty());
    } else if (checked) {
      EXPECT_EQ(graph::state_sums(transaction.view()).to_string(),
                graph::recompute_state_sums(transaction.view()).to_string());
    }
  }

  cypher::FuzzedDatabase fuzzed_;
};

// A store in memory, which takes a snapshot's chunks.
struct ReceivingStore {
  Status open() {
    store.reset();
    GRAFT_TRY_ASSIGN(store, storage::Store::open(files, "db", {.map_reserve_bytes = 16 << 20}));
    return {};
  }

  Status receive(std::string_view chunk) {
    std::unique_ptr<storage::Fork> fork = store->fork(store->head());
    GRAFT_TRY(storage::Store::apply_snapshot_chunk(*fork, chunk));
    store->append_head(std::move(fork));
    store->advance_applied();
    GRAFT_TRY_ASSIGN(const auto checkpoint, store->begin_checkpoint(store->applied(), {.applied_index = ++index}));
    for (bool done = false; !done;) {
      GRAFT_TRY_ASSIGN(done, checkpoint->step(1 << 20));
    }
    return {};
  }

  MemoryFileSystem files{512, 16 << 20};
  std::unique_ptr<storage::Store> store;
  uint64_t index = 0;
};

Inputs chunks_of(storage::Store& store, size_t bytes) {
  Inputs chunks;
  std::string key;
  while (!chunks.emplace_back(store.read_snapshot_chunk(store.applied(), &key, bytes).value()).empty()) {
  }
  chunks.pop_back();
  return chunks;
}

// Either bytes to flip in a page file, which then has its content or says that it is damaged; or a snapshot's chunk
// with a right checksum, which is refused or comes back from the file.
class PagesTarget final : public Target {
 public:
  PagesTarget() {
    ReceivingStore original;
    GRAFT_CHECK(original.open().ok() && original.receive(chunks_of(fuzzed_.database.store(), 1 << 20).at(0)).ok());
    std::unique_ptr<storage::Fork> copy = original.store->fork(original.store->head());
    copy->select(1);
    for (const storage::TableId table : original.store->applied().reader().tables()) copy->link_table(0, table);
    original.store->append_head(std::move(copy));
    original.store->advance_applied();
    for (int superblock = 0; superblock < 2; superblock++) GRAFT_CHECK(original.receive(with_checksum("")).ok());
    content_ = chunks_of(*original.store, 1 << 20);
    small_chunks_ = chunks_of(*original.store, 1500);
    file_ = original.files.read_file(kPageFile).value();
  }

 private:
  static constexpr const char* kPageFile = "db/pages.graft";

  static std::string with_checksum(std::string_view body) {
    std::string chunk;
    ByteWriter(&chunk).u64(checksum64(body));
    return chunk + std::string(body);
  }

  Inputs seeds() override {
    Inputs inputs = {with_choice(0, "\1\1\1\1\1")};
    for (const std::string& chunk : small_chunks_) inputs.push_back(with_choice(1, chunk.substr(8)));
    return inputs;
  }

  void run(std::string_view input) override { take_choice(&input, 2) == 0 ? damage(input) : receive(input); }

  void damage(std::string_view flips) {
    std::string file = file_;
    for (ByteReader in(flips); in.ok() && !in.done();) {
      const size_t at = in.u32() % file.size();
      const uint8_t bits = in.u8();
      if (bits == UINT8_MAX) file.resize(at + 1);
      else file[at] = static_cast<char>(file[at] ^ bits);
    }
    ReceivingStore damaged;
    damaged.files.put(kPageFile, file);
    if (!damaged.open().ok()) return;
    static_cast<void>(graph::recompute_state_sums(graph::GraphView(damaged.store->applied())));
    if (damaged.store->verify().ok()) {
      EXPECT_TRUE(chunks_of(*damaged.store, 1 << 20) == content_);
    }
  }

  static void receive(std::string_view body) {
    ReceivingStore receiver;
    ASSERT_TRUE(receiver.open().ok());
    if (!receiver.receive(with_checksum(body)).ok()) return;
    const Inputs received = chunks_of(*receiver.store, 1 << 20);
    const Status reopened = receiver.open();
    ASSERT_TRUE(reopened.ok()) << reopened.error().message;
    EXPECT_TRUE(storage::check_extents(receiver.store->applied()).ok());
    EXPECT_TRUE(chunks_of(*receiver.store, 1 << 20) == received);
  }

  cypher::FuzzedDatabase fuzzed_;
  Inputs content_, small_chunks_;
  std::string file_;
};

// The readers behind the checksums, and a member's answers to a backup's requests.
class BackupTarget final : public Target {
  enum Reader : uint8_t { kRequest, kManifest, kPageList, kPack, kEntries, kPipe, kListing, kRole, kReaders };

  Inputs seeds() override {
    Inputs inputs;
    const auto ask = [&](std::string_view request) {
      inputs.push_back(with_choice(kRequest, request));
      return pinned_.answer(request);
    };
    const auto back_up = [&](backup::Repository& repository, const char* database) {
      return backup::create_backup(backup::Source::open(ask, true, database).value(), repository, true,
                                   [](uint64_t, uint64_t) { return Status(); })
          .value();
    };
    const std::unique_ptr<env::TemporaryFolder> folder = env::TemporaryFolder::create().value();
    env::PosixFileSystem files;
    env::KernelRandom random;
    const std::unique_ptr<backup::ObjectStore> store = backup::open_object_store(folder->path(), files, random).value();
    backup::Repository repository(*store);
    for (const char* database : {"", "default"}) {
      const backup::Manifest manifest = back_up(repository, database);
      inputs.push_back(with_choice(kManifest, backup::encode_manifest(manifest)));
      inputs.push_back(with_choice(kPageList, repository.page_list(manifest.slices.at(0).list).value()));
      const std::string pack = store->get("blobs/" + manifest.slices.at(0).packs.at(0)).value();
      inputs.push_back(with_choice(kPack, backup::decompress_file(pack).value().content));
    }

    std::string piped(1 << 20, '\0');
    std::FILE* stream = ::fmemopen(piped.data(), piped.size(), "w");
    tools::PipeStore pipe(stream);
    backup::Repository through_pipe(pipe);
    back_up(through_pipe, "");
    const auto length = static_cast<size_t>(std::ftell(stream));
    std::fclose(stream);
    inputs.push_back(with_choice(kPipe, piped.substr(0, length)));

    const replication::Envelope envelope{.mark = {1, 2}, .change_sets = {"changes"}};
    inputs.push_back(with_choice(kEntries, backup::encode_entries({{1, 1, {}, encode_envelope(envelope), ""}})));
    inputs.push_back(with_choice(kRole,
                                 "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>"
                                 "<AccessKeyId>a</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t"
                                 "</SessionToken><Expiration>2030-01-01T00:00:00Z</Expiration></Credentials>"
                                 "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"));
    inputs.push_back(with_choice(kListing,
                                 "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t"
                                 "</NextContinuationToken><Contents><Key>p/a</Key></Contents></ListBucketResult>\f"
                                 "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"));
    return inputs;
  }

  void run(std::string_view input) override {
    switch (take_choice(&input, kReaders)) {
      case kRequest: return static_cast<void>(pinned_.answer(input));
      case kManifest: return read_manifest(input);
      case kPageList: return static_cast<void>(backup::decode_page_list(input));
      case kPack: return static_cast<void>(backup::decode_pack(input));
      case kEntries: return read_entries(input);
      case kRole: return static_cast<void>(backup::parse_role_credentials(input));
      case kPipe: return read_pipe(std::string(input));
      default:
        static_cast<void>(backup::list_s3_keys("p/", [&](const std::string&) { return take_until(&input, '\f'); }));
    }
  }

  // Replaces the input's last line by a correct checksum, and parses the result as a manifest.
  static void read_manifest(std::string_view input) {
    const std::string magic = take_until(&input, '\n');
    env::TextLines lines;
    while (!input.empty()) {
      const std::string line = take_until(&input, '\n');
      std::string_view value = line;
      std::string key = take_until(&value, ' ');
      lines.emplace_back(std::move(key), value);
    }
    if (!lines.empty()) lines.pop_back();
    const Result<backup::Manifest> manifest = backup::decode_manifest(env::encode_checked_text(magic, lines));
    if (manifest.ok()) {
      EXPECT_FALSE(backup::describe(manifest->moment).empty());
    }
  }

  static void read_entries(std::string_view input) {
    const Result<std::vector<raft::LogEntry>> entries = backup::decode_entries(input, 1);
    for (size_t i = 0; entries.ok() && i < entries->size(); i++) {
      static_cast<void>(backup::time_of((*entries)[i]));
      static_cast<void>(replication::decode_envelope(backup::envelope_bytes((*entries)[i])));
    }
  }

  static void read_pipe(std::string input) {
    if (input.empty()) return;
    std::FILE* stream = ::fmemopen(input.data(), input.size(), "r");
    static_cast<void>(tools::PipeStore(stream).read_backup(std::nullopt, [](const auto&, const auto&) { return Status(); }));
    std::fclose(stream);
  }

  cypher::FuzzedDatabase fuzzed_;
  const server::FakeReplica replica_{fuzzed_.database.store()};
  const backup::PinnedVersion pinned_ = backup::PinnedVersion::pin(replica_, ManualClock()).value();
};

}  // namespace

std::unique_ptr<Target> changes_target() { return std::make_unique<ChangesTarget>(); }
std::unique_ptr<Target> pages_target() { return std::make_unique<PagesTarget>(); }
std::unique_ptr<Target> backup_target() { return std::make_unique<BackupTarget>(); }

}  // namespace graft::fuzz
