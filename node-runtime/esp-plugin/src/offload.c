// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "offload.h"

#include <netinet/in.h>
#include <string.h>

#include "bytes.h"

enum { IPV4_ID = 4, IPV4_FRAGMENT = 6, IPV4_DONT_FRAGMENT = 0x4000 };
enum { TCP_SEQUENCE = 4, TCP_ACKNOWLEDGMENT = 8, TCP_OFFSET = 12, TCP_FLAGS = 13 };
enum { TCP_WINDOW = 14, TCP_CHECKSUM = 16, TCP_URGENT = 18, TCP_HEADER_LENGTH = 20 };
enum { TCP_FIN = 0x01, TCP_PSH = 0x08, TCP_ACK = 0x10 };
enum { UDP_DESTINATION = 2, UDP_LENGTH = 4, UDP_CHECKSUM = 6, UDP_HEADER_LENGTH = 8 };

static size_t checksum_offset(uint8_t protocol) {
    return protocol == IPPROTO_TCP ? TCP_CHECKSUM : UDP_CHECKSUM;
}

// Returns the offset of the TCP or UDP payload, or 0 if the packet has no valid header or payload.
static size_t find_payload(const struct ip_packet *packet, uint8_t protocol, size_t transport) {
    size_t minimum = protocol == IPPROTO_TCP ? TCP_HEADER_LENGTH : UDP_HEADER_LENGTH;
    if (transport < packet->header_length || transport + minimum > packet->length) {
        return 0;
    }
    size_t length =
        protocol == IPPROTO_TCP ? (packet->data[transport + TCP_OFFSET] >> 4) * 4u : minimum;
    return length >= minimum && transport + length < packet->length ? transport + length : 0;
}

// Completes a checksum whose field contains the sum of the pseudo-header.
static void complete_checksum(const struct ip_packet *packet, size_t start, size_t offset) {
    uint16_t checksum = (uint16_t)~checksum_add(0, packet->data + start, packet->length - start);
    store16(packet->data + start + offset, checksum ? checksum : 0xffff); // 0 means none in UDP
}

// Updates the headers for the packet's length, and leaves the transport checksum to be completed.
static void update_headers(const struct ip_packet *packet, uint8_t protocol, size_t transport) {
    ip_update_header(packet);
    if (protocol == IPPROTO_UDP) {
        store16(packet->data + transport + UDP_LENGTH, (uint16_t)(packet->length - transport));
    }
    store16(packet->data + transport + checksum_offset(protocol),
            checksum_pseudo_header(packet, protocol, transport));
}

bool segmenter_init(struct segmenter *segmenter, uint8_t *frame, size_t length) {
    *segmenter = (struct segmenter){0};
    struct ip_packet *packet = &segmenter->packet;
    if (length < FRAME_HEADER_LENGTH ||
        !ip_parse(frame + FRAME_HEADER_LENGTH, length - FRAME_HEADER_LENGTH, packet)) {
        return false;
    }
    struct virtio_net_hdr header;
    memcpy(&header, frame, sizeof header);
    bool partial = header.flags & VIRTIO_NET_HDR_F_NEEDS_CSUM;
    size_t transport = partial ? header.csum_start : packet->header_length;

    switch (header.gso_type) {
    case VIRTIO_NET_HDR_GSO_NONE:
        if (partial) {
            if (transport < packet->header_length ||
                transport + header.csum_offset + 2 > packet->length) {
                return false;
            }
            complete_checksum(packet, transport, header.csum_offset);
        }
        segmenter->segment_size = packet->length;
        return true;
    case VIRTIO_NET_HDR_GSO_TCPV4:
    case VIRTIO_NET_HDR_GSO_TCPV6:
        segmenter->protocol = IPPROTO_TCP;
        break;
    case VIRTIO_NET_HDR_GSO_UDP_L4:
        segmenter->protocol = IPPROTO_UDP;
        break;
    default:
        return false;
    }
    // The header's hdr_len is only a hint, and includes payload for forwarded packets.
    segmenter->headers_length = find_payload(packet, segmenter->protocol, transport);
    segmenter->offset = segmenter->headers_length;
    segmenter->transport = transport;
    segmenter->segment_size = header.gso_size;
    return segmenter->headers_length > 0 && packet->length - segmenter->headers_length <=
                                                FRAME_MAX_SEGMENTS * segmenter->segment_size;
}

