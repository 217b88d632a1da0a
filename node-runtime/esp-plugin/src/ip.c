// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "ip.h"

#include <arpa/inet.h>
#include <string.h>

#include "bytes.h"

enum { IPV4_LENGTH = 2, IPV4_PROTOCOL = 9, IPV4_CHECKSUM = 10, IPV4_ADDRESSES = 12 };
enum { IPV6_LENGTH = 4, IPV6_PROTOCOL = 6, IPV6_ADDRESSES = 8 };
enum { IPV4_FRAGMENT = 6, IPV4_OFFSET_MASK = 0x1fff };
enum { IPV6_FRAGMENT_HEADER_LENGTH = 8, IPV6_OFFSET_MASK = 0xfff8 };

struct address address_load(const void *bytes, bool v6) {
    const uint8_t *at = bytes;
    return v6 ? (struct address){.high = load64(at), .low = load64(at + 8), .v6 = true}
              : (struct address){.high = (uint64_t)load32(at) << 32};
}

void address_store(const struct address *address, void *bytes) {
    uint8_t all[16];
    store64(all, address->high);
    store64(all + 8, address->low);
    memcpy(bytes, all, address_bits(address) / 8);
}

static uint64_t leading_ones(unsigned count) {
    return count >= 64 ? UINT64_MAX : ~(UINT64_MAX >> count);
}

struct address address_mask(const struct address *address, unsigned length) {
    return (struct address){.high = address->high & leading_ones(length),
                            .low = length > 64 ? address->low & leading_ones(length - 64) : 0,
                            .v6 = address->v6};
}

int prefix_match(const struct prefix *prefixes, size_t count, const struct address *address) {
    int longest = -1;
    for (size_t i = 0; i < count; i++) {
        struct address masked = address_mask(address, prefixes[i].length);
        if (address_equals(&masked, &prefixes[i].base) && (int)prefixes[i].length > longest) {
            longest = (int)prefixes[i].length;
        }
    }
    return longest;
}

bool ip_parse(uint8_t *data, size_t available, struct ip_packet *packet) {
    if (available >= IPV4_HEADER_LENGTH && data[0] >> 4 == 4) {
        *packet = (struct ip_packet){.length = load16(data + IPV4_LENGTH),
                                     .header_length = (data[0] & 0x0fu) * 4,
                                     .protocol = data[IPV4_PROTOCOL],
                                     .source = address_load(data + IPV4_ADDRESSES, false),
                                     .destination = address_load(data + IPV4_ADDRESSES + 4, false)};
    } else if (available >= IPV6_HEADER_LENGTH && data[0] >> 4 == 6) {
        *packet =
            (struct ip_packet){.length = (size_t)IPV6_HEADER_LENGTH + load16(data + IPV6_LENGTH),
                               .header_length = IPV6_HEADER_LENGTH,
                               .protocol = data[IPV6_PROTOCOL],
                               .source = address_load(data + IPV6_ADDRESSES, true),
                               .destination = address_load(data + IPV6_ADDRESSES + 16, true)};
    } else {
        return false;
    }
    packet->data = data;
    return packet->header_length >= IPV4_HEADER_LENGTH && packet->header_length <= packet->length &&
           packet->length <= available && packet->length <= IP_MAX_LENGTH;
}

bool ip_is_for_narrow_path(const struct ip_packet *packet) {
    return packet->source.v6 && (load32(packet->data) & 0xfffff) == NARROW_FLOW_LABEL &&
           packet->protocol != IPPROTO_HOPOPTS && packet->protocol != IPPROTO_ROUTING;
}

