// Signs the test vector of docs/guides/other-languages.md, and reads the certificate that is named. It verifies nothing.
// libcbor does not sort the keys of a map, so they are written in their deterministic order here.

#include <cbor.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct { unsigned char data[1024]; size_t size; } buffer;

static void require(int condition) { if (!condition) { fputs("too large, or not a certificate\n", stderr); exit(1); } }
static void grow(buffer *to, size_t written) { require(written > 0); to->size += written; }
// Write the head of an item in its shortest form. A negative integer n is written as -1 - n.
#define HEAD(to, kind, value) grow(to, cbor_encode_##kind(value, (to)->data + (to)->size, sizeof (to)->data - (to)->size))

static void append(buffer *to, const void *data, size_t size) {
  require(size <= sizeof to->data - to->size);
  memcpy(to->data + to->size, data, size);
  to->size += size;
}
static void text(buffer *to, const char *value) { HEAD(to, string_start, strlen(value)); append(to, value, strlen(value)); }
static void bytes(buffer *to, const void *data, size_t size) { HEAD(to, bytestring_start, size); append(to, data, size); }

static cbor_item_t *at(cbor_item_t *array, size_t index) {
  require(array && cbor_isa_array(array) && index < cbor_array_size(array));
  return cbor_array_handle(array)[index];
}
static void print_text(cbor_item_t *item, char end) {
  require(cbor_isa_string(item) && cbor_string_is_definite(item));
  printf("%.*s%c", (int)cbor_string_length(item), cbor_string_handle(item), end);
}

static void sign(void) {
  // A real program reads its key from a file, takes the nonce from randombytes_buf, and the time from its clock.
  unsigned char seed[32], genesis[32], nonce[6] = {0, 1, 2, 3, 4, 5};
  for (int i = 0; i < 32; i++) seed[i] = i, genesis[i] = 32 + i;
  const uint64_t now = 1795000000;
  const char *subject = "26KZ000000000001J9";

  unsigned char public[32], secret[64], kid[32], tag[32], signature[64];
  buffer key = {0}, payload = {0}, bound = {0}, cti = {0}, header = {0}, message = {0}, statement = {0};
  crypto_sign_seed_keypair(public, secret, seed);
  HEAD(&key, map_start, 3);
  HEAD(&key, uint, 1); HEAD(&key, uint, 1);
  HEAD(&key, negint, 0); HEAD(&key, uint, 6);
  HEAD(&key, negint, 1); bytes(&key, public, 32);
  crypto_hash_sha256(kid, key.data, key.size);

  HEAD(&payload, map_start, 2);
  text(&payload, "mass_g"); HEAD(&payload, uint, 45000000);
  text(&payload, "containers"); HEAD(&payload, array_start, 0);

  append(&bound, "comity.binding.v1", 17); append(&bound, genesis, 32);
  append(&bound, nonce, 6); append(&bound, subject, strlen(subject));
  crypto_hash_sha256(tag, bound.data, bound.size);
  append(&cti, "\xc0\xb1\x7d\x01", 4); append(&cti, nonce, 6); append(&cti, tag, 6);

  HEAD(&header, map_start, 4);
  HEAD(&header, uint, 1); HEAD(&header, negint, 7);
  HEAD(&header, uint, 3); text(&header, "application/comity.escort.load.v1+cbor");
  HEAD(&header, uint, 4); bytes(&header, kid, 32);
  HEAD(&header, uint, 15); HEAD(&header, map_start, 4);
  HEAD(&header, uint, 1); text(&header, "kz/bakhty/gate-1");
  HEAD(&header, uint, 2); text(&header, subject);
  HEAD(&header, uint, 6); HEAD(&header, uint, now);
  HEAD(&header, uint, 7); bytes(&header, cti.data, cti.size);

  HEAD(&message, array_start, 4); text(&message, "Signature1"); bytes(&message, header.data, header.size);
  bytes(&message, "", 0); bytes(&message, payload.data, payload.size);
  crypto_sign_detached(signature, NULL, message.data, message.size, secret);

  HEAD(&statement, tag, 18); HEAD(&statement, array_start, 4); bytes(&statement, header.data, header.size);
  HEAD(&statement, map_start, 0); bytes(&statement, payload.data, payload.size); bytes(&statement, signature, 64);
  for (size_t i = 0; i < statement.size; i++) printf("%02x", statement.data[i]);
  putchar('\n');
}

int main(int count, char **arguments) {
  require(count == 2 && sodium_init() >= 0);
  sign();

  static unsigned char content[4 << 20];
  struct cbor_load_result result;
  FILE *file = fopen(arguments[1], "rb");
  require(file != NULL);
  cbor_item_t *certificate = cbor_load(content, fread(content, 1, sizeof content, file), &result);
  cbor_item_t *value = at(at(certificate, 5), 0);
  require(cbor_isa_bytestring(value) && cbor_bytestring_is_definite(value));
  cbor_item_t *record = cbor_load(cbor_bytestring_handle(value), cbor_bytestring_length(value), &result);
  print_text(at(at(record, 1), 0), ' ');
  print_text(at(at(record, 7), 0), '\n');
  cbor_decref(&record);
  cbor_decref(&certificate);
  return fclose(file);
}
