// The functions that need neither a provider nor its configuration; the newer ones take a
// millisecond for both before the first byte.
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/crypto.h>
#include <openssl/sha.h>

static inline int start_crypto_without_configuration(void) {
  return OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
