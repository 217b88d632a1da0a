// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// Turns TUN frames into UDP-encapsulated ESP packets in tunnel mode (RFC 3948), and back. It makes
// no system calls and reads no clock. Not thread-safe.
#pragma once

#include "offload.h"
#include "sad.h"

// The largest payload of a UDP datagram in both address families.
enum { BATCH_MAX_LENGTH = IP_MAX_LENGTH - IPV6_HEADER_LENGTH - 8 };

// Datagrams that can leave in one system call. All but the last have `segment_size` bytes.
struct batch {
    struct endpoint local, remote;
    bool control;
    uint8_t tos;
    size_t count, segment_size, length;
    uint8_t data[BATCH_MAX_LENGTH];
};

// A packet that waits for its SA: a frame, or an ESP datagram that has overtaken the IKE response.
enum { HOLD_SLOTS = 128, HOLD_PER_FLOW = 16, HOLD_MAX_LENGTH = 1536, HOLD_SECONDS = 10 };
struct held_packet {
    bool inbound, control;
    uint8_t tos;            // of the outer header of a datagram
    struct endpoint remote; // the sender of a datagram, or the destination of a frame
    uint64_t expires_at;
    size_t length;
    uint8_t data[HOLD_MAX_LENGTH];
};

// Start with zeroed memory, call sad_init, and set the callbacks and those of the coalescer. The
// callbacks must not change the database.
struct datapath {
    void (*send)(const struct batch *batch);

    // Reports, at most once a second for each SA, that its peer sends from another endpoint.
    void (*peer_moved)(const struct sa *sa, const struct endpoint *remote);

    uint64_t drops[DROP_REASONS];
    uint32_t fragment_id;
    struct sad sad;
    struct batch batch;
    struct coalescer coalescer;

    bool holds;               // whether packets wait for their SA instead of being dropped
    uint64_t released_serial; // sad.serial at the last datapath_release
    size_t held_count;
    struct held_packet held[HOLD_SLOTS]; // oldest first
};

// Encrypts the packets of a frame, which it can modify. Returns their number, at least 1.
size_t datapath_encrypt(struct datapath *path, uint8_t *frame, size_t length, bool control,
                        uint64_t now);

// Decrypts an untrusted UDP payload in place. The TOS is that of its outer header.
void datapath_decrypt(struct datapath *path, uint8_t *datagram, size_t length,
                      const struct endpoint *remote, uint8_t tos, uint64_t now);

// Returns whether packets are held and an SA has been added since datapath_release.
bool datapath_may_release(const struct datapath *path);

// Processes the held packets whose SA exists now, and drops those that have waited too long.
void datapath_release(struct datapath *path, uint64_t now);

// Outputs the packets that wait for successors. Does not access the database.
void datapath_flush(struct datapath *path);
