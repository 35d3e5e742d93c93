// What is assumed of OpenSSL: see net/tls/README.md.
#include "net/tls/certificates.h"

#include <gtest/gtest.h>
#include <openssl/err.h>

#include <cstdlib>
#include <fstream>

#include "tests/net/support/disk_support.h"

namespace synchrodb::net {
namespace {
namespace certificates_test {

// A certificate that has signed itself, and its key.
class SelfSigned {
 public:
  explicit SelfSigned(const std::string& extension = "basicConstraints=CA:TRUE") {
    const std::string command =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=x "
        "-addext '" +
        extension + "' -keyout " + files.key.path + " -out " + files.certificate.path +
        " 2>/dev/null";
    EXPECT_EQ(std::system(command.c_str()), 0);  // NOLINT(concurrency-mt-unsafe)
  }

  testing::TemporaryFolder folder;
  TlsFiles files{{folder.path("x.crt"), "tls-cert-file"},
                 {folder.path("x.key"), "tls-key-file"},
                 {folder.path("x.crt"), "tls-ca-cert-file"}};
};

TEST(Certificates, LeaveNoErrorBehind) {
  SelfSigned made;
  EXPECT_TRUE(make_tls_context(made.files));
  EXPECT_EQ(ERR_peek_error(), 0U);
  EXPECT_NE(certificate_expiry(made.files.certificate.path), 0);
  EXPECT_EQ(ERR_peek_error(), 0U);
  EXPECT_EQ(unfit_for(TlsSide::kClient, made.files.certificate), "");
  EXPECT_EQ(ERR_peek_error(), 0U);
  std::ofstream(made.files.key.path) << "no key";
  EXPECT_FALSE(make_tls_context(made.files));
  EXPECT_EQ(ERR_peek_error(), 0U);
}

TEST(Certificates, AreForOneSideOrBoth) {
  const SelfSigned server("extendedKeyUsage=serverAuth");
  EXPECT_EQ(unfit_for(TlsSide::kServer, server.files.certificate), "");
  EXPECT_NE(unfit_for(TlsSide::kClient, server.files.certificate).find("clientAuth"),
            std::string::npos);
  const SelfSigned client("extendedKeyUsage=clientAuth");
  EXPECT_NE(unfit_for(TlsSide::kServer, client.files.certificate).find("serverAuth"),
            std::string::npos);
  EXPECT_EQ(unfit_for(TlsSide::kClient, client.files.certificate), "");
}

}  // namespace certificates_test
}  // namespace
}  // namespace synchrodb::net
