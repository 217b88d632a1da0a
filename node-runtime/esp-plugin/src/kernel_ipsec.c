// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// Implements kernel_ipsec_t. An SA has its own traffic selectors, so a policy only adds a route.
// During a rekey, the daemon installs the new outbound SA only after the peer can decrypt it.
#include "plugin.h"

static struct sa_id id_of(bool inbound, uint32_t spi, host_t *source, host_t *destination) {
    return (struct sa_id){.inbound = inbound,
                          .spi = ntohl(spi),
                          .local = endpoint_from_host(inbound ? destination : source),
                          .remote = endpoint_from_host(inbound ? source : destination)};
}

// The daemon does not state the direction. Outbound SAs come first, because their endpoints must
// match: a peer that copies the SPI of another tunnel must not reach that tunnel's inbound SA.
static struct sa *find_sa(struct sad *sad, kernel_ipsec_sa_id_t *id) {
    struct sa_id outbound = id_of(false, id->spi, id->src, id->dst);
    struct sa_id inbound = id_of(true, id->spi, id->src, id->dst);
    struct sa *sa = sad_find(sad, &outbound);
    if (sa) {
        return sa;
    }
    sa = sad_find(sad, &inbound);
    return sa && (sa->state == SA_RESERVED || endpoint_equals(&sa->config.id.local, &inbound.local))
               ? sa
               : NULL;
}

// Fails unless each selector is a prefix with all protocols and ports. The caller frees the result.
static bool convert_selectors(linked_list_t *list, struct selectors *selectors) {
    selectors->prefixes = calloc((size_t)list->get_count(list), sizeof *selectors->prefixes);
    bool valid = selectors->prefixes != NULL;
    enumerator_t *enumerator = list->create_enumerator(list);
    traffic_selector_t *selector;
    while (valid && enumerator->enumerate(enumerator, &selector)) {
        host_t *network;
        uint8_t length;
        valid = selector->to_subnet(selector, &network, &length) &&
                selector->get_protocol(selector) == 0 && selector->get_from_port(selector) == 0 &&
                selector->get_to_port(selector) == UINT16_MAX;
        selectors->prefixes[selectors->count++] =
            (struct prefix){endpoint_from_host(network).address, length};
        network->destroy(network);
    }
    enumerator->destroy(enumerator);
    return valid;
}

static struct lifetime lifetime_of(uint64_t seconds, uint64_t bytes, uint64_t packets) {
    return (struct lifetime){.time = seconds ? (uint64_t)time_monotonic(NULL) + seconds : SAD_NEVER,
                             .bytes = bytes ? bytes : SAD_NEVER,
                             .packets = packets ? packets : SAD_NEVER};
}

static status_t add_sa(kernel_ipsec_t *this, kernel_ipsec_sa_id_t *id,
                       kernel_ipsec_add_sa_t *data) {
    if (id->proto != IPPROTO_ESP || data->mode != MODE_TUNNEL || !data->encap || data->esn ||
        data->enc_alg != ENCR_AES_GCM_ICV16 || data->ipcomp != IPCOMP_NONE) {
        DBG1(DBG_KNL, "unsupported SA: use ESP in UDP in tunnel mode, with AES-GCM and a 16-byte "
                      "ICV, and without ESN or compression");
        return NOT_SUPPORTED;
    }
    const lifetime_cfg_t *limits = data->lifetime;
    struct sa_config config = {
        .id = id_of(data->inbound, id->spi, id->src, id->dst),
        .soft = lifetime_of(limits->time.rekey, limits->bytes.rekey, limits->packets.rekey),
        .hard = lifetime_of(limits->time.life, limits->bytes.life, limits->packets.life),
        .copy_dscp = data->copy_dscp == DSCP_COPY_OUT_ONLY || data->copy_dscp == DSCP_COPY_YES};
    status_t status = NOT_SUPPORTED;
    if (convert_selectors(data->src_ts, &config.sources) &&
        convert_selectors(data->dst_ts, &config.destinations)) {
        bool added = sad_add(loop_lock(), &config, data->enc_key.ptr, data->enc_key.len);
        loop_unlock();
        status = added ? SUCCESS : FAILED;
    } else {
        DBG1(DBG_KNL, "unsupported traffic selectors %#R === %#R: use prefixes without ports",
             data->src_ts, data->dst_ts);
    }
    free(config.sources.prefixes);
    free(config.destinations.prefixes);
    return status;
}

static status_t update_sa(kernel_ipsec_t *this, kernel_ipsec_sa_id_t *id,
                          kernel_ipsec_update_sa_t *data) {
    struct sad *sad = loop_lock();
    struct sa *sa = find_sa(sad, id);
    status_t status = NOT_FOUND;
    if (sa) {
        struct sa_id moved = id_of(sa->config.id.inbound, id->spi, data->new_src, data->new_dst);
        // Only NOT_SUPPORTED makes the daemon keep the old endpoints, and rekey instead.
        status = sad_move(sad, sa, &moved.local, &moved.remote) ? SUCCESS : NOT_SUPPORTED;
    }
    loop_unlock();
    return status;
}

