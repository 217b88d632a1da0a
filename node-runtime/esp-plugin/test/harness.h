// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// A data path that is its own peer, with recorded output. The unit tests and the fuzzer share it.
#pragma once

#undef NDEBUG
#include <arpa/inet.h>
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "../src/bytes.h"
#include "../src/datapath.h"

enum { SPI = 0x01020304, NOW = 100, RECORDED = 512 };

struct buffer {
    size_t length;
    uint8_t data[FRAME_MAX_LENGTH];
};

static const uint8_t KEY[36] = {0,  1,  2,  3,  4,  5,  6,  7,  8,  9,  10, 11,
                                12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23,
                                24, 25, 26, 27, 28, 29, 30, 31, 32, 33, 34, 35};
static const struct lifetime FOREVER = {SAD_NEVER, SAD_NEVER, SAD_NEVER};

static struct datapath path;

// The first RECORDED datagrams and frames, and the numbers of all.
static struct buffer sent[RECORDED], delivered[RECORDED];
static size_t sent_count, batch_count, delivered_count, moved_count;
static struct endpoint sent_to, moved_to;

// The outer TOS of each recorded datagram, and of the datagrams that receive_from passes on.
static uint8_t sent_tos[RECORDED], received_tos;

static struct address address(const char *text) {
    uint8_t bytes[16];
    bool v6 = strchr(text, ':');
    assert(inet_pton(v6 ? AF_INET6 : AF_INET, text, bytes) == 1);
    return address_load(bytes, v6);
}

static struct endpoint peer(uint16_t port) {
    return (struct endpoint){address("192.0.2.2"), port};
}

static void record(struct buffer *all, size_t *count, const uint8_t *data, size_t length) {
    if (*count < RECORDED) {
        all[*count].length = length;
        memcpy(all[*count].data, data, length);
    }
    ++*count;
}

static void record_batch(const struct batch *batch) {
    size_t size = batch->segment_size;
    assert(batch->count <= MAX_SEGMENTS && batch->length <= BATCH_MAX_LENGTH);
    assert(batch->count == (batch->length + size - 1) / size);
    for (size_t at = 0; at < batch->length; at += size) {
        size_t left = batch->length - at;
        if (sent_count < RECORDED) {
            sent_tos[sent_count] = batch->tos;
        }
        record(sent, &sent_count, batch->data + at, left < size ? left : size);
    }
    sent_to = batch->remote;
    batch_count++;
}

static uint16_t plain_sum(uint32_t sum, const uint8_t *data, size_t length) {
    for (size_t i = 0; i < length; i++) {
        sum += i % 2 ? data[i] : data[i] * 256u;
        sum = (sum & 0xffff) + (sum >> 16);
    }
    return (uint16_t)sum;
}

// Asserts what the kernel needs in a joined frame. The segmenter would overwrite or ignore it.
static void check_joined(const uint8_t *frame, size_t length) {
    struct virtio_net_hdr offload;
    memcpy(&offload, frame, sizeof offload);
    const uint8_t *ip = frame + sizeof offload;
    bool v6 = ip[0] >> 4 == 6, tcp = ip[v6 ? 6 : 9] == IPPROTO_TCP;
    size_t header = v6 ? 40 : 20, transport_length = length - sizeof offload - header;
    uint32_t rest = ip[v6 ? 6 : 9] + (uint32_t)transport_length;
    assert(offload.flags == VIRTIO_NET_HDR_F_NEEDS_CSUM);
    assert(offload.gso_type == (!tcp ? VIRTIO_NET_HDR_GSO_UDP_L4
                                : v6 ? VIRTIO_NET_HDR_GSO_TCPV6
                                     : VIRTIO_NET_HDR_GSO_TCPV4));
    assert(offload.csum_start == header && offload.csum_offset == (tcp ? 16 : 6));
    assert(load16(ip + header + offload.csum_offset) ==
           plain_sum(rest, ip + (v6 ? 8 : 12), v6 ? 32 : 8));
    assert(v6 || plain_sum(0, ip, 20) == 0xffff);
    assert(tcp || load16(ip + header + 4) == transport_length);
}

static void record_frame(uint8_t *frame, size_t length, size_t packets) {
    if (packets > 1) {
        check_joined(frame, length);
    }
    record(delivered, &delivered_count, frame, length);
}

static void record_move(const struct sa *sa, const struct endpoint *remote) {
    moved_to = *remote;
    moved_count++;
}

static void reset(void) {
    sad_clear(&path.sad);
    memset(&path, 0, sizeof path);
    assert(sad_init(&path.sad));
    path.send = record_batch;
    path.peer_moved = record_move;
    path.coalescer.deliver = record_frame;
    path.coalescer.tcp = path.coalescer.udp = true;
    path.coalescer.nested_port = 2;
    sent_count = batch_count = delivered_count = moved_count = 0;
    received_tos = 0;
}

// Returns an SA from 10.0.1.0/24 and fd00:1::/64 to 10.0.2.0/24 and fd00:2::/64.
static struct sa_config tunnel(bool inbound, uint32_t spi) {
    static struct prefix sources[2], destinations[2];
    sources[0] = (struct prefix){address("10.0.1.0"), 24};
    sources[1] = (struct prefix){address("fd00:1::"), 64};
    destinations[0] = (struct prefix){address("10.0.2.0"), 24};
    destinations[1] = (struct prefix){address("fd00:2::"), 64};
    return (struct sa_config){.id = {inbound, spi, {address("192.0.2.1"), 4500}, peer(4500)},
                              .sources = {sources, 2},
                              .destinations = {destinations, 2},
                              .soft = FOREVER,
                              .hard = FOREVER};
}

