#include "replication/commit/pressure/write_prefetch.h"

#include <atomic>
#include <map>
#include <utility>

#include "base/codec.h"
#include "graph/write/change_prefetcher.h"

namespace graft::replication {
namespace {

// A chunk is one call to another member, so a chunk has to fit a small frame, and its reads a call's timeout.
constexpr size_t kChangesOfChunk = graph::ChangePrefetcher::kEntitiesAtOnce,
                 kBytesOfChunk = kMaxStrangerFrameBytes / 4 * 3;
// An announced change set crosses the network twice, which does not pay for long values.
constexpr uint64_t kMostAnnouncedBytesPerPage = 1024;
constexpr uint64_t kFaultsOfWarmChunk = 16;
constexpr int kMostFailedCallsInARow = 3;

// Cuts a change set between its changes. Only a chunk with a single change can exceed kBytesOfChunk.
std::vector<std::string_view> chunks_of(std::string_view change_set) {
  std::vector<std::string_view> chunks;
  graph::ChangeReader reader(change_set);
  size_t changes = kChangesOfChunk;
  for (graph::Change change; reader.next(&change); ++changes) {
    const std::string_view next = reader.encoded();
    if (changes < kChangesOfChunk && chunks.back().size() + next.size() <= kBytesOfChunk) {
      chunks.back() = {chunks.back().begin(), next.end()};
    } else {
      chunks.push_back(next);
      changes = 0;
    }
  }
  return chunks;
}

}  // namespace

// Sends the chunks of one change set to the other voters, each after the answer to the last, until a majority has read
// their pages or nobody is left to ask. Raft role.
class WritePrefetch::Announcement : public std::enable_shared_from_this<Announcement> {
 public:
  Announcement(const Services& services, graph::DatabaseNo database, std::vector<std::string_view> chunks,
               std::function<bool()> gives_up, std::function<void()> done)
      : services_(services),
        database_(database),
        chunks_(std::move(chunks)),
        gives_up_(std::move(gives_up)),
        done_(std::move(done)) {
    std::erase_if(chunks_, [](std::string_view chunk) { return chunk.size() > kBytesOfChunk; });
  }

  void start() {
    std::vector<Member> others = services_.directory.members();
    std::erase_if(others, [&](const Member& member) { return member.learner || member.id == services_.board.self(); });
    asking_ = others.size();
    missing_ = (others.size() + 1) / 2;
    if (others.empty()) return end();
    for (const Member& member : others) ask({member.id});
  }

 private:
  struct Progress {
    raft::MemberId member = 0;
    size_t chunk = 0;
    size_t stride = 1;  // a member that has had the pages in memory gets only samples
    int failures = 0;
  };

  void ask(const Progress& at) {
    if (!done_) return;
    if (gives_up_()) return end();
    if (at.failures == kMostFailedCallsInARow || at.chunk >= chunks_.size()) return end_member(at.failures == 0);
    std::string request;
    ByteWriter(&request).u32(database_);
    request += chunks_[at.chunk];
    const auto answered = [self = shared_from_this(), at](const Result<std::string>& answer) {
      const size_t stride = answer.ok() && ByteReader(*answer).varint() <= kFaultsOfWarmChunk ? 2 * at.stride : 1;
      self->ask({at.member, at.chunk + stride, stride, answer.ok() ? 0 : at.failures + 1});
    };
    if (!services_.directory.call(at.member, CallKind::kPrefetch, std::move(request), answered)) end_member(false);
  }

  void end_member(bool has_read) {
    if (--asking_ == 0 || (has_read && --missing_ == 0)) end();
  }

  void end() {
    if (!done_) return;
    gives_up_ = nullptr;
    services_.worker.post(std::exchange(done_, nullptr));
  }

  const Services services_;
  const graph::DatabaseNo database_;
  std::vector<std::string_view> chunks_;  // valid until end()
  std::function<bool()> gives_up_;
  std::function<void()> done_;
  size_t asking_ = 0, missing_ = 0;
};

uint64_t WritePrefetch::fetch(graph::DatabaseNo database, std::string_view changes) const {
  const Chain::Standing now = services_.chain.standing();
  graph::ChangePrefetcher prefetcher{graph::GraphView(now.applied.version.in(database))};
  prefetcher.add_change_set(std::string(1, static_cast<char>(graph::kChangeSetFormat)).append(changes));
  return prefetcher.finish();
}

void WritePrefetch::before_commit(graph::DatabaseNo database, std::string_view change_set,
                                  const std::function<bool()>& gives_up, const std::function<void()>& done) const {
  const std::vector<std::string_view> chunks = chunks_of(change_set);
  const auto readers = std::make_shared<std::atomic<int>>(1);
  const auto reader_done = [readers, done] {
    if (--*readers == 0) done();
  };
  bool may_announce = true;
  uint64_t pages = 0, bytes = 0;
  for (size_t i = 0; i < chunks.size() && !gives_up(); ++i) {
    const WarmWrites::FaultWatch watch(services_.warm_writes, database);
    pages += fetch(database, chunks[i]);
    bytes += chunks[i].size();
    if (!may_announce || pages < limits_.min_announced_pages || bytes > pages * kMostAnnouncedBytesPerPage) continue;
    may_announce = false;
    ++*readers;
    services_.raft.post(
        [made = std::make_shared<Announcement>(services_, database, chunks, gives_up, reader_done)] { made->start(); });
  }
  reader_done();
}

// On a worker, so that committed entries do not queue behind announcements on the prefetch role.
void WritePrefetch::answer(std::string request, Respond respond) const {
  services_.worker.post([this, request = std::move(request), respond = std::move(respond)] {
    ByteReader in(request);
    const graph::DatabaseNo database = in.u32();
    if (!in.ok()) return;
    const int64_t faults_before = env::thread_page_faults();
    fetch(database, in.raw(in.remaining()));
    std::string faults;
    ByteWriter(&faults).varint(static_cast<uint64_t>(env::thread_page_faults() - faults_before));
    respond(std::move(faults));
  });
}

void WritePrefetch::before_replay(std::shared_ptr<const std::vector<raft::LogEntry>> entries,
                                  std::function<void()> done) const {
  services_.prefetch.post([this, entries = std::move(entries), done = std::move(done)] {
    const Chain::Standing now = services_.chain.standing();
    std::map<graph::DatabaseNo, graph::ChangePrefetcher> prefetchers;
    for (const raft::LogEntry& entry : *entries) {
      const Result<Envelope> envelope = decode_envelope(entry.data);
      for (size_t i = 0; envelope.ok() && i < envelope->change_sets.size(); ++i) {
        const graph::GraphView view(now.applied.version.in(envelope->database_of(i)));
        prefetchers.try_emplace(view.database(), view).first->second.add_change_set(envelope->change_sets[i]);
      }
    }
    for (auto& [database, prefetcher] : prefetchers) prefetcher.finish();
    done();
  });
}

}  // namespace graft::replication
