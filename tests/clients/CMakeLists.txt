# Redis clients of others, unchanged, against three server processes each (packages of the group
# "test"; npm's are fetched once, by the versions and hashes of node/package-lock.json).
function(client_test name)
  python_test(clients.${name} ${ARGN})
  label(clients clients.${name})
endfunction()

set(server $<TARGET_FILE:synchrodb-server>)
client_test(redis_cli redis_cli_test.py ${server})
client_test(python_redis python_redis_test.py ${server} python)
client_test(python_redis_hiredis python_redis_test.py ${server} hiredis)
set_tests_properties(clients.python_redis_hiredis PROPERTIES SKIP_RETURN_CODE 77)

set(redis_7 ${CMAKE_BINARY_DIR}/clients/redis_7)
add_test(NAME clients.redis_7 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install_redis_7 ${redis_7})
set_tests_properties(clients.redis_7 PROPERTIES LABELS clients TIMEOUT 300 FIXTURES_SETUP redis_7)
foreach(subject survey data_survey command_table collections pubsub key_news streams dump blocking
                scripts functions acl)
  client_test(${subject} ${subject}_test.py ${server})
  set_tests_properties(clients.${subject} PROPERTIES FIXTURES_REQUIRED redis_7
                       ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${redis_7})
endforeach()
client_test(generated generated_test.py $<TARGET_FILE:synchrodb-sim>)
set_tests_properties(clients.generated PROPERTIES FIXTURES_REQUIRED redis_7
                     ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${redis_7})
client_test(job_queues job_queues_test.py ${server})
client_test(sentinel sentinel_test.py ${server})

find_library(HIREDIS libhiredis.a REQUIRED)
add_executable(hiredis_test hiredis_test.cc)
target_link_libraries(hiredis_test PRIVATE synchrodb_options GTest::gtest GTest::gtest_main
                                           ${HIREDIS})
client_test(hiredis converse_test.py ${server} $<TARGET_FILE:hiredis_test>)

add_test(NAME clients.valkey
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install_valkey ${CMAKE_BINARY_DIR}/clients/valkey)
set_tests_properties(clients.valkey PROPERTIES LABELS clients TIMEOUT 300 FIXTURES_SETUP valkey
  SKIP_RETURN_CODE 77)

set(node_folder ${CMAKE_BINARY_DIR}/clients/node)
add_test(NAME clients.npm COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/node/install ${node_folder})
set_tests_properties(clients.npm PROPERTIES LABELS clients TIMEOUT 300 FIXTURES_SETUP npm)
# The gate does not use npm's registry. Files of which only the long tests need it say DEPENDS clients.npm.
label("long;partly-long" clients.npm)
foreach(client ioredis node_redis applications)
  client_test(${client} converse_test.py ${server} node ${node_folder}/${client}_test.mjs)
  set_tests_properties(clients.${client} PROPERTIES FIXTURES_REQUIRED npm)
  label(long clients.${client})
endforeach()
