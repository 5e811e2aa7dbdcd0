#pragma once

// A bounded multimap whose entries belong to users and expire. At a limit, a new entry displaces the oldest one of its
// own user, or of the user who has the most, so that one user cannot displace the few entries of another.

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "base/check.h"
#include "env/clock.h"

namespace graft::server {

template <class T>
class UserEntries {
 public:
  UserEntries(size_t max_of_user, size_t max_in_all) : max_of_user_(max_of_user), max_in_all_(max_in_all) {}

  bool empty() const { return by_key_.empty(); }

  void add(const std::string& user, std::string key, T value, env::Duration expiry) {
    const auto entry = by_key_.emplace(std::move(key), Entry{user, expiry, std::move(value)});
    Queue& own = by_user_[user];
    entry->second.place = own.emplace(expiry, entry);
    if (own.size() > max_of_user_) erase(own.begin()->second);
    if (by_key_.size() <= max_in_all_) return;
    const auto largest = std::ranges::max_element(by_user_, {}, [](const auto& each) { return each.second.size(); });
    erase(largest->second.begin()->second);
  }

  // The first entry with this key; null: there is none. Valid until the next change.
  T* find(const std::string& key) {
    const auto entry = first(key);
    return entry == by_key_.end() ? nullptr : &entry->second.value;
  }
  const T* newest_of(const std::string& user) const {
    const auto own = by_user_.find(user);
    return own == by_user_.end() ? nullptr : &own->second.rbegin()->second->second.value;
  }

  // Erases the entry that find() returns, if any.
  void erase(const std::string& key) {
    if (const auto entry = first(key); entry != by_key_.end()) erase(entry);
  }

  // Erases each user's oldest entries, as long as they have expired or is_void(value) holds.
  void sweep(env::Duration now, const auto& is_void) {
    for (auto next = by_user_.begin(); next != by_user_.end();) {
      const Queue& own = next++->second;
      for (size_t left = own.size(); left > 0; --left) {  // `own` is destroyed with its last entry
        const auto oldest = own.begin()->second;
        if (oldest->second.expiry > now && !is_void(oldest->second.value)) break;
        erase(oldest);
      }
    }
  }

 private:
  struct Entry;
  using Entries = std::multimap<std::string, Entry>;
  using Queue = std::multimap<env::Duration, typename Entries::iterator>;  // by expiry
  struct Entry {
    std::string user;
    env::Duration expiry;
    T value;
    Queue::iterator place{};
  };

  Entries::iterator first(const std::string& key) {
    const auto entry = by_key_.lower_bound(key);
    return entry != by_key_.end() && entry->first == key ? entry : by_key_.end();
  }

  void erase(Entries::iterator entry) {
    const auto own = by_user_.find(entry->second.user);
    GRAFT_CHECK(own != by_user_.end());
    own->second.erase(entry->second.place);
    if (own->second.empty()) by_user_.erase(own);
    by_key_.erase(entry);
  }

  const size_t max_of_user_;
  const size_t max_in_all_;
  Entries by_key_;
  std::map<std::string, Queue> by_user_;  // no queue is empty
};

}  // namespace graft::server
