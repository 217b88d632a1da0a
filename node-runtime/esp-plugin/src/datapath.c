// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "datapath.h"

#include <netinet/in.h>
#include <string.h>

#include "bytes.h"

static uint8_t next_header_for(const struct ip_packet *packet) {
    return packet->source.v6 ? IPPROTO_IPV6 : IPPROTO_IPIP;
}

static void flush_batch(struct datapath *path) {
    if (path->batch.count > 0) {
        path->send(&path->batch);
        path->batch.count = path->batch.length = 0;
    }
}

// Returns the place for a datagram in the batch, after sending a batch that it cannot join.
static uint8_t *reserve(struct datapath *path, const struct sa_id *id, bool control, uint8_t tos,
                        size_t length) {
    struct batch *batch = &path->batch;
    bool ends_with_short_datagram = batch->length < batch->count * batch->segment_size;
    if (ends_with_short_datagram || length > batch->segment_size || batch->count == MAX_SEGMENTS ||
        batch->length + length > BATCH_MAX_LENGTH || batch->control != control ||
        batch->tos != tos || !endpoint_equals(&batch->local, &id->local) ||
        !endpoint_equals(&batch->remote, &id->remote)) {
        flush_batch(path);
    }
    if (batch->count == 0) {
        batch->local = id->local;
        batch->remote = id->remote;
        batch->control = control;
        batch->tos = tos;
        batch->segment_size = length;
    }
    return batch->data + batch->length;
}

static enum drop encrypt_next(struct datapath *path, struct sa *sa, struct segmenter *segmenter,
                              bool control, uint64_t now) {
    size_t inner_length = segmenter_peek(segmenter);
    size_t length = esp_length(inner_length);
    if (length > BATCH_MAX_LENGTH) {
        return DROP_MALFORMED;
    }
    if (!sa_is_alive(sa, now)) {
        return DROP_EXPIRED;
    }
    // The outer header always gets the ECN field (RFC 6040, 4.1, normal mode).
    uint8_t tos = ip_tos(&segmenter->packet) & (sa->config.copy_dscp ? UINT8_MAX : ECN_MASK);
    uint8_t *datagram = reserve(path, &sa->config.id, control, tos, length);
    segmenter_next(segmenter, datagram + ESP_HEADER_LENGTH);
    enum drop drop =
        esp_seal(&sa->esp, datagram, inner_length, next_header_for(&segmenter->packet), control);
    if (drop == DROP_NONE) { // Invariant: only encrypted bytes become part of the batch.
        path->batch.length += length;
        path->batch.count++;
        sad_count(&path->sad, sa, inner_length, now);
    }
    return drop;
}

// A router must not fragment IPv6 packets, but a link below their minimum MTU must (RFC 8200, 5).
// The peer's connection tracking reassembles them.
static enum drop encrypt_in_fragments(struct datapath *path, struct sa *sa,
                                      struct segmenter *segmenter, bool control, uint64_t now) {
    uint8_t whole[NARROW_MAX_LENGTH], frame[FRAME_HEADER_LENGTH + NARROW_MTU] = {};
    struct ip_packet packet = segmenter->packet;
    packet.data = whole;
    packet.length = segmenter_peek(segmenter);
    segmenter_next(segmenter, whole);
    uint32_t id = ++path->fragment_id;
    size_t offset = 0, length;
    enum drop drop = DROP_NONE;
    while (drop == DROP_NONE &&
           (length = ip_next_fragment(&packet, id, &offset, frame + FRAME_HEADER_LENGTH))) {
        struct segmenter fragment;
        drop = segmenter_init(&fragment, frame, FRAME_HEADER_LENGTH + length)
                   ? encrypt_next(path, sa, &fragment, control, now)
                   : DROP_MALFORMED;
    }
    return drop;
}

// If a peer's outer address is routed to the device, each encrypted packet returns. It would
// circulate forever, and multiply as it grows into fragments.
static bool has_looped(const struct sa *sa, const struct ip_packet *packet) {
    const struct endpoint *own = &sa->config.id.local;
    return address_equals(&packet->source, &own->address) &&
           ip_udp_source_port(packet) == own->port;
}

// Returns false if the packet cannot be held. One remote address gets only a share of the slots.
static bool hold(struct datapath *path, bool inbound, bool control, const struct endpoint *remote,
                 uint8_t tos, const uint8_t *data, size_t length, uint64_t now) {
    if (!path->holds || length > HOLD_MAX_LENGTH) {
        return false;
    }
    size_t same = 0;
    for (size_t i = 0; i < path->held_count; i++) {
        same += endpoint_equals(&path->held[i].remote, remote);
    }
    if (path->held_count == HOLD_SLOTS || same >= HOLD_PER_FLOW) {
        return false;
    }
    struct held_packet *slot = &path->held[path->held_count++];
    *slot = (struct held_packet){inbound, control, tos, *remote, now + HOLD_SECONDS, length, {0}};
    memcpy(slot->data, data, length);
    return true;
}

// The segmenter has completed the checksum, which must not happen again.
static bool hold_frame(struct datapath *path, const struct segmenter *segmenter, uint8_t *frame,
                       size_t length, bool control, uint64_t now) {
    if (segmenter->headers_length == 0) {
        memset(frame, 0, FRAME_HEADER_LENGTH);
    }
    struct endpoint destination = {segmenter->packet.destination, 0};
    return hold(path, false, control, &destination, 0, frame, length, now);
}