size_t segmenter_peek(const struct segmenter *segmenter) {
    size_t left = segmenter->packet.length - segmenter->offset;
    size_t payload = left < segmenter->segment_size ? left : segmenter->segment_size;
    return payload ? segmenter->headers_length + payload : 0;
}

void segmenter_next(struct segmenter *segmenter, uint8_t *buffer) {
    struct ip_packet segment = segmenter->packet;
    segment.data = buffer;
    segment.length = segmenter_peek(segmenter);
    size_t headers = segmenter->headers_length;
    size_t sent = segmenter->offset - headers;
    memcpy(buffer, segmenter->packet.data, headers);
    memcpy(buffer + headers, segmenter->packet.data + segmenter->offset, segment.length - headers);
    segmenter->offset += segment.length - headers;
    if (segmenter->protocol == 0) {
        return;
    }
    if (!segment.source.v6) {
        store16(buffer + IPV4_ID,
                (uint16_t)(load16(buffer + IPV4_ID) + sent / segmenter->segment_size));
    }
    if (segmenter->protocol == IPPROTO_TCP) {
        uint8_t *tcp = buffer + segmenter->transport;
        store32(tcp + TCP_SEQUENCE, load32(tcp + TCP_SEQUENCE) + (uint32_t)sent);
        if (segmenter_peek(segmenter) > 0) {
            tcp[TCP_FLAGS] &= (uint8_t)~(TCP_FIN | TCP_PSH);
        }
    }
    update_headers(&segment, segmenter->protocol, segmenter->transport);
    complete_checksum(&segment, segmenter->transport, checksum_offset(segmenter->protocol));
}

// Returns the offset of the payload if the packet may be joined with others, or else 0. The kernel
// trusts the checksums of a joined packet, so they are verified here.
static size_t find_joinable_payload(const struct coalescer *coalescer,
                                    const struct ip_packet *packet, bool between_pods) {
    size_t transport = packet->header_length;
    const uint8_t *header = packet->data + transport;
    size_t payload = find_payload(packet, packet->protocol, transport);
    if (payload == 0) {
        return 0;
    }
    bool tcp = packet->protocol == IPPROTO_TCP && coalescer->tcp &&
               (header[TCP_FLAGS] & ~TCP_PSH) == TCP_ACK;
    uint16_t port = load16(header + UDP_DESTINATION);
    bool udp = packet->protocol == IPPROTO_UDP && coalescer->udp && port != 0 &&
               (between_pods || port == coalescer->nested_port) &&
               load16(header + UDP_LENGTH) == packet->length - transport &&
               load16(header + UDP_CHECKSUM) != 0;
    if (!tcp && !udp) {
        return 0;
    }
    if (!packet->source.v6 && (transport != IPV4_HEADER_LENGTH ||
                               (load16(packet->data + IPV4_FRAGMENT) & ~IPV4_DONT_FRAGMENT) ||
                               checksum_add(0, packet->data, transport) != CHECKSUM_VALID)) {
        return 0;
    }
    uint16_t sum = checksum_pseudo_header(packet, packet->protocol, transport);
    return checksum_add(sum, header, packet->length - transport) == CHECKSUM_VALID ? payload : 0;
}

static bool equal_between(const uint8_t *a, const uint8_t *b, size_t from, size_t to) {
    return memcmp(a + from, b + from, to - from) == 0;
}

