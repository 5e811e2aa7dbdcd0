// Loaded into each program of the archive. The bundled libraries look for their data where Debian keeps it; this points
// them elsewhere before main() begins. A variable that the user has set wins.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

// Whom to trust is the system's decision, so no certificates are bundled.
static const char* const kTrustStores[] = {
    "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, RHEL
    "/etc/ssl/ca-bundle.pem",                             // SUSE
};

__attribute__((constructor)) static void relocate(void) {
  Dl_info self;
  char library[PATH_MAX], *zones;
  if (dladdr(kTrustStores, &self) && realpath(self.dli_fname, library) &&
      asprintf(&zones, "%s/zoneinfo", dirname(library)) >= 0) {
    setenv("TZDIR", zones, 0);
    free(zones);
  }
  for (size_t i = 0; i < sizeof kTrustStores / sizeof *kTrustStores; ++i) {
    if (access(kTrustStores[i], R_OK) == 0) setenv("SSL_CERT_FILE", kTrustStores[i], 0);
  }
  // The system's file may name modules of another OpenSSL. Graft needs only the built-in provider.
  setenv("OPENSSL_CONF", "/dev/null", 0);
}
