#include <gtest/gtest.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

#include "env/test_transport.h"
#include "testing/test_directory.h"

namespace graft::env {
namespace {

// A key and a self-signed certificate in a new directory.
struct Certificate {
  explicit Certificate(const std::string& name = "localhost", EVP_PKEY* key = EVP_EC_gen("P-256")) {
    files = {directory + "/cert.pem", directory + "/key.pem"};
    X509* certificate = X509_new();
    ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1);
    X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
    X509_set_pubkey(certificate, key);
    X509_NAME* subject = X509_get_subject_name(certificate);
    X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, reinterpret_cast<const unsigned char*>(name.c_str()), -1,
                               -1, 0);
    X509_set_issuer_name(certificate, subject);
    X509_sign(certificate, key, EVP_sha256());
    FILE* out = std::fopen(files.certificate.c_str(), "w");
    PEM_write_X509(out, certificate);
    std::fclose(out);
    out = std::fopen(files.key.c_str(), "w");
    PEM_write_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr);
    std::fclose(out);
    X509_free(certificate);
    EVP_PKEY_free(key);
  }
  TestDirectory folder;
  const std::string directory = folder.path();
  TlsFiles files;
};

// A blocking client.
class TlsClient {
 public:
  struct Options {
    int max_version = TLS1_3_VERSION;
    const char* ciphers = "DEFAULT:@SECLEVEL=0";  // of TLS 1.2
    const Certificate* own = nullptr;
  };
  explicit TlsClient(const Address& address) : TlsClient(address, Options()) {}
  TlsClient(const Address& address, const Options& options) : context_(SSL_CTX_new(TLS_client_method())) {
    SSL_CTX_set_max_proto_version(context_, options.max_version);
    SSL_CTX_set_cipher_list(context_, options.ciphers);
    if (options.own != nullptr) {
      SSL_CTX_use_certificate_chain_file(context_, options.own->files.certificate.c_str());
      SSL_CTX_use_PrivateKey_file(context_, options.own->files.key.c_str(), SSL_FILETYPE_PEM);
    }
    bio_ = BIO_new_ssl_connect(context_);
    BIO_set_conn_hostname(bio_, address.to_string().c_str());
    connected_ = BIO_do_handshake(bio_) == 1;
    BIO_get_ssl(bio_, &ssl_);
  }
  ~TlsClient() {
    ERR_clear_error();
    BIO_free_all(bio_);
    SSL_CTX_free(context_);
  }

  std::string version() const { return SSL_get_version(ssl_); }
  std::string server_name() const {
    X509* certificate = SSL_get0_peer_certificate(ssl_);
    char name[64] = "";
    if (certificate != nullptr)
      X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof(name));
    return name;
  }
  // What a server that echoes sends back; "refused" if the connection fails.
  std::string echo(const std::string& sent) {
    std::string got;
    size_t at = 0;
    char buffer[16384];
    while (connected_ && got.size() < sent.size()) {
      if (at < sent.size()) {
        const int n = BIO_write(bio_, sent.data() + at, static_cast<int>(std::min<size_t>(sent.size() - at, 8000)));
        if (n <= 0) break;
        at += static_cast<size_t>(n);
      }
      const int n = BIO_read(bio_, buffer, sizeof(buffer));
      if (n <= 0) break;
      got.append(buffer, static_cast<size_t>(n));
    }
    return got.empty() ? "refused" : got;
  }

 private:
  SSL_CTX* context_;
  BIO* bio_;
  SSL* ssl_ = nullptr;
  bool connected_;
};

class Tls : public testing::Test {
 protected:
  ~Tls() override {
    transport_.stop();
    servers_.clear();
  }
  Address listen(const TlsFiles& files) {
    servers_.push_back(std::make_unique<Server>(transport_, "127.0.0.1", &files));
    return servers_.back()->listener->address();
  }
  // What a client without TLS gets until the server closes the connection.
  std::string plain(const Address& address, const std::string& sent) {
    auto client = connect_to(transport_, address);
    client->connection_->send(sent);
    EXPECT_TRUE(client->wait_closed());
    client->connection_.reset();
    return client->data_;
  }

  AsioTransport transport_{"io"};
  std::vector<std::unique_ptr<Server>> servers_;
};

TEST_F(Tls, SharesThePortWithPlainText) {
  Certificate certificate;
  const Address address = listen(certificate.files);
  std::string sent;
  for (int i = 0; i < 20000; i++) sent += std::to_string(i) + ",";
  TlsClient newest(address), older(address, {.max_version = TLS1_2_VERSION}),
      oldest(address, {.max_version = TLS1_1_VERSION});
  EXPECT_EQ(newest.echo(sent), sent);
  EXPECT_EQ(newest.version(), "TLSv1.3");
  EXPECT_EQ(older.echo(sent), sent);
  EXPECT_EQ(older.version(), "TLSv1.2");
  EXPECT_EQ(oldest.echo(sent), "refused");

  auto plain = connect_to(transport_, address);
  plain->connection_->send("plain text");
  EXPECT_TRUE(plain->wait_data("plain text"));
  plain->connection_->send("\x16 not a handshake any more");
  EXPECT_TRUE(plain->wait_data("plain text\x16 not a handshake any more"));
  plain->connection_->close();
  EXPECT_TRUE(plain->wait_closed());
  plain->connection_.reset();
}

