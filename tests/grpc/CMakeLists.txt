# synchrodb-grpc and clients of gRPC. They mostly wait.
add_executable(grpc_cpp_client cpp_client.cc)
target_link_libraries(grpc_cpp_client PRIVATE synchrodb_options synchrodb_grpc_schema)
add_executable(test_grpc access_test.cc poller_test.cc)
target_link_libraries(test_grpc PRIVATE synchrodb_grpc GTest::gtest GTest::gtest_main)
gtest_discover_tests(test_grpc DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 60 LABELS unit)

set(programs $<TARGET_FILE:synchrodb-grpc> $<TARGET_FILE:synchrodb-server> $<TARGET_FILE:synchrodb-cli>)
python_test(grpc.database database_test.py ${programs})
python_test(grpc.collections collections_test.py ${programs})
python_test(grpc.shards shards_test.py ${programs})
python_test(grpc.limits limits_test.py ${programs})
python_test(grpc.security security_test.py ${programs})
python_test(grpc.programs programs_test.py ${programs} ${CMAKE_BINARY_DIR}/clients/node
            $<TARGET_FILE:grpc_cpp_client>)
set_tests_properties(grpc.programs PROPERTIES FIXTURES_REQUIRED npm)
set(tests database collections shards limits security programs)
if(SYNCHRODB_PYTHON AND TARGET synchrodb-sim)
  python_test(grpc.kills kills_test.py ${programs} $<TARGET_FILE:synchrodb-sim>)
  set_tests_properties(grpc.kills PROPERTIES ENVIRONMENT "PYTHONPATH=${CMAKE_BINARY_DIR}/python")
  list(APPEND tests kills)
endif()
list(TRANSFORM tests PREPEND grpc.)
set_tests_properties(${tests} PROPERTIES LABELS grpc TIMEOUT 300)
if(grpc.kills IN_LIST tests)
  real_time(grpc.kills)
endif()

# It may have to build the released server first.
python_test(grpc.batches batches_test.py ${programs})
set_tests_properties(grpc.batches PROPERTIES LABELS grpc TIMEOUT 1800 RESOURCE_LOCK released_server
  SKIP_REGULAR_EXPRESSION "this clone does not have commit")