size_t ip_next_fragment(const struct ip_packet *packet, uint32_t id, size_t *offset,
                        uint8_t *buffer) {
    enum { HEADERS = IPV6_HEADER_LENGTH + IPV6_FRAGMENT_HEADER_LENGTH, MORE = 1 };
    size_t copied = packet->protocol == IPPROTO_FRAGMENT ? HEADERS : IPV6_HEADER_LENGTH;
    if (copied + *offset >= packet->length) {
        return 0;
    }
    size_t left = packet->length - copied - *offset;
    size_t length = left < NARROW_MTU - HEADERS ? left : NARROW_MTU - HEADERS;
    uint8_t *header = buffer + IPV6_HEADER_LENGTH;
    store32(header, (uint32_t)packet->protocol << 24);
    store32(header + 4, id);
    memcpy(buffer, packet->data, copied);
    memcpy(buffer + HEADERS, packet->data + copied + *offset, length);
    buffer[IPV6_PROTOCOL] = IPPROTO_FRAGMENT;
    store16(buffer + IPV6_LENGTH, (uint16_t)(IPV6_FRAGMENT_HEADER_LENGTH + length));
    store16(header + 2, (uint16_t)((load16(header + 2) + *offset) | (length < left ? MORE : 0)));
    *offset += length;
    return HEADERS + length;
}

uint16_t ip_udp_source_port(const struct ip_packet *packet) {
    size_t at = packet->header_length;
    uint8_t protocol = packet->protocol;
    bool first = packet->source.v6 || !(load16(packet->data + IPV4_FRAGMENT) & IPV4_OFFSET_MASK);
    if (packet->source.v6 && protocol == IPPROTO_FRAGMENT &&
        at + IPV6_FRAGMENT_HEADER_LENGTH <= packet->length) {
        protocol = packet->data[at];
        first = !(load16(packet->data + at + 2) & IPV6_OFFSET_MASK);
        at += IPV6_FRAGMENT_HEADER_LENGTH;
    }
    return first && protocol == IPPROTO_UDP && at + 2 <= packet->length ? load16(packet->data + at)
                                                                        : 0;
}

void ip_update_header(const struct ip_packet *packet) {
    uint8_t *header = packet->data;
    if (packet->source.v6) {
        store16(header + IPV6_LENGTH, (uint16_t)(packet->length - IPV6_HEADER_LENGTH));
    } else {
        store16(header + IPV4_LENGTH, (uint16_t)packet->length);
        store16(header + IPV4_CHECKSUM, 0);
        store16(header + IPV4_CHECKSUM, (uint16_t)~checksum_add(0, header, packet->header_length));
    }
}

bool ip_decapsulate_ecn(const struct ip_packet *packet, uint8_t outer_tos) {
    uint8_t inner = ip_tos(packet) & ECN_MASK, outer = outer_tos & ECN_MASK, *header = packet->data;
    if (inner != ECN_NOT_ECT && inner != ECN_CE && (outer == ECN_ECT_1 || outer == ECN_CE)) {
        header[1] ^= (uint8_t)((inner ^ outer) << (packet->source.v6 ? 4 : 0));
        if (!packet->source.v6) { // An incremental update (RFC 1624) repairs no wrong checksum.
            uint8_t change[4] = {0xff, (uint8_t)~inner, 0, outer};
            uint16_t sum = (uint16_t)~load16(header + IPV4_CHECKSUM);
            store16(header + IPV4_CHECKSUM, (uint16_t)~checksum_add(sum, change, sizeof change));
        }
    }
    return inner != ECN_NOT_ECT || outer != ECN_CE;
}

// Sums in the host's byte order and in words that the compiler can vectorize (RFC 1071, 2).
uint16_t checksum_add(uint16_t sum, const uint8_t *data, size_t length) {
    uint64_t total = htons(sum);
    size_t words = length / 4;
    for (size_t i = 0; i < words; i++) {
        uint32_t word;
        memcpy(&word, data + 4 * i, 4);
        total += word;
    }
    uint32_t rest = 0;
    memcpy(&rest, data + 4 * words, length % 4);
    total += rest;
    while (total > 0xffff) {
        total = (total & 0xffff) + (total >> 16);
    }
    return ntohs((uint16_t)total);
}

uint16_t checksum_pseudo_header(const struct ip_packet *packet, uint8_t protocol, size_t offset) {
    uint8_t rest[4] = {0, protocol};
    store16(rest + 2, (uint16_t)(packet->length - offset));
    const uint8_t *addresses = packet->data + (packet->source.v6 ? IPV6_ADDRESSES : IPV4_ADDRESSES);
    return checksum_add(checksum_add(0, rest, 4), addresses, 2 * address_bits(&packet->source) / 8);
}
