//  stint_key_token: the secret of a key as one word, for peers that speak HTTP
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_key_token.h"

#include <assert.h>
#include <string.h>
#include <zmq.h>

#include "common/text/stint_text.h"

#define PREFIX "stint_"
#define PREFIX_SIZE (sizeof PREFIX - 1)
#define OCTETS ((size_t) 32)  //  Size of a secret key

void
stint_key_token (const stint_key_t *self, char token [STINT_KEY_TOKEN_SIZE])
{
    uint8_t secret [OCTETS];
    token [0] = '\0';
    if (strlen (self->secret_key) != STINT_KEY_SIZE - 1
        || !zmq_z85_decode (secret, self->secret_key))
        return;
    memcpy (token, PREFIX, PREFIX_SIZE);
    for (size_t at = 0; at < OCTETS; at++)
        snprintf (token + PREFIX_SIZE + 2 * at, 3, "%02x", secret [at]);
}

bool
stint_key_is_token (const char *text)
{
    return strlen (text) == STINT_KEY_TOKEN_SIZE - 1
           && strncmp (text, PREFIX, PREFIX_SIZE) == 0
           && strspn (text + PREFIX_SIZE, "0123456789abcdef") == 2 * OCTETS;
}

void
stint_key_from_token (stint_key_t *self, const char *token)
{
    assert (stint_key_is_token (token));
    uint8_t secret [OCTETS];
    const char *digits = token + PREFIX_SIZE;
    for (size_t at = 0; at < OCTETS; at++, digits += 2)
        secret [at] =
            (uint8_t) (stint_hex_digit (digits [0]) * 16 + stint_hex_digit (digits [1]));
    zmq_z85_encode (self->secret_key, secret, OCTETS);
    int rc = zmq_curve_public (self->public_key, self->secret_key);
    assert (rc == 0);
}