static status_t query_sa(kernel_ipsec_t *this, kernel_ipsec_sa_id_t *id,
                         kernel_ipsec_query_sa_t *data, uint64_t *bytes, uint64_t *packets,
                         time_t *used_at) {
    struct sa *sa = find_sa(loop_lock(), id);
    if (sa && bytes) {
        *bytes = sa->bytes;
    }
    if (sa && packets) {
        *packets = sa->packets;
    }
    if (sa && used_at) {
        *used_at = (time_t)sa->used_at;
    }
    loop_unlock();
    return sa ? SUCCESS : NOT_FOUND;
}

static status_t del_sa(kernel_ipsec_t *this, kernel_ipsec_sa_id_t *id,
                       kernel_ipsec_del_sa_t *data) {
    struct sad *sad = loop_lock();
    struct sa *sa = find_sa(sad, id);
    status_t status = sa ? SUCCESS : NOT_FOUND;
    if (sa) {
        sad_remove(sad, sa);
    }
    loop_unlock();
    return status;
}

static status_t get_spi(kernel_ipsec_t *this, host_t *source, host_t *destination, uint8_t protocol,
                        uint32_t *spi) {
    *spi = htonl(sad_reserve_spi(loop_lock()));
    loop_unlock();
    return *spi ? SUCCESS : FAILED;
}

static status_t add_policy(kernel_ipsec_t *this, kernel_ipsec_policy_id_t *id,
                           kernel_ipsec_manage_policy_t *data) {
    if (data->type != POLICY_IPSEC || data->prio != POLICY_PRIORITY_DEFAULT) {
        DBG1(DBG_KNL, "trap, pass and drop policies are not supported");
        return NOT_SUPPORTED;
    }
    return id->dir == POLICY_OUT ? routes_add(id->src_ts, id->dst_ts, data->sa->esp.spi) : SUCCESS;
}

static status_t del_policy(kernel_ipsec_t *this, kernel_ipsec_policy_id_t *id,
                           kernel_ipsec_manage_policy_t *data) {
    return id->dir == POLICY_OUT ? routes_delete(id->src_ts, id->dst_ts, data->sa->esp.spi)
                                 : SUCCESS;
}

// The daemon then takes the time of the last use from query_sa.
static status_t query_policy(kernel_ipsec_t *this, kernel_ipsec_policy_id_t *id,
                             kernel_ipsec_query_policy_t *data, time_t *used_at) {
    return NOT_SUPPORTED;
}

static status_t get_cpi(kernel_ipsec_t *this, host_t *source, host_t *destination, uint16_t *cpi) {
    return NOT_SUPPORTED;
}

static status_t flush(kernel_ipsec_t *this) {
    return NOT_SUPPORTED;
}

static bool bypass_socket(kernel_ipsec_t *this, int fd, int family) {
    return true;
}

static bool enable_udp_decap(kernel_ipsec_t *this, int fd, int family, uint16_t port) {
    return false;
}

static kernel_feature_t get_features(kernel_ipsec_t *this) {
    return KERNEL_REQUIRE_UDP_ENCAPSULATION | KERNEL_NO_POLICY_UPDATES | KERNEL_ESP_V3_TFC
#ifdef HAVE_KERNEL_SA_USE_TIME
           | KERNEL_SA_USE_TIME
#endif
        ;
}

static void destroy(kernel_ipsec_t *this) {}

kernel_ipsec_t *ipsec_create(void) {
    static kernel_ipsec_t ipsec = {.get_features = get_features,
                                   .get_spi = get_spi,
                                   .get_cpi = get_cpi,
                                   .add_sa = add_sa,
                                   .update_sa = update_sa,
                                   .query_sa = query_sa,
                                   .del_sa = del_sa,
                                   .flush_sas = flush,
                                   .add_policy = add_policy,
                                   .query_policy = query_policy,
                                   .del_policy = del_policy,
                                   .flush_policies = flush,
                                   .bypass_socket = bypass_socket,
                                   .enable_udp_decap = enable_udp_decap,
                                   .destroy = destroy};
    return &ipsec;
}

// The daemon logs both events in the thread that raises them, so the loop must defer them.
struct expiry {
    struct sa_id id;
    bool hard;
};

static job_requeue_t raise_expiry(void *data) {
    const struct expiry *expiry = data;
    const struct sa_id *id = &expiry->id;
    host_t *destination = host_from_endpoint(id->inbound ? &id->local : &id->remote);
    charon->kernel->expire(charon->kernel, IPPROTO_ESP, htonl(id->spi), destination, expiry->hard);
    destination->destroy(destination);
    return JOB_REQUEUE_NONE;
}

void ipsec_sa_expired(const struct sa *sa) {
    struct expiry expiry = {sa->config.id, sa->state == SA_HARD_EXPIRED};
    defer(raise_expiry, &expiry, sizeof expiry);
}

static job_requeue_t raise_move(void *data) {
    const struct sa_id *moved = data;
    host_t *local = host_from_endpoint(&moved->local);
    host_t *remote = host_from_endpoint(&moved->remote);
    charon->kernel->mapping(charon->kernel, IPPROTO_ESP, htonl(moved->spi), local, remote);
    local->destroy(local);
    remote->destroy(remote);
    return JOB_REQUEUE_NONE;
}

void ipsec_peer_moved(const struct sa *sa, const struct endpoint *remote) {
    struct sa_id moved = sa->config.id;
    moved.remote = *remote;
    defer(raise_move, &moved, sizeof moved);
}
