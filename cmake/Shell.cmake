# Builds the shell (cli/, Rust) into bin/lgraph_cli.
set(shell_program ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/lgraph_cli)
graft_crate(lgraph_cli cli ${shell_program})
add_custom_target(lgraph_cli ALL DEPENDS ${shell_program})
add_dependencies(programs lgraph_cli)
install(PROGRAMS ${shell_program} TYPE BIN COMPONENT programs)
add_test(NAME lgraph_cli_test COMMAND ${lgraph_cli_TEST_COMMAND})
