# Fuzz targets (preset `fuzz`): one program for each source. run.py runs them.

# What is needed of the tests, without GoogleTest.
file(GLOB support_sources CONFIGURE_DEPENDS support/*.cc)
add_library(synchrodb_fuzz_support STATIC
  ${support_sources}
  ${CMAKE_SOURCE_DIR}/tests/engine/support/memory_disk.cc
  ${CMAKE_SOURCE_DIR}/tests/engine/support/storage_model.cc)
target_link_libraries(synchrodb_fuzz_support PUBLIC synchrodb_engine)

set(targets commands kv_snapshot log_recovery payloads rdb_file resp_replies resp_requests
            snapshot_recovery wire)
foreach(target ${targets})
  add_executable(fuzz_${target} ${target}.cc)
  target_link_libraries(fuzz_${target} PRIVATE synchrodb_fuzz_support)
  target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer,address,undefined)
endforeach()

add_executable(make_corpus make_corpus.cc)
target_link_libraries(make_corpus PRIVATE synchrodb_fuzz_support)
target_link_options(make_corpus PRIVATE -fsanitize=address,undefined)
