// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// A libFuzzer target. An input is a series of steps, each with a kind, a length and that many
// bytes. Most kinds get past authentication or checksums, which random bytes could not.
#include "harness.h"

enum { MAX_STEPS = 80 };

static struct buffer accepted[RECORDED], split[RECORDED], work;
static size_t accepted_count;
static uint32_t sequence;

static uint64_t total_drops(void) {
    uint64_t total = 0;
    for (size_t i = 0; i < DROP_REASONS; i++) {
        total += path.drops[i];
    }
    return total;
}

static void receive_authentic(uint8_t *plaintext, size_t length) {
    uint64_t before = total_drops();
    struct buffer *datagram = seal(++sequence, plaintext, length);
    receive_from(peer(4500), datagram->data, datagram->length, NOW);
    if (total_drops() == before) {
        bool v6 = plaintext[0] >> 4 == 6;
        assert(v6 ? load64(plaintext + 8) == 0xfd00000100000000 &&
                        load64(plaintext + 24) == 0xfd00000200000000
                  : load32(plaintext + 12) >> 8 == 0x0a0001 &&
                        load32(plaintext + 16) >> 8 == 0x0a0002);
        record(accepted, &accepted_count, plaintext,
               v6 ? 40u + load16(plaintext + 4) : load16(plaintext + 2));
    }
}

// Writes the next segment of a flow, and changes the bytes that pairs of offset and mask select.
static size_t mutated_segment(uint8_t *ip, uint8_t kind, const uint8_t *data, size_t length) {
    size_t payload = length >= 2 ? load16(data) % 65000u : 0;
    size_t total = segment(ip, kind & 4, kind & 8 ? IPPROTO_TCP : IPPROTO_UDP, (uint16_t)sequence,
                           sequence * payload, payload);
    for (size_t i = 2; i + 1 < length; i += 2) {
        ip[data[i] % total] ^= data[i + 1];
    }
    if (kind & 16 && total >= 60) {
        finish(ip, total);
    }
    return total;
}

static void run_step(uint8_t kind, const uint8_t *data, size_t length) {
    if (kind % 4 == 0) { // An attacker on the path, who knows the SPI.
        uint64_t before = total_drops();
        memcpy(work.data, data, length);
        store32(work.data, kind & 4 ? SPI : load32(work.data));
        receive_from(peer(1), work.data, length, NOW);
        assert(total_drops() == before + 1 && moved_count == 0);
    } else if (kind % 4 == 1) { // A malicious peer.
        receive_authentic(memcpy(work.data, data, length), length);
    } else if (kind % 4 == 2) {
        size_t total = mutated_segment(work.data, kind, data, length);
        work.data[total] = 0;
        work.data[total + 1] = kind & 4 ? IPPROTO_IPV6 : IPPROTO_IPIP;
        receive_authentic(work.data, total + 2);
    } else if (kind & 32 || length < FRAME_HEADER_LENGTH) { // A malicious pod.
        transmit(data, length, kind & 64);
    } else {
        memcpy(work.data, data, FRAME_HEADER_LENGTH);
        size_t total = mutated_segment(work.data + FRAME_HEADER_LENGTH, kind,
                                       data + FRAME_HEADER_LENGTH, length - FRAME_HEADER_LENGTH);
        transmit(work.data, FRAME_HEADER_LENGTH + total, kind & 64);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    reset();
    accepted_count = sequence = 0;
    add(tunnel(true, SPI));
    struct sa_config outbound = tunnel(false, SPI);
    outbound.hard.packets = RECORDED; // This bounds the time that tiny segments take.
    add(outbound);
    for (size_t step = 0; step < MAX_STEPS && size >= 2 && data[1] <= size - 2; step++) {
        for (int times = data[0] & 128 ? 3 : 1; times > 0; times--) {
            run_step(data[0], data + 2, data[1]);
        }
        size -= 2u + data[1];
        data += 2u + data[1];
    }
    datapath_flush(&path);

    // Exactly the accepted packets reach the kernel. Only the checksum 0 can become 0xffff.
    assert(split_delivered(split) == accepted_count);
    for (size_t i = 0; i < accepted_count; i++) {
        assert(split[i].length == accepted[i].length);
        for (size_t at = 0; at < split[i].length; at++) {
            size_t word = at & ~(size_t)1;
            assert(split[i].data[at] == accepted[i].data[at] ||
                   (load16(split[i].data + word) ^ load16(accepted[i].data + word)) == 0xffff);
        }
    }
    for (size_t i = 0; i < sent_count; i++) {
        assert(load32(sent[i].data) == SPI && load32(sent[i].data + ESP_IV_OFFSET + 4) == i + 1);
    }
    return 0;
}