size_t datapath_encrypt(struct datapath *path, uint8_t *frame, size_t length, bool control,
                        uint64_t now) {
    struct segmenter segmenter;
    if (datapath_may_release(path)) { // Held packets precede the later ones of their flow.
        datapath_release(path, now);
    }
    if (!segmenter_init(&segmenter, frame, length)) {
        path->drops[DROP_MALFORMED]++;
        return 1;
    }
    struct sa *sa = sad_select(&path->sad, &segmenter.packet);
    if (!sa && hold_frame(path, &segmenter, frame, length, control, now)) {
        return 1;
    }
    if (!sa || has_looped(sa, &segmenter.packet)) {
        path->drops[sa ? DROP_LOOPED : DROP_NO_SA]++;
        return 1;
    }
    enum drop drop;
    size_t count = 0;
    bool narrow = ip_is_for_narrow_path(&segmenter.packet);
    do {
        size_t next = segmenter_peek(&segmenter);
        drop = narrow && next > NARROW_MTU && next <= NARROW_MAX_LENGTH
                   ? encrypt_in_fragments(path, sa, &segmenter, control, now)
                   : encrypt_next(path, sa, &segmenter, control, now);
        count++;
    } while (drop == DROP_NONE && segmenter_peek(&segmenter) > 0);
    if (drop != DROP_NONE) {
        path->drops[drop]++;
    }
    return count;
}

static int match(const struct selectors *selectors, const struct address *address) {
    return prefix_match(selectors->prefixes, selectors->count, address);
}

// Takes the length of the selector that contains the address. In each SA for fabric addresses, one
// side's selector is a single address. A node also has the first host address of its pod CIDR,
// which is assumed to have at most 256 addresses because a connector's selector is wider.
static bool may_be_pod(const struct address *address, int length) {
    int bits = (int)address_bits(address), host_bits = bits - length < 8 ? bits - length : 8;
    uint64_t last = address->v6 ? address->low : address->high >> 32;
    return last % (1u << host_bits) > 1;
}

// Follows RFC 4303, 3.4, and RFC 4301, 5.2.
static enum drop decrypt(struct datapath *path, uint8_t *datagram, size_t length,
                         const struct endpoint *remote, uint8_t tos, uint64_t now) {
    if (length < ESP_MIN_LENGTH || length > IP_MAX_LENGTH) {
        return DROP_MALFORMED;
    }
    struct sa *sa = sad_find(&path->sad, &(struct sa_id){.inbound = true, .spi = load32(datagram)});
    if (sa && sa->state == SA_RESERVED &&
        hold(path, true, false, remote, tos, datagram, length, now)) {
        return DROP_NONE;
    }
    if (!sa || sa->state == SA_RESERVED) {
        return DROP_UNKNOWN_SPI;
    }
    if (!sa_is_alive(sa, now)) {
        return DROP_EXPIRED;
    }
    struct esp_payload payload;
    enum drop drop = esp_open(&sa->esp, datagram, length, &payload);
    if (drop != DROP_NONE) {
        return drop;
    }
    sad_count(&path->sad, sa, payload.length, now);
    // Only the newest authentic packet shows the current NAT mapping (RFC 7296, 2.23).
    if (payload.newest && sa->moved_at != now && !endpoint_equals(remote, &sa->config.id.remote)) {
        sa->moved_at = now;
        path->peer_moved(sa, remote);
    }
    if (payload.next_header == IPPROTO_NONE) {
        return DROP_DUMMY;
    }
    struct ip_packet packet;
    if (!ip_parse(payload.data, payload.length, &packet) ||
        payload.next_header != next_header_for(&packet)) {
        return DROP_MALFORMED;
    }
    int source = match(&sa->config.sources, &packet.source);
    int destination = match(&sa->config.destinations, &packet.destination);
    if (source < 0 || destination < 0) {
        return DROP_SELECTOR;
    }
    if (!ip_decapsulate_ecn(&packet, tos)) {
        return DROP_CONGESTION;
    }
    bool pods = may_be_pod(&packet.source, source) && may_be_pod(&packet.destination, destination);
    coalescer_add(&path->coalescer, &packet, pods);
    return DROP_NONE;
}

void datapath_decrypt(struct datapath *path, uint8_t *datagram, size_t length,
                      const struct endpoint *remote, uint8_t tos, uint64_t now) {
    enum drop drop = decrypt(path, datagram, length, remote, tos, now);
    if (drop != DROP_NONE) {
        path->drops[drop]++;
    }
}

bool datapath_may_release(const struct datapath *path) {
    return path->held_count > 0 && path->released_serial != path->sad.serial;
}

// A packet that still has no SA is held again, in a slot that is not behind its current one.
void datapath_release(struct datapath *path, uint64_t now) {
    size_t count = path->held_count;
    path->held_count = 0;
    path->released_serial = path->sad.serial;
    for (size_t i = 0; i < count; i++) {
        struct held_packet packet = path->held[i];
        size_t slot = path->held_count;
        if (now >= packet.expires_at) {
            path->drops[packet.inbound ? DROP_UNKNOWN_SPI : DROP_NO_SA]++;
        } else if (packet.inbound) {
            datapath_decrypt(path, packet.data, packet.length, &packet.remote, packet.tos, now);
        } else {
            datapath_encrypt(path, packet.data, packet.length, packet.control, now);
        }
        if (path->held_count > slot) {
            path->held[slot].expires_at = packet.expires_at;
        }
    }
}

void datapath_flush(struct datapath *path) {
    flush_batch(path);
    coalescer_flush(&path->coalescer);
}