static struct sa *add(struct sa_config config) {
    assert(sad_add(&path.sad, &config, KEY, 20));
    return sad_find(&path.sad, &config.id);
}

// The data path gets copies of the exact size, so that the sanitizer sees any access outside them.
static uint8_t *copy(const uint8_t *data, size_t length) {
    return memcpy(malloc(length), data, length);
}

static void receive_from(struct endpoint remote, const uint8_t *data, size_t length, uint64_t now) {
    uint8_t *datagram = copy(data, length);
    datapath_decrypt(&path, datagram, length, &remote, received_tos, now);
    free(datagram);
}

static void transmit(const uint8_t *data, size_t length, bool control) {
    uint8_t *frame = copy(data, length);
    datapath_encrypt(&path, frame, length, control, NOW);
    free(frame);
}

// Encrypts any plaintext, including its trailer, without the code under test.
static struct buffer *seal(uint32_t sequence, const uint8_t *plaintext, size_t length) {
    static struct buffer out;
    uint8_t nonce[12] = {};
    int written;
    store32(out.data, SPI);
    store32(out.data + 4, sequence);
    store64(out.data + 8, sequence);
    memcpy(nonce, KEY + 16, 4);
    memcpy(nonce + 4, out.data + 8, 8);
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    assert(EVP_EncryptInit(cipher, EVP_aes_128_gcm(), KEY, nonce) &&
           EVP_EncryptUpdate(cipher, NULL, &written, out.data, 8) &&
           EVP_EncryptUpdate(cipher, out.data + 16, &written, plaintext, (int)length) &&
           EVP_EncryptFinal(cipher, nonce, &written) &&
           EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, 16, out.data + 16 + length));
    EVP_CIPHER_CTX_free(cipher);
    out.length = length + 32;
    return &out;
}

// Sets the lengths and checksums of a TCP or UDP packet without IP options, independently of ip.c.
static void finish(uint8_t *ip, size_t length) {
    bool v6 = ip[0] >> 4 == 6;
    size_t header = v6 ? 40 : 20;
    uint8_t protocol = ip[v6 ? 6 : 9];
    uint8_t *checksum = ip + header + (protocol == IPPROTO_TCP ? 16 : 6);
    store16(ip + (v6 ? 4 : 2), (uint16_t)(v6 ? length - 40 : length));
    if (!v6) {
        store16(ip + 10, 0);
        store16(ip + 10, (uint16_t)~plain_sum(0, ip, 20));
    }
    if (protocol == IPPROTO_UDP) {
        store16(ip + header + 4, (uint16_t)(length - header));
    }
    store16(checksum, 0);
    uint16_t sum =
        plain_sum(protocol + (uint32_t)(length - header), ip + (v6 ? 8 : 12), v6 ? 32 : 8);
    sum = (uint16_t)~plain_sum(sum, ip + header, length - header);
    store16(checksum, sum ? sum : 0xffff);
}

// Writes a valid segment of a flow from port 1 to port 2, and returns its length.
static size_t segment(uint8_t *ip, bool v6, uint8_t protocol, uint16_t id, size_t offset,
                      size_t payload) {
    size_t header = v6 ? 40 : 20, headers = header + (protocol == IPPROTO_TCP ? 32 : 8);
    memset(ip, 0, headers);
    ip[0] = v6 ? 0x60 : 0x45;
    ip[v6 ? 6 : 9] = protocol;
    ip[v6 ? 7 : 8] = 64;
    inet_pton(v6 ? AF_INET6 : AF_INET, v6 ? "fd00:1::1" : "10.0.1.1", ip + (v6 ? 8 : 12));
    inet_pton(v6 ? AF_INET6 : AF_INET, v6 ? "fd00:2::1" : "10.0.2.1", ip + (v6 ? 24 : 16));
    if (!v6) {
        store16(ip + 4, (uint16_t)(0xfffe + id));
    }
    store32(ip + header, 0x00010002);
    if (protocol == IPPROTO_TCP) {
        store32(ip + header + 4, 0xfffffc00 + (uint32_t)offset);
        store16(ip + header + 12, 0x8010); // 12 bytes of options, and ACK
    }
    for (size_t i = 0; i < payload; i++) {
        ip[headers + i] = (uint8_t)((offset + i) % 251);
    }
    finish(ip, headers + payload);
    return headers + payload;
}

// Splits the delivered frames as the kernel would. Returns the number of packets.
static size_t split_delivered(struct buffer *packets) {
    size_t count = 0;
    for (size_t i = 0; i < delivered_count; i++) {
        struct segmenter segmenter;
        assert(segmenter_init(&segmenter, delivered[i].data, delivered[i].length));
        for (; segmenter_peek(&segmenter) > 0; count++) {
            assert(count < RECORDED);
            packets[count].length = segmenter_peek(&segmenter);
            segmenter_next(&segmenter, packets[count].data);
        }
    }
    return count;
}
