#pragma once

// Where a program connects, and as whom. The options and their defaults are those of lgraph_cli.

#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/posix/client_socket.h"

namespace graft::tools {

// neo4j://HOST[:PORT][,HOST[:PORT]]... or bolt://..., each also with +s or +ssc.
struct Uri {
  std::vector<env::Address> addresses;
  bool routing = true;  // neo4j://: other members may be used as well
  env::ClientTls tls = env::ClientTls::kOff;
};

// kInvalidArgument. The message does not repeat the text, which may contain a password.
Result<Uri> parse_uri(std::string_view text);

// A check of an option's value: an unset shell variable must not turn into the default.
inline std::string refuse_empty(const std::string& value) { return value.empty() ? "it is empty" : ""; }

struct Target {
  std::string uri = "neo4j://127.0.0.1:7687";
  std::string directory;       // if given, its shared server takes the place of the URI and of the login
  std::string user = "admin";  // empty: the server's first user
  std::string database;        // empty: the user's home database
  env::ClientCertificate certificate;
  bool allow_stale = false;  // a tool that copies may read a state that no leader confirms
  const char* password_variable = "GRAFT_PASSWORD";
  // A token takes the place of user and password. Only a target with the options below gets one, so that a copy does
  // not show it to its source.
  std::string token_file;
  const char* token_variable = nullptr;
  // Read anew each time, since another program may renew it. Empty: there is none.
  Result<std::string> token() const;

  // app: a CLI::App. A template, so that only programs compile CLI11.
  template <class App>
  void add_options(App& app, const std::string& database_help) {
    // CLI11 would count GRAFT_URI as --uri, and so refuse --open wherever that variable is set.
    if (const char* const usual = std::getenv("GRAFT_URI"); usual != nullptr && *usual != '\0') uri = usual;
    auto* const uri_option = app.add_option("--uri", uri,
                                            "The cluster (neo4j://) or one member (bolt://); +s or +ssc for TLS. By "
                                            "default GRAFT_URI, or neo4j://127.0.0.1:7687");
    app.add_option("--open", directory, "In place of --uri: join the server of this directory, or start one")
        ->type_name("DIRECTORY")
        ->check(refuse_empty)
        ->excludes(uri_option);
    app.add_option("--user", user, "The password is read from GRAFT_PASSWORD or asked for")
        ->envname("GRAFT_USER")
        ->capture_default_str();
    token_variable = "GRAFT_TOKEN";
    app.add_option("--token-file", token_file, "Log in by the token in this file, or in GRAFT_TOKEN")
        ->type_name("FILE")
        ->envname("GRAFT_TOKEN_FILE")
        ->check(refuse_empty);
    app.add_option("--database", database, database_help)->type_name("NAME")->check(refuse_empty);
    app.add_option("--client-cert", certificate.chain, "A PEM certificate, for a server with client_ca")
        ->type_name("FILE")
        ->envname("GRAFT_CLIENT_CERT");
    app.add_option("--client-key", certificate.key, "Its private key, if that is not in the same file")
        ->type_name("FILE")
        ->envname("GRAFT_CLIENT_KEY");
  }
  template <class App>
  void add_stale_option(App& app) {
    app.add_flag("--allow-stale", allow_stale, "A rescue without a quorum: the copy may lack the latest writes");
  }
};

}  // namespace graft::tools
