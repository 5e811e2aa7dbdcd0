#include "storage/private_version.h"

#include "storage/version_set.h"

namespace graft::storage {

std::unique_ptr<Fork> PrivateVersion::fork(const VersionRef& base) {
  VersionSet& set = *base.version_->set;
  return std::unique_ptr<Fork>(new Fork(base, set, set.heap()));
}

VersionRef PrivateVersion::seal(std::unique_ptr<Fork> fork) {
  std::unique_ptr<Version> version = fork->seal();
  version->retired = {};  // the replaced pages are still live in the chain, and must not be freed
  version->retired_tables = {};
  version->given_up = {};
  version->set = &fork->set_;
  version->private_base = std::exchange(fork->base_.version_, nullptr);
  VersionRef sealed(version.release(), fork->file_);
  sealed.root_ = fork->root();
  return sealed;
}

}  // namespace graft::storage
