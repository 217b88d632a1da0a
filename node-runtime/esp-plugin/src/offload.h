// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// Converts between IP packets and the frames of a TUN device with offloads. A frame is a
// virtio_net_hdr (Virtio 1.2, 5.1.6) followed by one packet, which can represent many segments.
#pragma once

#include <linux/virtio_net.h>

#include "ip.h"

#ifndef VIRTIO_NET_HDR_GSO_UDP_L4 // Linux 6.2
#define VIRTIO_NET_HDR_GSO_UDP_L4 5
#endif

enum { FRAME_HEADER_LENGTH = sizeof(struct virtio_net_hdr) };
enum { FRAME_MAX_LENGTH = FRAME_HEADER_LENGTH + IP_MAX_LENGTH };

// The most segments that all supported kernels accept in one UDP packet.
enum { MAX_SEGMENTS = 64 };

// The most segments in a frame from the device, which bounds the time that a frame takes. TCP
// stays below it with segments of 32 bytes, but a pod with a raw socket can ask for 1 byte.
enum { FRAME_MAX_SEGMENTS = 2048 };

// Splits a frame into packets with complete checksums.
struct segmenter {
    struct ip_packet packet;
    uint8_t protocol;      // IPPROTO_TCP or IPPROTO_UDP, or 0 if the frame is a single packet
    size_t transport;      // the offset of the TCP or UDP header
    size_t headers_length; // the bytes that all segments repeat
    size_t segment_size;   // the payload of each segment but the last
    size_t offset;         // the start of the next segment's payload
};

// Returns false if the frame is malformed. Can modify the frame, which must outlive the segmenter.
bool segmenter_init(struct segmenter *segmenter, uint8_t *frame, size_t length);

// Returns the length of the next packet, or 0 after the last.
size_t segmenter_peek(const struct segmenter *segmenter);

// Writes the next packet, which must exist, to a buffer of segmenter_peek bytes.
void segmenter_next(struct segmenter *segmenter, uint8_t *buffer);

// Joins consecutive segments of one flow, so that they pass the kernel as one packet.
struct coalescer {
    bool tcp, udp;        // whether the device accepts joined packets of the protocol
    uint16_t nested_port; // the UDP port whose datagrams are also joined between nodes, or 0
    void (*deliver)(uint8_t *frame, size_t length, size_t packets);

    size_t count; // the packets in the frame
    struct ip_packet packet;
    size_t headers_length, segment_size;
    uint8_t frame[FRAME_MAX_LENGTH];
};

// Copies a packet. It is delivered, in order, at the latest by the next coalescer_flush. Other UDP
// than that between pods is not joined, because the firewall's flood limits count a frame once.
void coalescer_add(struct coalescer *coalescer, const struct ip_packet *packet, bool between_pods);
void coalescer_flush(struct coalescer *coalescer);
