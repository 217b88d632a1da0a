// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// The security association database (RFC 4301, 4.4.2). It also selects the SA for an outbound
// packet, because each SA has its traffic selectors. Not thread-safe. Times are monotonic seconds.
#pragma once

#include "esp.h"
#include "ip.h"
#include "table.h"

#define SAD_NEVER UINT64_MAX

// The point at which a lifetime ends. Unused members are SAD_NEVER.
struct lifetime {
    uint64_t time, bytes, packets;
};

struct selectors {
    struct prefix *prefixes; // without host bits
    size_t count;
};

// The peer chooses an outbound SPI, so only the SPI and the endpoints together identify that SA.
struct sa_id {
    bool inbound;
    uint32_t spi;
    struct endpoint local, remote;
};

struct sa_config {
    struct sa_id id;
    struct selectors sources, destinations;
    struct lifetime soft, hard;
    bool copy_dscp; // whether the outer header gets the DSCP of an outbound packet
};

enum sa_state { SA_RESERVED, SA_ACTIVE, SA_SOFT_EXPIRED, SA_HARD_EXPIRED };

struct sa {
    struct table_entry entry;
    struct sa_config config;
    enum sa_state state; // the last state that sad_expire has reported
    uint64_t serial;     // higher for newer SAs
    uint64_t bytes, packets, used_at;
    uint64_t moved_at;       // when a different remote endpoint was last reported
    struct policy *policies; // one for each destination of an outbound SA
    struct esp esp;
};

struct sad {
    struct table sas, policies;
    size_t prefix_lengths[2][129]; // the number of policies, by address family and prefix length
    uint64_t seed, serial;
    uint64_t next_expiry; // sad_expire has nothing to report before this time
};

// Returns false if memory or randomness is unavailable. Call sad_clear in either case.
bool sad_init(struct sad *sad);
void sad_clear(struct sad *sad);

// Returns an unused, random inbound SPI, or 0. It is taken until its SA is removed.
uint32_t sad_reserve_spi(struct sad *sad);

// Installs an SA and copies the selectors. Fails if the SA exists. See esp_init for the key.
bool sad_add(struct sad *sad, const struct sa_config *config, const uint8_t *key,
             size_t key_length);

// Returns the SA or the reservation, or NULL. The endpoints of an inbound SA are not compared.
struct sa *sad_find(const struct sad *sad, const struct sa_id *id);

// Fails if another outbound SA has this SPI and these endpoints. The daemon could otherwise not
// distinguish them, and a peer could have another peer's SA moved or deleted.
bool sad_move(struct sad *sad, struct sa *sa, const struct endpoint *local,
              const struct endpoint *remote);
void sad_remove(struct sad *sad, struct sa *sa);

// Returns the outbound SA whose two matching prefixes are the longest together, or NULL. The newest
// of equal SAs wins, as in Linux. The cost depends only on the SAs for the packet's destination.
struct sa *sad_select(const struct sad *sad, const struct ip_packet *packet);

// Returns whether an installed SA may still process packets.
bool sa_is_alive(const struct sa *sa, uint64_t now);

// Records that an SA has processed an inner packet.
void sad_count(struct sad *sad, struct sa *sa, size_t bytes, uint64_t now);

// Reports each SA once when it needs a rekey, and once when it has expired. The callback must not
// change the database.
void sad_expire(struct sad *sad, uint64_t now, void (*expired)(const struct sa *sa));
