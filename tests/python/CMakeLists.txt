# The Python package, as built: a ctest of each file.
set(of_real_servers two_worlds cluster client real_bad_input real_shards command_line guide
    own_cluster systems real_app maelstrom promises real_files recovery maelstrom_verdicts
    calibration_servers operators real_systems)
file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
foreach(file ${files})
  string(REPLACE "_test.py" "" subject ${file})
  pytest_test(python.${subject} ${file})
  environment(python.${subject} SYNCHRODB_SIM=$<TARGET_FILE:synchrodb-sim>)
  label(python python.${subject})
  if(subject IN_LIST of_real_servers)
    label(real-time python.${subject})
  else()
    computes(python.${subject})
  endif()
endforeach()

label(long python.experiments_long python.app_long)
set_tests_properties(python.experiments_long python.app_long PROPERTIES TIMEOUT 1800)
set_tests_properties(python.calibration_nodes PROPERTIES TIMEOUT 3600)  # for its long tests
label(long python.app_libraries python.browser)
set_tests_properties(python.app_libraries PROPERTIES TIMEOUT 7200 FIXTURES_REQUIRED npm)
# For their long tests.
set_tests_properties(python.one_seed PROPERTIES TIMEOUT 3600)
set_tests_properties(python.simulated_systems python.calibration_servers
                     python.calibration_services python.real_systems python.holds
                     python.client_libraries python.network_bugs python.linux PROPERTIES TIMEOUT 7200)
alone(python.speed python.browser)