TEST_F(Tls, RequiredRefusesPlainTextUnread) {
  Certificate certificate;
  TlsFiles files = certificate.files;
  files.required = true;
  const Address address = listen(files);
  EXPECT_EQ(TlsClient(address).echo("hello"), "hello");
  EXPECT_EQ(plain(address, "\x60\x60\xB0\x17 Bolt"), "");
  EXPECT_NE(plain(address, "GET / HTTP/1.1\r\n\r\n").find("403 Forbidden"), std::string::npos);
  for (const auto& echo : servers_[0]->accepted) EXPECT_TRUE(echo->data_.empty() || echo->data_ == "hello");
}

// Source: RFC 7525, 4.1: static RSA key exchange has no forward secrecy.
TEST_F(Tls, OffersOnlyCiphersWithForwardSecrecy) {
  Certificate rsa("localhost", EVP_RSA_gen(2048));
  const Address address = listen(rsa.files);
  const auto with = [&](const char* ciphers) {
    return TlsClient(address, {.max_version = TLS1_2_VERSION, .ciphers = ciphers}).echo("hello");
  };
  EXPECT_EQ(with("AES256-GCM-SHA384:AES128-SHA"), "refused");
  EXPECT_EQ(with("ECDHE-RSA-AES256-GCM-SHA384"), "hello");
}

TEST_F(Tls, ClientsShowACertificateThatIsKnown) {
  Certificate server, known("known"), stranger("stranger");
  TlsFiles files = server.files;
  files.client_ca = known.files.certificate;
  files.client_cert_required = files.required = true;
  const Address strict = listen(files);
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    EXPECT_EQ(TlsClient(strict, {.max_version = version, .own = &known}).echo("hello"), "hello");
    EXPECT_EQ(TlsClient(strict, {.max_version = version, .own = &stranger}).echo("hello"), "refused");
    EXPECT_EQ(TlsClient(strict, {.max_version = version}).echo("hello"), "refused");
  }
  files.client_cert_required = false;
  const Address lenient = listen(files);
  EXPECT_EQ(TlsClient(lenient).echo("hello"), "hello");
  EXPECT_EQ(TlsClient(lenient, {.own = &stranger}).echo("hello"), "refused");
}

TEST_F(Tls, TakesChangedFilesAndKeepsTheOldOnesIfTheNewAreBroken) {
  Certificate first("first"), second("second");
  const Address address = listen(first.files);
  TlsClient open(address);
  EXPECT_EQ(open.server_name(), "first");
  const auto replace = [&](const std::string& from, const std::string& to) {
    std::filesystem::copy_file(from, to + ".new");
    std::filesystem::rename(to + ".new", to);
    for (int look = 0; look < 2; look++) transport_.renew_certificates();
    return TlsClient(address).server_name();
  };
  EXPECT_EQ(replace(second.files.certificate, first.files.certificate), "first") << "the key is still another one's";
  EXPECT_EQ(replace(second.files.key, first.files.key), "second");
  EXPECT_EQ(open.echo("still here"), "still here");
  std::filesystem::remove(first.files.key);
  for (int look = 0; look < 2; look++) transport_.renew_certificates();
  EXPECT_EQ(TlsClient(address).server_name(), "second");
}

TEST_F(Tls, UnusableFilesAreNamed) {
  Certificate one, two;
  auto error_of = [&](const TlsFiles& files) {
    auto result = transport_.listen({"127.0.0.1", 0}, &files, [](auto) { return nullptr; });
    return result.ok() ? std::string("listens") : result.error().message;
  };
  EXPECT_EQ(error_of({one.directory + "/none.pem", one.files.key}),
            "certificate " + one.directory + "/none.pem cannot be read: No such file or directory");
  EXPECT_EQ(error_of({one.files.certificate, two.files.key}),
            "private key " + two.files.key + " does not belong to certificate " + one.files.certificate);
  std::ofstream(one.directory + "/bad.pem") << "this is no PEM\n";
  EXPECT_NE(error_of({one.directory + "/bad.pem", one.files.key}).find("is not a PEM certificate chain"),
            std::string::npos);
  EXPECT_NE(error_of({one.files.certificate, one.directory + "/bad.pem"}).find("is not a PEM private key"),
            std::string::npos);
  EXPECT_NE(error_of({one.files.certificate, one.files.key, one.directory + "/bad.pem"}).find("has no PEM certificate"),
            std::string::npos);
}

}  // namespace
}  // namespace graft::env
