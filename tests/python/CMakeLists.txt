# The Python package, as built: a ctest of each file.
file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
foreach(file ${files})
  string(REPLACE "_test.py" "" subject ${file})
  set(pytest ${Python3_EXECUTABLE} -B -m pytest)
  if(subject STREQUAL experiments)
    list(PREPEND pytest nice)
  endif()
  add_test(NAME python.${subject}
           COMMAND ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/${file} -q -rA -p no:cacheprovider)
  set_tests_properties(python.${subject} PROPERTIES
    TIMEOUT 600 LABELS python
    ENVIRONMENT "PYTHONPATH=${CMAKE_BINARY_DIR}/python;PYTHONDONTWRITEBYTECODE=1;SYNCHRODB_SIM=$<TARGET_FILE:synchrodb-sim>")
endforeach()

real_time(python.two_worlds python.cluster python.client python.real_bad_input python.real_shards
          python.command_line)
background(python.experiments)
set_tests_properties(python.speed PROPERTIES RUN_SERIAL ON)
