#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "env/file.h"
#include "env/random.h"

namespace graft::backup {

// Storage for a repository's files. Names have the form "folder/file". Calls block; one thread at a time.
class ObjectStore {
 public:
  virtual ~ObjectStore() = default;
  virtual std::string location() const = 0;  // for messages
  // Atomic, and durable when it returns. Replaces a file of that name.
  virtual Status put(const std::string& name, std::string_view bytes) = 0;
  virtual Result<std::string> get(const std::string& name) = 0;
  virtual Result<std::vector<std::string>> list(const std::string& folder) = 0;  // without the folder; sorted
  virtual Status remove(const std::string& name) = 0;                            // succeeds if there is no such file
};

// location: a directory, or s3://BUCKET/PREFIX. Reads and writes nothing yet. cancelled: ends a wait for the network;
// may be null. kInvalidArgument names the remedy.
Result<std::unique_ptr<ObjectStore>> open_object_store(const std::string& location, env::FileSystem& fs,
                                                       env::Random& random,
                                                       const std::atomic<bool>* cancelled = nullptr);

}  // namespace graft::backup
