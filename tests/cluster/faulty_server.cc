// lgraph_server with deliberate bugs, for test_containment.py.

#include "libraries/test_faults.h"
#include "server/program.h"

int main(int argc, char** argv) {
  return graft::server::run_program({argv + 1, argv + argc}, graft::cypher::add_test_faults);
}
