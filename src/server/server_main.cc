#include "server/program.h"

int main(int argc, char** argv) { return graft::server::run_program({argv + 1, argv + argc}); }
