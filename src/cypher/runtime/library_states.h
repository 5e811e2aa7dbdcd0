#pragma once

#include <map>
#include <memory>
#include <typeindex>

namespace graft::cypher {

// State that libraries keep between their calls in one statement. Each type has one slot, so the engine need not know
// the types. For one thread.
class LibraryStates {
 public:
  // Returns null if no state of this type has been set.
  template <class State>
  std::shared_ptr<State> get() const {
    const auto found = slots_.find(typeid(State));
    return found == slots_.end() ? nullptr : std::static_pointer_cast<State>(found->second);
  }

  template <class State>
  void set(const std::shared_ptr<State>& state) {
    slots_[typeid(State)] = state;
  }

 private:
  std::map<std::type_index, std::shared_ptr<void>> slots_;
};

}  // namespace graft::cypher
