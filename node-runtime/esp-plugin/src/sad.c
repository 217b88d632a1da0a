// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "sad.h"

#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>

// Starts a rekey while 2^28 sequence numbers are left, which last minutes at the highest rate.
#define REKEY_PACKETS UINT64_C(0xf0000000)

// The range that strongSwan uses with the kernel as well.
#define SPI_BASE 0xc0000000u
#define SPI_MASK 0x0fffffffu

struct policy {
    struct table_entry entry;
    struct prefix destination;
    struct sa *sa;
};

_Static_assert(offsetof(struct sa, entry) == 0 && offsetof(struct policy, entry) == 0,
               "table entries are cast to their objects");

static uint64_t smaller(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

static uint64_t hash_address(const struct sad *sad, const struct address *address, uint64_t more) {
    return table_hash(table_hash(table_hash(sad->seed, more), address->high), address->low);
}

static uint64_t hash_id(const struct sad *sad, const struct sa_id *id) {
    return id->inbound
               ? table_hash(sad->seed, id->spi)
               : hash_address(sad, &id->remote.address, (uint64_t)id->remote.port << 32 | id->spi);
}

bool sad_init(struct sad *sad) {
    *sad = (struct sad){.next_expiry = SAD_NEVER};
    return table_init(&sad->sas) && table_init(&sad->policies) &&
           RAND_bytes((unsigned char *)&sad->seed, sizeof sad->seed) == 1;
}

void sad_clear(struct sad *sad) {
    for (size_t i = 0; sad->sas.count > 0; i++) {
        while (sad->sas.buckets[i]) {
            sad_remove(sad, (struct sa *)sad->sas.buckets[i]);
        }
    }
    table_clear(&sad->sas);
    table_clear(&sad->policies);
}

struct sa *sad_find(const struct sad *sad, const struct sa_id *id) {
    for (struct table_entry *at = table_chain(&sad->sas, hash_id(sad, id)); at; at = at->next) {
        struct sa *sa = (struct sa *)at;
        const struct sa_id *own = &sa->config.id;
        if (own->spi == id->spi && own->inbound == id->inbound &&
            (id->inbound || (endpoint_equals(&own->local, &id->local) &&
                             endpoint_equals(&own->remote, &id->remote)))) {
            return sa;
        }
    }
    return NULL;
}

uint32_t sad_reserve_spi(struct sad *sad) {
    struct sa_id id = {.inbound = true};
    do {
        if (RAND_bytes((unsigned char *)&id.spi, sizeof id.spi) != 1) {
            return 0;
        }
        id.spi = SPI_BASE | (id.spi & SPI_MASK);
    } while (sad_find(sad, &id));
    struct sa *sa = calloc(1, sizeof *sa);
    if (!sa) {
        return 0;
    }
    sa->config.id = id;
    sa->state = SA_RESERVED;
    table_insert(&sad->sas, &sa->entry, hash_id(sad, &id));
    return id.spi;
}

static bool copy_selectors(struct selectors *to, const struct selectors *from) {
    to->prefixes = from->count ? calloc(from->count, sizeof *to->prefixes) : NULL;
    if (to->prefixes) {
        memcpy(to->prefixes, from->prefixes, from->count * sizeof *to->prefixes);
    }
    return to->prefixes != NULL;
}

static bool add_policies(struct sad *sad, struct sa *sa) {
    const struct selectors *destinations = &sa->config.destinations;
    sa->policies = calloc(destinations->count, sizeof *sa->policies);
    for (size_t i = 0; sa->policies && i < destinations->count; i++) {
        const struct prefix *prefix = &destinations->prefixes[i];
        sa->policies[i] = (struct policy){.destination = *prefix, .sa = sa};
        table_insert(&sad->policies, &sa->policies[i].entry,
                     hash_address(sad, &prefix->base, prefix->length));
        sad->prefix_lengths[prefix->base.v6][prefix->length]++;
    }
    return sa->policies != NULL;
}

bool sad_add(struct sad *sad, const struct sa_config *config, const uint8_t *key,
             size_t key_length) {
    struct sa *existing = sad_find(sad, &config->id);
    struct sa *sa = !existing || existing->state == SA_RESERVED ? malloc(sizeof *sa) : NULL;
    if (!sa) {
        return false;
    }
    *sa = (struct sa){.config = *config, .state = SA_ACTIVE, .serial = ++sad->serial};
    sa->config.sources.prefixes = sa->config.destinations.prefixes = NULL;
    sa->config.soft.packets = smaller(config->soft.packets, REKEY_PACKETS);
    sa->config.hard.packets = smaller(config->hard.packets, UINT32_MAX);
    table_insert(&sad->sas, &sa->entry, hash_id(sad, &config->id));
    if (!copy_selectors(&sa->config.sources, &config->sources) ||
        !copy_selectors(&sa->config.destinations, &config->destinations) ||
        !esp_init(&sa->esp, config->id.inbound, config->id.spi, key, key_length) ||
        (!config->id.inbound && !add_policies(sad, sa))) {
        sad_remove(sad, sa);
        return false;
    }
    if (existing) {
        sad_remove(sad, existing);
    }
    sad->next_expiry = smaller(sad->next_expiry, smaller(config->soft.time, config->hard.time));
    return true;
}

bool sad_move(struct sad *sad, struct sa *sa, const struct endpoint *local,
              const struct endpoint *remote) {
    struct sa_id id = {sa->config.id.inbound, sa->config.id.spi, *local, *remote};
    struct sa *existing = sad_find(sad, &id);
    if (existing && existing != sa) {
        return false;
    }
    table_remove(&sad->sas, &sa->entry);
    sa->config.id = id;
    table_insert(&sad->sas, &sa->entry, hash_id(sad, &id));
    return true;
}

void sad_remove(struct sad *sad, struct sa *sa) {
    for (size_t i = 0; sa->policies && i < sa->config.destinations.count; i++) {
        const struct prefix *prefix = &sa->policies[i].destination;
        table_remove(&sad->policies, &sa->policies[i].entry);
        sad->prefix_lengths[prefix->base.v6][prefix->length]--;
    }
    table_remove(&sad->sas, &sa->entry);
    esp_clear(&sa->esp);
    free(sa->policies);
    free(sa->config.sources.prefixes);
    free(sa->config.destinations.prefixes);
    free(sa);
}

struct sa *sad_select(const struct sad *sad, const struct ip_packet *packet) {
    struct sa *best = NULL;
    int best_bits = -1;
    for (unsigned length = 0; length <= address_bits(&packet->destination); length++) {
        if (sad->prefix_lengths[packet->destination.v6][length] == 0) {
            continue;
        }
        struct address base = address_mask(&packet->destination, length);
        struct table_entry *at = table_chain(&sad->policies, hash_address(sad, &base, length));
        for (; at; at = at->next) {
            const struct policy *policy = (struct policy *)at;
            if (policy->destination.length != length ||
                !address_equals(&policy->destination.base, &base)) {
                continue;
            }
            const struct selectors *sources = &policy->sa->config.sources;
            int source_bits = prefix_match(sources->prefixes, sources->count, &packet->source);
            int bits = source_bits + (int)length;
            if (source_bits >= 0 &&
                (bits > best_bits || (bits == best_bits && policy->sa->serial > best->serial))) {
                best = policy->sa;
                best_bits = bits;
            }
        }
    }
    return best;
}

static bool has_ended(const struct sa *sa, const struct lifetime *lifetime, uint64_t now) {
    return now >= lifetime->time || sa->bytes >= lifetime->bytes ||
           sa->packets >= lifetime->packets;
}

bool sa_is_alive(const struct sa *sa, uint64_t now) {
    return !has_ended(sa, &sa->config.hard, now);
}

static enum sa_state current_state(const struct sa *sa, uint64_t now) {
    return sa->state == SA_RESERVED               ? SA_RESERVED
           : !sa_is_alive(sa, now)                ? SA_HARD_EXPIRED
           : has_ended(sa, &sa->config.soft, now) ? SA_SOFT_EXPIRED
                                                  : SA_ACTIVE;
}

void sad_count(struct sad *sad, struct sa *sa, size_t bytes, uint64_t now) {
    sa->bytes += bytes;
    sa->packets++;
    sa->used_at = now;
    if (current_state(sa, now) != sa->state) {
        sad->next_expiry = now;
    }
}

void sad_expire(struct sad *sad, uint64_t now, void (*expired)(const struct sa *sa)) {
    if (now < sad->next_expiry) {
        return;
    }
    sad->next_expiry = SAD_NEVER;
    for (size_t i = 0; i < sad->sas.size; i++) {
        for (struct table_entry *at = sad->sas.buckets[i]; at; at = at->next) {
            struct sa *sa = (struct sa *)at;
            enum sa_state state = current_state(sa, now);
            if (state != sa->state) {
                sa->state = state;
                expired(sa);
            }
            if (state == SA_ACTIVE) {
                sad->next_expiry = smaller(sad->next_expiry, sa->config.soft.time);
            }
            if (state == SA_ACTIVE || state == SA_SOFT_EXPIRED) {
                sad->next_expiry = smaller(sad->next_expiry, sa->config.hard.time);
            }
        }
    }
}
