#include "net/client/dialer.h"

#include <charconv>
#include <utility>

#include "net/loop/refusal.h"
#include "net/tls/certificates.h"
#include "net/tls/ending_stream.h"

namespace synchrodb::net {
namespace {

kj::StringPtr as_kj_string(const std::string& text) {
  return {text.c_str(), text.size()};
}

// Whatever failed, TLS included: the consequence is that there is no connection.
kj::Exception no_connection(const kj::Exception& exception, const DialOptionNames& names) {
  if (exception.getType() != kj::Exception::Type::FAILED) return exception;
  const std::string why = words_of(exception);
  std::string hint;
  if (why.find("hostname mismatch") != std::string::npos) {
    hint = " (the certificate names another host; IP addresses in it do not count. " +
           names.server_name + " says which name is the right one)";
  } else if (why.find("IP address mismatch") != std::string::npos) {  // Cap'n Proto 1 checks them
    hint = " (the certificate does not have this address. " + names.server_name +
           " says which name is the right one)";
  }
  return kj::Exception(kj::Exception::Type::DISCONNECTED, exception.getFile(), exception.getLine(),
                       kj::str(exception.getDescription(), as_kj_string(hint)));
}

}  // namespace

std::string Destination::text() const {
  const bool bracketed = host.find(':') != std::string::npos;
  return (bracketed ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Destination> parse_destination(std::string_view text) {
  const Error wrong{ErrorCode::kInvalid,
                    "\"" + std::string(text) + "\" is not HOST:PORT (an IPv6 address in brackets)"};
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return wrong;
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  if (host.size() >= 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return wrong;
  }
  Destination destination{std::string(host), 0};
  const auto [end, error] =
      std::from_chars(port.data(), port.data() + port.size(), destination.port);
  if (error != std::errc() || end != port.data() + port.size() || destination.port == 0) {
    return wrong;
  }
  if (host.empty() || host.find_first_of(" \t\r\n/\\[]") != std::string_view::npos) return wrong;
  return destination;
}

Result<std::unique_ptr<Dialer>> Dialer::make(kj::AsyncIoContext& io, DialOptions options) {
  std::unique_ptr<Dialer> dialer(new Dialer(io, std::move(options)));
  if (Result<> ready = dialer->prepare_tls(); !ready) return ready.error();
  return dialer;
}

Result<> Dialer::prepare_tls() {
  if (!options_.tls) return {};
  const DialOptionNames& names = options_.names;
  if (options_.certificate_file.empty() != options_.key_file.empty()) {
    return Error{ErrorCode::kInvalid, "a client's certificate and its key go together: " +
                                          names.certificate_file + ", " + names.key_file};
  }
  TlsFiles files;
  files.certificate = {options_.certificate_file, names.certificate_file};
  files.key = {options_.key_file, names.key_file};
  files.authorities = {options_.ca_file, names.ca_file};
  Result<std::unique_ptr<kj::TlsContext>> made = make_tls_context(files);
  if (!made) return made.error();
  if (tls_ == nullptr) {
    tls_ = std::make_unique<RenewableTls>(std::move(made).value());
  } else {
    tls_->renew(std::move(made).value());
  }
  return {};
}

kj::Promise<kj::Own<kj::AsyncIoStream>> Dialer::connect(const Destination& destination) {
  return resolver_->resolve(destination.text())
      .then([this, host = destination.host](Resolver::Address address) {
        return timer().timeoutAfter(options_.timeout, connect_to(kj::mv(address), host));
      })
      .catch_([this](kj::Exception&& exception) -> kj::Promise<kj::Own<kj::AsyncIoStream>> {
        return no_connection(exception, options_.names);
      });
}

kj::Promise<void> Dialer::look_up(const Destination& destination) {
  return resolver_->resolve(destination.text())
      .then([](Resolver::Address) {}, [](kj::Exception&&) {});
}

kj::Promise<kj::Own<kj::AsyncIoStream>> Dialer::connect_to(Resolver::Address address,
                                                           const std::string& host) {
  auto connected = address->connect();
  connected = connected.attach(kj::mv(address));
  if (tls_ == nullptr) return connected;
  return connected.then([this, name = options_.server_name.empty() ? host : options_.server_name](
                            kj::Own<kj::AsyncIoStream> stream) {
    return tls_->now()
        .wrapClient(kj::mv(stream), as_kj_string(name))
        .then([](kj::Own<kj::AsyncIoStream> secured) { return ends_with_notice(kj::mv(secured)); });
  });
}

Error error_of(const kj::Exception& exception) {
  const std::string text = words_of(exception);
  switch (exception.getType()) {
    case kj::Exception::Type::DISCONNECTED:
      return {ErrorCode::kUnavailable, text};
    case kj::Exception::Type::OVERLOADED:
      // KJ's timers say so; a server that is overloaded refuses in words of its own.
      if (text.find("timed out") != std::string::npos) return {ErrorCode::kTimeout, "timed out"};
      return {ErrorCode::kInvalid, text};
    case kj::Exception::Type::UNIMPLEMENTED:
      return {ErrorCode::kUnsupported, "the server does not know this call (another version?)"};
    case kj::Exception::Type::FAILED:
      break;
  }
  return {ErrorCode::kInvalid, text};
}

bool is_distrust(const kj::Exception& exception) {
  if (exception.getType() != kj::Exception::Type::DISCONNECTED) return false;
  const std::string text = words_of(exception);
  const auto says = [&text](const char* words) { return text.find(words) != std::string::npos; };
  if (says("certificate is not trusted")) return true;
  // What the other end thinks of this one's, in the words of OpenSSL's alerts.
  return says(" alert ") && (says("certificate") || says("unknown ca"));
}

}  // namespace synchrodb::net
