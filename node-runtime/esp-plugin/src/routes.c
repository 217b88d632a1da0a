// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "plugin.h"

#include <collections/hashtable.h>
#include <collections/linked_list.h>
#include <threading/mutex.h>

// The daemon keeps one route for each destination and source address, without counting its users.
struct destination {
    traffic_selector_t *remote;
    linked_list_t *users;
};

struct user {
    traffic_selector_t *local;
    uint32_t spi;
    host_t *source;
};

static char *device;
static mutex_t *mutex;
static hashtable_t *destinations; // by remote selector; guarded by the mutex

static u_int hash_selector(const void *key) {
    traffic_selector_t *selector = (traffic_selector_t *)key;
    return selector->hash(selector, 0);
}

static bool selectors_equal(const void *key, const void *other) {
    traffic_selector_t *selector = (traffic_selector_t *)key;
    return selector->equals(selector, (traffic_selector_t *)other);
}

static void destroy_user(void *item) {
    struct user *user = item;
    user->local->destroy(user->local);
    user->source->destroy(user->source);
    free(user);
}

static void destroy_destination(void *item, const void *key) {
    struct destination *destination = item;
    destination->users->destroy_function(destination->users, destroy_user);
    destination->remote->destroy(destination->remote);
    free(destination);
}

void routes_init(char *name) {
    device = name;
    mutex = mutex_create(MUTEX_TYPE_DEFAULT);
    destinations = hashtable_create(hash_selector, selectors_equal, 16);
}

void routes_clear(void) {
    destinations->destroy_function(destinations, destroy_destination);
    mutex->destroy(mutex);
}

static status_t change_route(bool add, traffic_selector_t *remote, host_t *source) {
    kernel_interface_t *kernel = charon->kernel;
    host_t *network;
    uint8_t length;
    remote->to_subnet(remote, &network, &length); // The SA was refused unless this is a prefix.
    status_t status = (add ? kernel->add_route : kernel->del_route)(
        kernel, network->get_address(network), length, NULL, source, device, FALSE);
    network->destroy(network);
    return status == ALREADY_DONE ? SUCCESS : status;
}

status_t routes_add(traffic_selector_t *local, traffic_selector_t *remote, uint32_t spi) {
    host_t *source;
    if (charon->kernel->get_address_by_ts(charon->kernel, local, &source, NULL) != SUCCESS) {
        DBG1(DBG_KNL, "failed to add a route to %R: this host has no address in %R", remote, local);
        return FAILED;
    }
    mutex->lock(mutex);
    status_t status = change_route(true, remote, source);
    if (status == SUCCESS) {
        struct destination *destination = destinations->get(destinations, remote);
        if (!destination) {
            INIT(destination, .remote = remote->clone(remote), .users = linked_list_create());
            destinations->put(destinations, destination->remote, destination);
        }
        struct user *user;
        INIT(user, .local = local->clone(local), .spi = spi, .source = source);
        destination->users->insert_last(destination->users, user);
    } else {
        DBG1(DBG_KNL, "failed to add a route to %R through %s", remote, device);
        source->destroy(source);
    }
    mutex->unlock(mutex);
    return status;
}

static bool is_policy(void *item, va_list arguments) {
    struct user *user = item;
    traffic_selector_t *local = va_arg(arguments, traffic_selector_t *);
    return user->spi == va_arg(arguments, uint32_t) && local->equals(local, user->local);
}

static bool has_source(void *item, va_list arguments) {
    struct user *user = item;
    return user->source->ip_equals(user->source, va_arg(arguments, host_t *));
}

status_t routes_delete(traffic_selector_t *local, traffic_selector_t *remote, uint32_t spi) {
    mutex->lock(mutex);
    struct destination *destination = destinations->get(destinations, remote);
    linked_list_t *users = destination ? destination->users : NULL;
    void *item;
    bool found = users && users->find_first(users, is_policy, &item, local, spi);
    if (found) {
        struct user *user = item;
        users->remove(users, user, NULL);
        if (!users->find_first(users, has_source, NULL, user->source)) {
            change_route(false, remote, user->source);
        }
        destroy_user(user);
        if (users->get_count(users) == 0) {
            destroy_destination(destinations->remove(destinations, remote), NULL);
        }
    }
    mutex->unlock(mutex);
    return found ? SUCCESS : NOT_FOUND;
}
