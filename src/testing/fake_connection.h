#pragma once

#include <string>

#include "env/transport.h"

namespace graft {

// Records the bytes sent. Tests simulate the network through its fields.
class FakeConnection final : public env::Connection {
 public:
  void send(std::string bytes) override {
    sent += bytes;
    unsent += hold ? bytes.size() : 0;
  }
  size_t unsent_bytes() const override { return unsent; }
  void pause_reading() override { paused = true; }
  void resume_reading() override { paused = false; }
  void close() override { closed = true; }
  void abort() override { closed = true; }
  std::string peer() const override { return peer_address; }

  std::string peer_address = "127.0.0.1:5555";
  std::string sent;
  size_t unsent = 0;
  bool hold = false;  // the peer does not read
  bool paused = false, closed = false;
};

}  // namespace graft
