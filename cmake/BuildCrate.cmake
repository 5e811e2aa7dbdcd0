# A script for graft_crate (Cargo.cmake), which sets CARGO, OPTIONS, PACKAGE, TARGET_DIR and OUTPUT.
# Other build directories share TARGET_DIR, so one lock covers all three steps. The lock lies beside that folder,
# because cargo cleans only a folder that it has created itself.
file(LOCK ${TARGET_DIR}.lock)
# Cargo goes by file times, and would take another checkout's crate for ours.
execute_process(COMMAND ${CARGO} clean ${OPTIONS} --package ${PACKAGE} COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${CARGO} build ${OPTIONS} COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET OUTPUT FILENAME artifact)
execute_process(COMMAND ${CMAKE_COMMAND} -E copy ${TARGET_DIR}/$ENV{CARGO_BUILD_TARGET}/release/${artifact} ${OUTPUT}
  COMMAND_ERROR_IS_FATAL ANY)
