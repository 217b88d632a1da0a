// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// Addresses, IP headers (RFC 791, RFC 8200) and Internet checksums (RFC 1071).
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { IPV4_HEADER_LENGTH = 20, IPV6_HEADER_LENGTH = 40, IP_MAX_LENGTH = 65535 };

// An IPv4 address occupies the most significant bits of `high`. Unused bits are zero.
struct address {
    uint64_t high, low;
    bool v6;
};

struct prefix {
    struct address base;
    unsigned length;
};

struct endpoint {
    struct address address;
    uint16_t port;
};

// Guarantees that header_length <= length, and that `length` bytes can be read.
struct ip_packet {
    uint8_t *data;
    size_t length;
    size_t header_length; // without IPv6 extension headers
    uint8_t protocol;
    struct address source, destination;
};

// Converts from and to 4 or 16 bytes in network order.
struct address address_load(const void *bytes, bool v6);
void address_store(const struct address *address, void *bytes);

static inline unsigned address_bits(const struct address *address) {
    return address->v6 ? 128 : 32;
}

static inline bool address_equals(const struct address *a, const struct address *b) {
    return a->high == b->high && a->low == b->low && a->v6 == b->v6;
}

static inline bool endpoint_equals(const struct endpoint *a, const struct endpoint *b) {
    return a->port == b->port && address_equals(&a->address, &b->address);
}

// Returns the address with all but its first `length` bits cleared.
struct address address_mask(const struct address *address, unsigned length);

// Returns the length of the longest prefix that contains the address, or -1 if none does.
int prefix_match(const struct prefix *prefixes, size_t count, const struct address *address);

// Parses untrusted data. Bytes after the length that the header states are ignored.
bool ip_parse(uint8_t *data, size_t available, struct ip_packet *packet);

// Returns the source port of a UDP datagram or of its first fragment, or else 0.
uint16_t ip_udp_source_port(const struct ip_packet *packet);

// Writes the packet's length into its header, and updates the IPv4 header checksum.
void ip_update_header(const struct ip_packet *packet);

// The TOS, or traffic class in IPv6, has the DSCP in its upper bits and ECN in its lower two.
enum { ECN_NOT_ECT, ECN_ECT_1, ECN_ECT_0, ECN_CE, ECN_MASK = 3 };

static inline uint8_t ip_tos(const struct ip_packet *packet) {
    return packet->source.v6 ? (uint8_t)(packet->data[0] << 4 | packet->data[1] >> 4)
                             : packet->data[1];
}

// Merges the outer header's ECN field into a packet (RFC 6040, 4.2), which keeps its DSCP. Returns
// false if the packet must be dropped, because only a loss can signal congestion to its sender.
bool ip_decapsulate_ecn(const struct ip_packet *packet, uint8_t outer_tos);

// The agent's firewall sets this flow label if the path to the peer passes less than the 1,280
// bytes that IPv6 requires. Such packets are sent in fragments of NARROW_MTU bytes.
enum { NARROW_FLOW_LABEL = 0xfffff, NARROW_MTU = 1000, NARROW_MAX_LENGTH = 1500 };

// Returns whether a packet has NARROW_FLOW_LABEL, and no header that fragments would have to
// repeat.
bool ip_is_for_narrow_path(const struct ip_packet *packet);

// Writes the fragment of an IPv6 packet that starts at an offset of its payload, which begins at 0
// and is advanced. Returns the length, at most NARROW_MTU, or 0 after the last fragment. A packet
// that is a fragment itself keeps its identification (RFC 8200, 4.5).
size_t ip_next_fragment(const struct ip_packet *packet, uint32_t id, size_t *offset,
                        uint8_t *buffer);

// Adds at most IP_MAX_LENGTH bytes to a one's complement sum. Valid data sums to CHECKSUM_VALID.
uint16_t checksum_add(uint16_t sum, const uint8_t *data, size_t length);
enum { CHECKSUM_VALID = 0xffff };

// Returns the sum of the pseudo-header for a transport header at the given offset.
uint16_t checksum_pseudo_header(const struct ip_packet *packet, uint8_t protocol, size_t offset);