// Returns whether segmenting the frame again would reproduce this joinable packet.
static bool continues_frame(const struct coalescer *coalescer, const struct ip_packet *packet,
                            size_t headers) {
    const struct ip_packet *first = &coalescer->packet;
    size_t payload = packet->length - headers;
    if (coalescer->count == 0 || headers != coalescer->headers_length ||
        payload > coalescer->segment_size || first->length + payload > IP_MAX_LENGTH) {
        return false;
    }
    // Compares all fields of the IP header except the length, the ID and the checksum.
    const uint8_t *a = first->data, *b = packet->data;
    if (packet->source.v6) {
        if (!equal_between(a, b, 0, 4) || !equal_between(a, b, 6, IPV6_HEADER_LENGTH)) {
            return false;
        }
    } else if (!equal_between(a, b, 0, 2) || !equal_between(a, b, IPV4_FRAGMENT, 10) ||
               !equal_between(a, b, 12, IPV4_HEADER_LENGTH) ||
               load16(b + IPV4_ID) != (uint16_t)(load16(a + IPV4_ID) + coalescer->count)) {
        return false;
    }
    a += packet->header_length;
    b += packet->header_length;
    if (!equal_between(a, b, 0, 4)) { // the ports
        return false;
    }
    return packet->protocol == IPPROTO_UDP ||
           (load32(b + TCP_SEQUENCE) - load32(a + TCP_SEQUENCE) == first->length - headers &&
            equal_between(a, b, TCP_ACKNOWLEDGMENT, TCP_FLAGS) &&
            equal_between(a, b, TCP_WINDOW, TCP_CHECKSUM) &&
            equal_between(a, b, TCP_URGENT, headers - packet->header_length));
}

void coalescer_add(struct coalescer *coalescer, const struct ip_packet *packet, bool between_pods) {
    struct ip_packet *joined = &coalescer->packet;
    size_t headers = find_joinable_payload(coalescer, packet, between_pods);
    size_t payload = packet->length - headers;
    if (headers > 0 && continues_frame(coalescer, packet, headers)) {
        memcpy(joined->data + joined->length, packet->data + headers, payload);
        joined->length += payload;
    } else {
        coalescer_flush(coalescer);
        *joined = *packet;
        joined->data = memcpy(coalescer->frame + FRAME_HEADER_LENGTH, packet->data, packet->length);
        coalescer->headers_length = headers;
        coalescer->segment_size = payload;
    }
    coalescer->count++;

    size_t flags = packet->header_length + TCP_FLAGS;
    bool push = headers > 0 && packet->protocol == IPPROTO_TCP && (packet->data[flags] & TCP_PSH);
    if (push) {
        joined->data[flags] |= TCP_PSH;
    }
    if (headers == 0 || push || payload < coalescer->segment_size ||
        coalescer->count == MAX_SEGMENTS) {
        coalescer_flush(coalescer);
    }
}

void coalescer_flush(struct coalescer *coalescer) {
    if (coalescer->count == 0) {
        return;
    }
    const struct ip_packet *joined = &coalescer->packet;
    struct virtio_net_hdr header = {};
    if (coalescer->count > 1) {
        update_headers(joined, joined->protocol, joined->header_length);
        header = (struct virtio_net_hdr){
            .flags = VIRTIO_NET_HDR_F_NEEDS_CSUM,
            .gso_type = joined->protocol == IPPROTO_UDP ? VIRTIO_NET_HDR_GSO_UDP_L4
                        : joined->source.v6             ? VIRTIO_NET_HDR_GSO_TCPV6
                                                        : VIRTIO_NET_HDR_GSO_TCPV4,
            .hdr_len = (uint16_t)coalescer->headers_length,
            .gso_size = (uint16_t)coalescer->segment_size,
            .csum_start = (uint16_t)joined->header_length,
            .csum_offset = (uint16_t)checksum_offset(joined->protocol)};
    }
    memcpy(coalescer->frame, &header, sizeof header);
    coalescer->deliver(coalescer->frame, FRAME_HEADER_LENGTH + joined->length, coalescer->count);
    coalescer->count = 0;
}
