#include "net/grpc/doors.h"

#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/server/options/server_options.h"
#include "net/log/log.h"
#include "net/tls/certificates.h"

namespace synchrodb::net {
namespace {

// A key and a value of the greatest size, and what names them. What is within this and above the
// schema's limits is refused in words.
constexpr int kMaxMessageBytes = 9 << 20;
// A client with more of them waits by itself; or it opens another connection.
constexpr int kStreamsOfAConnection = 1000;
constexpr unsigned kCertificateLookSeconds = 60;
constexpr int kKeepaliveMs = 30'000;

Result<std::shared_ptr<grpc::ServerCredentials>> credentials(const GrpcOptions& options) {
  if (options.tls_cert_file.empty()) return grpc::InsecureServerCredentials();
  TlsFiles files;
  files.certificate = {options.tls_cert_file, "--tls-cert-file"};
  files.key = {options.tls_key_file, "--tls-key-file"};
  files.authorities = {options.tls_ca_cert_file, "--tls-ca-cert-file"};
  std::vector<std::string> notes;
  // gRPC would only say, connection by connection, that there is no handshake.
  if (auto checked = make_tls_context(files, &notes); !checked) return checked.error();
  for (const std::string& note : notes) log_event(LogLevel::kWarning, "tls", note);

  using grpc::experimental::FileWatcherCertificateProvider;
  const bool authorities = !options.tls_ca_cert_file.empty();
  auto provider = authorities
                      ? std::make_shared<FileWatcherCertificateProvider>(
                            options.tls_key_file, options.tls_cert_file, options.tls_ca_cert_file,
                            kCertificateLookSeconds)
                      : std::make_shared<FileWatcherCertificateProvider>(
                            options.tls_key_file, options.tls_cert_file, kCertificateLookSeconds);
  grpc::experimental::TlsServerCredentialsOptions tls(provider);
  tls.watch_identity_key_cert_pairs();
  if (authorities) tls.watch_root_certs();
  if (options.tls_auth_clients) {
    tls.set_cert_request_type(GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  }
  return grpc::experimental::TlsServerCredentials(tls);
}

void limit(grpc::ServerBuilder& builder, const GrpcOptions& options) {
  grpc::ResourceQuota quota("synchrodb-grpc");
  quota.Resize(options.limits.bytes);
  builder.SetResourceQuota(quota);
  builder.SetMaxReceiveMessageSize(kMaxMessageBytes);
  builder.SetMaxSendMessageSize(-1);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kStreamsOfAConnection);
  // Otherwise a second server on the same port would take a part of the connections.
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  // Nothing serves these statistics, and every call would update them.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  // Clients that vanished without a word are noticed.
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveMs);
  // Clients may do the same.
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 10'000);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  if (options.max_connection_age_s != 0) {
    builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_AGE_MS,
                               static_cast<int>(std::min<std::uint64_t>(
                                   options.max_connection_age_s * 1000, 2'000'000'000)));
  }
}

}  // namespace

Result<std::unique_ptr<grpc::Server>> open_grpc_doors(
    const GrpcOptions& options, Poller& poller, std::initializer_list<grpc::Service*> services) {
  Result<std::shared_ptr<grpc::ServerCredentials>> shown = credentials(options);
  if (!shown) return shown.error();
  grpc::reflection::InitProtoReflectionServerBuilderPlugin();
  grpc::ServerBuilder builder;
  limit(builder, options);
  std::vector<int> bound(options.bind.size());
  std::vector<std::string> addresses;
  for (std::size_t i = 0; i < options.bind.size(); ++i) {
    const std::string host = options.bind[i] == "*" ? "::" : options.bind[i];
    addresses.push_back(Destination{host, options.port}.text());
    builder.AddListeningPort(addresses[i], shown.value(), &bound[i]);
  }
  for (grpc::Service* service : services) builder.RegisterService(service);
  poller.attach(builder);
  std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  if (server == nullptr) {
    const std::size_t failed =
        static_cast<std::size_t>(std::find(bound.begin(), bound.end(), 0) - bound.begin());
    return Error{ErrorCode::kInvalid, "cannot listen at " +
                                          addresses[std::min(failed, addresses.size() - 1)] +
                                          " (--bind, --port)"};
  }
  return server;
}

}  // namespace synchrodb::net
