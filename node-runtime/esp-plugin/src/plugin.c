// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// The entry point. README.md lists the settings.
#include "plugin.h"

#define NAME "selvedge-esp"
#define SETTING(key) "%s.plugins." NAME "." key

static char *device;
static _Thread_local bool in_loop;

struct endpoint endpoint_from_host(host_t *host) {
    return endpoint_from_sockaddr(host->get_sockaddr(host));
}

host_t *host_from_endpoint(const struct endpoint *endpoint) {
    struct sockaddr_storage address;
    endpoint_to_sockaddr(endpoint, &address);
    return host_create_from_sockaddr((sockaddr_t *)&address);
}

void defer(callback_job_cb_t function, const void *data, size_t size) {
    void *copy = malloc(size);
    if (copy) {
        callback_job_t *job = callback_job_create(function, memcpy(copy, data, size), free, NULL);
        lib->processor->queue_job(lib->processor, &job->job);
    } else {
        function((void *)data);
    }
}

static job_requeue_t write_log(void *message) {
    DBG1(DBG_ESP, NAME ": %s", (const char *)message);
    return JOB_REQUEUE_NONE;
}

static void report(const char *message) {
    if (in_loop) {
        defer(write_log, message, strlen(message) + 1);
    } else {
        write_log((void *)message);
    }
}

static job_requeue_t run_loop(void *unused) {
    in_loop = true;
    loop_run();
    in_loop = false;
    return JOB_REQUEUE_NONE;
}

static bool stop_loop(void *unused) {
    loop_stop();
    return true;
}

// The job starts with the daemon's threads. The daemon ends all jobs before it unloads plugins.
static bool start_loop(plugin_t *this, plugin_feature_t *feature, bool load, void *unused) {
    if (load) {
        lib->processor->queue_job(
            lib->processor, (job_t *)callback_job_create_with_prio(run_loop, NULL, NULL, stop_loop,
                                                                   JOB_PRIO_CRITICAL));
    }
    return true;
}

static int get_features(plugin_t *this, plugin_feature_t *features[]) {
    static plugin_feature_t provided[] = {
        PLUGIN_CALLBACK(kernel_ipsec_register, ipsec_create),
        PLUGIN_PROVIDE(CUSTOM, "kernel-ipsec"),
        PLUGIN_CALLBACK(socket_register, ike_socket_create),
        PLUGIN_PROVIDE(CUSTOM, "socket"),
        PLUGIN_CALLBACK(start_loop, NULL),
        PLUGIN_PROVIDE(CUSTOM, NAME),
    };
    *features = provided;
    return countof(provided);
}

static char *get_name(plugin_t *this) {
    return NAME;
}

static void destroy(plugin_t *this) {
    loop_close();
    ike_socket_clear();
    routes_clear();
    free(device);
}

static uint16_t get_port(char *key, int fallback) {
    return (uint16_t)lib->settings->get_int(lib->settings, key, fallback, lib->ns);
}

// strongSwan 6.0.3 and later load only plugins that were compiled for exactly their version.
[[gnu::visibility("default")]] const char *selvedge_esp_plugin_version = VERSION;

[[gnu::visibility("default")]] plugin_t *selvedge_esp_plugin_create(void) {
    static plugin_t plugin = {
        .get_name = get_name, .get_features = get_features, .destroy = destroy};
    settings_t *settings = lib->settings;
    device = strdup(settings->get_str(settings, SETTING("device"), "ipsec0", lib->ns));
    if (!device) {
        return NULL;
    }
    struct loop_config config = {
        .device = device,
        .mtu = settings->get_int(settings, SETTING("mtu"), 1400, lib->ns),
        .ike_port = get_port("%s.port", IKEV2_UDP_PORT),
        .nat_port = get_port("%s.port_nat_t", IKEV2_NATT_PORT),
        .nested_port = get_port(SETTING("nested_port"), 0),
        .drop_file = settings->get_str(settings, SETTING("drop_file"), NULL, lib->ns),
        .offload = settings->get_bool(settings, SETTING("offload"), true, lib->ns),
        .ike_received = ike_socket_enqueue,
        .sa_expired = ipsec_sa_expired,
        .peer_moved = ipsec_peer_moved,
        .report = report};
    routes_init(device);
    ike_socket_init();
    if (!loop_open(&config)) {
        destroy(&plugin);
        return NULL;
    }
    return &plugin;
}
