// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "plugin.h"

#include <collections/blocking_queue.h>
#include <errno.h>
#include <stdatomic.h>

// The length is that of strongSwan's own sockets. Peers retransmit what is dropped.
enum { MAX_QUEUED_MESSAGES = 512, MAX_MESSAGE_LENGTH = 10000 };

static blocking_queue_t *queue;
static atomic_uint queued;

void ike_socket_init(void) {
    queue = blocking_queue_create();
}

void ike_socket_clear(void) {
    queue->destroy_offset(queue, offsetof(packet_t, destroy));
}

bool ike_socket_enqueue(const struct udp_datagrams *message) {
    if (queued >= MAX_QUEUED_MESSAGES || message->length > MAX_MESSAGE_LENGTH) {
        return false;
    }
    queued++;
    chunk_t data = chunk_create(message->data, message->length);
    queue->enqueue(queue,
                   packet_create_from_data(host_from_endpoint(&message->remote),
                                           host_from_endpoint(&message->local), chunk_clone(data)));
    return true;
}

static status_t receive_message(socket_t *this, packet_t **packet) {
    *packet = queue->dequeue(queue); // a cancellation point
    queued--;
    return SUCCESS;
}

static status_t send_message(socket_t *this, packet_t *packet) {
    host_t *remote = packet->get_destination(packet);
    chunk_t data = packet->get_data(packet);
    struct udp_datagrams message = {.local = endpoint_from_host(packet->get_source(packet)),
                                    .remote = endpoint_from_host(remote),
                                    .data = data.ptr,
                                    .length = data.len,
                                    .segment_size = data.len};
    if (!loop_send_ike(&message)) {
        DBG1(DBG_NET, "failed to send an IKE message to %#H: %s", remote, strerror(errno));
        return FAILED;
    }
    return SUCCESS;
}

static uint16_t get_port(socket_t *this, bool nat) {
    return loop_port(nat);
}

static socket_family_t supported_families(socket_t *this) {
    return (loop_has_family(false) ? SOCKET_FAMILY_IPV4 : SOCKET_FAMILY_NONE) |
           (loop_has_family(true) ? SOCKET_FAMILY_IPV6 : SOCKET_FAMILY_NONE);
}

static void destroy(socket_t *this) {}

socket_t *ike_socket_create(void) {
    static socket_t socket = {.receive = receive_message,
                              .send = send_message,
                              .get_port = get_port,
                              .supported_families = supported_families,
                              .destroy = destroy};
    return &socket;
}
