// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// The parts of the plugin that implement strongSwan's interfaces.
#pragma once

#include <daemon.h>
#include <processing/jobs/callback_job.h>

#include "loop.h"

// plugin.c
struct endpoint endpoint_from_host(host_t *host);
host_t *host_from_endpoint(const struct endpoint *endpoint);

// Calls a function with a copy of the data in another thread. The loop needs it for everything that
// writes the log, which can wait for a disk.
void defer(callback_job_cb_t function, const void *data, size_t size);

// kernel_ipsec.c: SAs. Besides the constructor, these are the callbacks of the loop.
kernel_ipsec_t *ipsec_create(void);
void ipsec_sa_expired(const struct sa *sa);
void ipsec_peer_moved(const struct sa *sa, const struct endpoint *remote);

// routes.c: a route to the device for each outbound policy. Adding and deleting are thread-safe.
void routes_init(char *device);
void routes_clear(void);
status_t routes_add(traffic_selector_t *local, traffic_selector_t *remote, uint32_t spi);
status_t routes_delete(traffic_selector_t *local, traffic_selector_t *remote, uint32_t spi);

// ike_socket.c: IKE messages, which wait in a bounded queue for the daemon's receiver.
void ike_socket_init(void);
void ike_socket_clear(void);
socket_t *ike_socket_create(void);
bool ike_socket_enqueue(const struct udp_datagrams *message);
