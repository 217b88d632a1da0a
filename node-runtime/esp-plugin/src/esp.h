// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// ESP (RFC 4303) with AES-GCM and a 16-byte ICV (RFC 4106), without extended sequence numbers.
//
//     | SPI | sequence | IV | payload, padding, pad length, next header | ICV |
//        4       4       8    encrypted, a multiple of 4 bytes             16
#pragma once

#include <openssl/evp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "drop.h"

enum { ESP_IV_OFFSET = 8, ESP_HEADER_LENGTH = 16, ESP_ICV_LENGTH = 16, ESP_SALT_LENGTH = 4 };
enum { ESP_MIN_LENGTH = ESP_HEADER_LENGTH + 4 + ESP_ICV_LENGTH };

// The first half of the IV of a control packet, by which the receiver queues it apart from data.
// The second half of every IV is the sequence number. Other implementations ignore the content.
enum { ESP_CONTROL_IV = 0x5e1ec0de };

// The window is large because control packets overtake data in the receiver's queues.
enum { ESP_WINDOW_WORDS = 64, ESP_WINDOW_PACKETS = (ESP_WINDOW_WORDS - 1) * 64 };

// The state of one direction. Not thread-safe.
struct esp {
    EVP_CIPHER_CTX *cipher;
    uint8_t salt[ESP_SALT_LENGTH];
    uint32_t spi;
    uint32_t sequence;                 // the highest number that was sent or accepted
    uint64_t window[ESP_WINDOW_WORDS]; // a ring with one bit for each accepted number (RFC 6479)
};

struct esp_payload {
    uint8_t *data;
    size_t length;
    uint8_t next_header;
    bool newest; // whether no earlier packet had a higher sequence number
};

// Takes an AES key of 16, 24 or 32 bytes followed by the salt. The key must be new: a second
// outbound state with the same key would repeat nonces. Call esp_clear even after a failure.
bool esp_init(struct esp *esp, bool inbound, uint32_t spi, const uint8_t *key, size_t key_length);

// Frees the cipher and erases the key.
void esp_clear(struct esp *esp);

// Returns the length of the ESP packet for a payload.
size_t esp_length(size_t payload_length);

// Encrypts in place. The payload is at packet + ESP_HEADER_LENGTH, and the buffer has room for
// esp_length(payload_length) bytes, at most 65535. After a failure, it must not be sent.
enum drop esp_seal(struct esp *esp, uint8_t *packet, size_t payload_length, uint8_t next_header,
                   bool control);

// Verifies and decrypts at most 65535 untrusted bytes in place. Only an authentic packet changes
// the anti-replay window. The payload is set only if the result is DROP_NONE.
enum drop esp_open(struct esp *esp, uint8_t *packet, size_t length, struct esp_payload *payload);
