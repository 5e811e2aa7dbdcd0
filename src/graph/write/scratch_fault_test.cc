// A huge transaction whose disk refuses a store into its mapped file. tests/cluster/members/test_disks.py uses real
// Btrfs.

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "env/posix/crash_report.h"
#include "graph/read/read_set.h"
#include "testing/test_directory.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

// The signal that the kernel sends for such a store.
void raise_bus_error_at(void* address) {
  siginfo_t info{};
  info.si_signo = SIGBUS;
  info.si_code = BUS_ADRERR;
  info.si_addr = address;
  GRAFT_CHECK(::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::gettid(), SIGBUS, &info) == 0);
}

// Prints the transaction's error. Runs in a process of its own, because it installs signal handlers.
void write_across_bus_errors() {
  env::report_fatal_signals({.program = "test"});
  env::PosixFileSystem files;
  const TestDirectory directory;
  const std::string path = directory.path() + "/scratch";
  const auto file = files.open(path, env::OpenMode::kCreate).value();
  std::vector<char*> last_bytes;
  TestGraph graph;
  const auto t = graph.begin(std::make_shared<ReadSet>());
  t->allow_huge(1);
  t->charge_to(nullptr, 1, [&](uint64_t bytes) {
    auto segment = file->map_scratch(file->size().value(), bytes);
    last_bytes.push_back(segment.value().get() + bytes - 1);
    return segment;
  });
  const PropertyKeyId key = t->property_key("k");
  for (int i = 0; i < 20'000; ++i) GRAFT_CHECK(t->create_node({}, {{key, Value::integer(i)}}).ok());
  GRAFT_CHECK(last_bytes.size() > 1 && t->memory_status().ok());

  const std::string before = files.read_file(path).value();
  for (char* address : last_bytes) raise_bus_error_at(address);
  GRAFT_CHECK(t->set_node_property(7, key, Value::integer(-1)).ok());
  GRAFT_CHECK(recompute_state_sums(t->view()).properties == state_sums(t->view()).properties);
  GRAFT_CHECK(files.read_file(path).value().starts_with(before));
  std::fputs(t->memory_status().error().message.c_str(), stderr);
}

TEST(ScratchFault, FailsTheTransactionAndKeepsItsMemoryUsable) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT((write_across_bus_errors(), ::_exit(0)), testing::ExitedWithCode(0), "temp_directory. is full");
}

}  // namespace
}  // namespace graft::graph
