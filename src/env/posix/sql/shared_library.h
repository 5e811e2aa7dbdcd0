#pragma once

#include <dlfcn.h>

#include <string>

namespace graft::env {

// A library that is loaded on demand, so that the program also starts without the library. It is never unloaded.
class SharedLibrary {
 public:
  explicit SharedLibrary(const char* name) : handle_(dlopen(name, RTLD_NOW | RTLD_LOCAL)) {
    if (handle_ == nullptr) problem_ = dlerror();
  }

  void* find(const char* symbol) {
    void* address = handle_ != nullptr ? dlsym(handle_, symbol) : nullptr;
    if (address == nullptr && problem_.empty()) problem_ = std::string("the library lacks ") + symbol;
    return address;
  }
  // Empty if the library and all symbols so far were found.
  const std::string& problem() const { return problem_; }

 private:
  void* const handle_;
  std::string problem_;
};

// Declares a member that points to the function of the same name, in a struct whose first member is `library`.
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is a name that is being declared.
#define GRAFT_LIBRARY_FUNCTION(name) decltype(&::name) name = reinterpret_cast<decltype(&::name)>(library.find(#name))

}  // namespace graft::env
