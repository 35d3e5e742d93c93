# The notebooks, as committed and executed: a ctest of each, so that they run side by side.
set(pytest ${Python3_EXECUTABLE} -B -m pytest -q -rA -p no:cacheprovider)
set(environment "PYTHONDONTWRITEBYTECODE=1;SYNCHRODB_BUILD=${CMAKE_BINARY_DIR}")

foreach(subject committed machinery)
  add_test(NAME notebooks.${subject}
           COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py)
  set_tests_properties(notebooks.${subject} PROPERTIES
    TIMEOUT 300 LABELS notebooks ENVIRONMENT "${environment}")
endforeach()

file(GLOB notebooks CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/notebooks/*.ipynb)
foreach(notebook ${notebooks})
  get_filename_component(name ${notebook} NAME_WE)
  add_test(NAME notebooks.${name} COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/executed_test.py)
  set_tests_properties(notebooks.${name} PROPERTIES
    TIMEOUT 300 LABELS notebooks ENVIRONMENT "${environment};SYNCHRODB_NOTEBOOK=${name}")
endforeach()

# Its campaigns run a worker on each core, and its time limit assumes two of them.
set_tests_properties(notebooks.4_write_your_own_protocol PROPERTIES PROCESSORS 2)
real_time(notebooks.5_from_simulation_to_a_real_cluster)
