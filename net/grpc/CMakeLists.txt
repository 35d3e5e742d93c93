synchrodb_grpc_schema(synchrodb_grpc_schema net/grpc synchrodb_v1.proto)
synchrodb_grpc_schema(synchrodb_health_schema net/grpc health_v1.proto)

file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_library(synchrodb_grpc STATIC ${sources})
target_link_libraries(synchrodb_grpc PUBLIC synchrodb_net synchrodb_grpc_schema synchrodb_health_schema
                                     PRIVATE CLI11::CLI11 prometheus-cpp::core)
synchrodb_batch(synchrodb_grpc)
