#pragma once

// Include this header to call std::hypot. glibc 2.35 added a new symbol version of hypot with the same results. Linking
// to the original version lets the archive and the wheel run on glibc 2.34.

#include <cmath>

#if defined(__GLIBC__) && defined(__x86_64__)
asm(".symver hypot, hypot@GLIBC_2.2.5");
#elif defined(__GLIBC__) && defined(__aarch64__)
asm(".symver hypot, hypot@GLIBC_2.17");
#endif
