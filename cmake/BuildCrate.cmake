# A script for graft_crate (Cargo.cmake), which sets CARGO, OPTIONS, PACKAGE, TARGET_DIR and OUTPUT.
# Other build directories share TARGET_DIR, so one lock covers all three steps.
file(LOCK ${TARGET_DIR} DIRECTORY)
# Cargo goes by file times, and would take another checkout's crate for ours.
execute_process(COMMAND ${CARGO} clean ${OPTIONS} --package ${PACKAGE} COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${CARGO} build ${OPTIONS} COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET OUTPUT FILENAME artifact)
execute_process(COMMAND ${CMAKE_COMMAND} -E copy ${TARGET_DIR}/$ENV{CARGO_BUILD_TARGET}/release/${artifact} ${OUTPUT}
  COMMAND_ERROR_IS_FATAL ANY)
