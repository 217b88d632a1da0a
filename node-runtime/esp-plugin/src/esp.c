// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "esp.h"

#include <openssl/crypto.h>
#include <string.h>

#include "bytes.h"

enum { SEQUENCE_OFFSET = 4, IV_LENGTH = 8, TRAILER_LENGTH = 2 };

bool esp_init(struct esp *esp, bool inbound, uint32_t spi, const uint8_t *key, size_t key_length) {
    const EVP_CIPHER *algorithm = key_length == 16 + ESP_SALT_LENGTH   ? EVP_aes_128_gcm()
                                  : key_length == 24 + ESP_SALT_LENGTH ? EVP_aes_192_gcm()
                                  : key_length == 32 + ESP_SALT_LENGTH ? EVP_aes_256_gcm()
                                                                       : NULL;
    *esp = (struct esp){.cipher = EVP_CIPHER_CTX_new(), .spi = spi};
    if (!algorithm || !esp->cipher) {
        return false;
    }
    memcpy(esp->salt, key + key_length - ESP_SALT_LENGTH, ESP_SALT_LENGTH);
    return EVP_CipherInit_ex(esp->cipher, algorithm, NULL, key, NULL, !inbound) == 1;
}

void esp_clear(struct esp *esp) {
    EVP_CIPHER_CTX_free(esp->cipher);
    OPENSSL_cleanse(esp, sizeof *esp);
}

size_t esp_length(size_t payload_length) {
    return ESP_HEADER_LENGTH + (payload_length + TRAILER_LENGTH + 3) / 4 * 4 + ESP_ICV_LENGTH;
}

// Encrypts and writes the ICV, or decrypts and verifies the ICV (RFC 4106, 4 and 5).
static bool transform(struct esp *esp, bool encrypt, uint8_t *packet, size_t length) {
    EVP_CIPHER_CTX *cipher = esp->cipher;
    uint8_t *text = packet + ESP_HEADER_LENGTH;
    uint8_t *icv = packet + length - ESP_ICV_LENGTH;
    uint8_t nonce[ESP_SALT_LENGTH + IV_LENGTH];
    memcpy(nonce, esp->salt, ESP_SALT_LENGTH);
    memcpy(nonce + ESP_SALT_LENGTH, packet + ESP_IV_OFFSET, IV_LENGTH);
    int written;
    return EVP_CipherInit_ex(cipher, NULL, NULL, NULL, nonce, encrypt) == 1 &&
           EVP_CipherUpdate(cipher, NULL, &written, packet, ESP_IV_OFFSET) == 1 &&
           EVP_CipherUpdate(cipher, text, &written, text, (int)(icv - text)) == 1 &&
           (encrypt ||
            EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, ESP_ICV_LENGTH, icv) == 1) &&
           EVP_CipherFinal_ex(cipher, icv, &written) == 1 && // GCM writes nothing here
           (!encrypt ||
            EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, ESP_ICV_LENGTH, icv) == 1);
}

enum drop esp_seal(struct esp *esp, uint8_t *packet, size_t payload_length, uint8_t next_header,
                   bool control) {
    // Invariant: each sequence number, and therefore each nonce, is used at most once.
    if (esp->sequence == UINT32_MAX) {
        return DROP_EXPIRED;
    }
    esp->sequence++;
    store32(packet, esp->spi);
    store32(packet + SEQUENCE_OFFSET, esp->sequence);
    store32(packet + ESP_IV_OFFSET, control ? ESP_CONTROL_IV : 0);
    store32(packet + ESP_IV_OFFSET + 4, esp->sequence);

    size_t length = esp_length(payload_length);
    uint8_t *trailer = packet + length - ESP_ICV_LENGTH - TRAILER_LENGTH;
    uint8_t padding = 0;
    for (uint8_t *at = packet + ESP_HEADER_LENGTH + payload_length; at < trailer; at++) {
        *at = ++padding;
    }
    trailer[0] = padding;
    trailer[1] = next_header;
    return transform(esp, true, packet, length) ? DROP_NONE : DROP_OUTPUT;
}

static uint64_t *window_word(struct esp *esp, uint32_t sequence) {
    return &esp->window[sequence / 64 % ESP_WINDOW_WORDS];
}

static bool is_replayed(struct esp *esp, uint32_t sequence) {
    if (sequence > esp->sequence) {
        return false;
    }
    return sequence == 0 || esp->sequence - sequence >= ESP_WINDOW_PACKETS ||
           (*window_word(esp, sequence) >> sequence % 64 & 1);
}

static void mark_received(struct esp *esp, uint32_t sequence) {
    if (sequence > esp->sequence) {
        uint32_t entered = sequence / 64 - esp->sequence / 64;
        for (uint32_t i = 0; i < entered && i < ESP_WINDOW_WORDS; i++) {
            *window_word(esp, sequence - 64 * i) = 0;
        }
        esp->sequence = sequence;
    }
    *window_word(esp, sequence) |= UINT64_C(1) << sequence % 64;
}

enum drop esp_open(struct esp *esp, uint8_t *packet, size_t length, struct esp_payload *payload) {
    if (length < ESP_MIN_LENGTH) {
        return DROP_MALFORMED;
    }
    uint32_t sequence = load32(packet + SEQUENCE_OFFSET);
    if (is_replayed(esp, sequence)) {
        return DROP_REPLAYED;
    }
    if (!transform(esp, false, packet, length)) {
        return DROP_AUTHENTICATION;
    }
    mark_received(esp, sequence);

    size_t padded = length - ESP_HEADER_LENGTH - TRAILER_LENGTH - ESP_ICV_LENGTH;
    const uint8_t *trailer = packet + ESP_HEADER_LENGTH + padded;
    if (trailer[0] > padded) {
        return DROP_MALFORMED;
    }
    *payload = (struct esp_payload){.data = packet + ESP_HEADER_LENGTH,
                                    .length = padded - trailer[0],
                                    .next_header = trailer[1],
                                    .newest = sequence == esp->sequence};
    return DROP_NONE;
}
