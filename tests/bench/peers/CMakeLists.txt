# The load generator of `make bench-peers`. Two of its modes need gRPC; without it, the rest is built and
# tested all the same.
find_package(Threads REQUIRED)
file(GLOB load_sources CONFIGURE_DEPENDS load/*.cc)
list(FILTER load_sources EXCLUDE REGEX "(_test|/load|/capnp_load|/etcd_load|/synchrodb_grpc_load|/grpc_absent)\\.cc$")
add_library(synchrodb_load STATIC ${load_sources})
target_link_libraries(synchrodb_load PUBLIC synchrodb_consensus nlohmann_json::nlohmann_json
                                            Threads::Threads)

if(SYNCHRODB_BUILD_GRPC)
  synchrodb_grpc_schema(synchrodb_load_schema tests/bench/peers/load etcd.proto)
  target_sources(synchrodb_load PRIVATE load/etcd_load.cc load/synchrodb_grpc_load.cc)
  target_link_libraries(synchrodb_load PRIVATE synchrodb_load_schema synchrodb_grpc_schema)
  add_executable(synchrodb-empty-grpc empty_grpc_server.cc)
  target_link_libraries(synchrodb-empty-grpc PRIVATE synchrodb_options synchrodb_grpc_schema
                                                     ${LIBJEMALLOC})
else()
  target_sources(synchrodb_load PRIVATE load/grpc_absent.cc)
endif()

synchrodb_batch(synchrodb_load)

add_executable(synchrodb-load load/load.cc load/capnp_load.cc)
target_link_libraries(synchrodb-load PRIVATE synchrodb_load synchrodb_net CLI11::CLI11)
if(SYNCHRODB_BUILD_GRPC)
  add_dependencies(synchrodb-load synchrodb-empty-grpc)
endif()

file(GLOB test_sources CONFIGURE_DEPENDS load/*_test.cc)
add_executable(test_load ${test_sources})
target_link_libraries(test_load PRIVATE synchrodb_load GTest::gtest GTest::gmock GTest::gtest_main
                                        rapidcheck)
synchrodb_batch_tests(test_load)
unit_tests(test_load)

if(NOT SYNCHRODB_PYTHON)  # these start their servers through the package
  return()
endif()
python_test(load.end_to_end load_test.py $<TARGET_FILE:synchrodb-load>
            $<TARGET_FILE:synchrodb-server>)
python_test(peers.unit peers_test.py)
python_test(peers.training training.py $<TARGET_FILE:synchrodb-server> $<TARGET_FILE:synchrodb-cli>
            --requests 200)
