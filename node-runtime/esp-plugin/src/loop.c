// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "loop.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "bytes.h"
#include "datapath.h"
#include "sender.h"

enum { IKE_PORT = 500, NAT_KEEPALIVE = 0xff, NON_ESP_MARKER_LENGTH = 4 };
enum { REPORT_SECONDS = 60, MAX_SLEEP_SECONDS = 3600, PORT_ATTEMPTS = 8 };

// The packets that one source may process before the others get their turn. The data queues of
// the device divide this number among them.
enum { TURN_PACKETS = 256 };

// The sources of packets, in the order of their turns. Each IPv6 socket follows its IPv4 socket.
enum source {
    IKE4,
    IKE6,
    CONTROL4,
    CONTROL6,
    TUN_CONTROL,
    TUN_DATA, // the first of them
    DATA4 = TUN_DATA + TUN_DATA_QUEUES,
    DATA6,
    WAKEUP,
    SOURCES
};

static const char *const drop_names[DROP_REASONS] = {
    [DROP_MALFORMED] = "malformed",
    [DROP_UNKNOWN_SPI] = "unknown-spi",
    [DROP_REPLAYED] = "replayed",
    [DROP_AUTHENTICATION] = "authentication-failed",
    [DROP_SELECTOR] = "outside-selectors",
    [DROP_DUMMY] = "dummy",
    [DROP_CONGESTION] = "congestion-experienced",
    [DROP_NO_SA] = "no-sa",
    [DROP_LOOPED] = "routing-loop",
    [DROP_EXPIRED] = "expired",
    [DROP_IKE_QUEUE] = "ike-queue-full",
    [DROP_OUTPUT] = "output-failed",
};

// A mutex is not fair. A thread waits for `lock` while it holds `turnstile`, so that the busy loop
// cannot take `lock` again first.
static pthread_mutex_t turnstile = PTHREAD_MUTEX_INITIALIZER, lock = PTHREAD_MUTEX_INITIALIZER;

static struct {
    // Constant after loop_open.
    struct loop_config config;
    struct tun tun;
    struct udp_socket sockets[SOURCES];
    int epoll, wakeup;

    atomic_bool stopped;
    uint64_t planned_expiry; // guarded by `lock`, like path.sad and the held packets

    // Used only by the loop's thread.
    uint64_t now, next_report, reported_drops;
    int queue; // the data queue that was read last
    struct sender senders[2];
    struct datapath path;
    struct udp_receiver receiver;
    uint8_t frame[FRAME_MAX_LENGTH];
} loop;

[[gnu::format(printf, 1, 2)]] static void report(const char *format, ...) {
    char message[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    loop.config.report(message);
}

struct sad *loop_lock(void) {
    pthread_mutex_lock(&turnstile);
    pthread_mutex_lock(&lock);
    pthread_mutex_unlock(&turnstile);
    return &loop.path.sad;
}

void loop_unlock(void) {
    if (loop.path.sad.next_expiry < loop.planned_expiry) {
        loop.planned_expiry = loop.path.sad.next_expiry;
        eventfd_write(loop.wakeup, 1);
    } else if (datapath_may_release(&loop.path)) {
        eventfd_write(loop.wakeup, 1);
    }
    pthread_mutex_unlock(&lock);
}

void loop_stop(void) {
    loop.stopped = true;
    eventfd_write(loop.wakeup, 1);
}

uint16_t loop_port(bool nat) {
    return nat ? loop.config.nat_port : loop.config.ike_port;
}

bool loop_has_family(bool v6) {
    return loop.sockets[CONTROL4 + v6].fd >= 0;
}

bool loop_send_ike(const struct udp_datagrams *message) {
    enum source source = message->local.port == loop.config.nat_port ? CONTROL4 : IKE4;
    return udp_send(&loop.sockets[source + message->remote.address.v6], message) == 0;
}

static void send_batch(const struct batch *batch) {
    bool v6 = batch->remote.address.v6;
    struct udp_datagrams datagrams = {batch->local,  batch->remote,       (uint8_t *)batch->data,
                                      batch->length, batch->segment_size, batch->tos};
    loop.path.drops[DROP_OUTPUT] += batch->control || loop.sockets[DATA4 + v6].fd < 0
                                        ? udp_send(&loop.sockets[CONTROL4 + v6], &datagrams)
                                        : sender_send(&loop.senders[v6], loop.queue, datagrams);
}

static void deliver_frame(uint8_t *frame, size_t length, size_t packets) {
    if (write(loop.tun.queues[0], frame, length) < 0) {
        loop.path.drops[DROP_OUTPUT] += packets;
    }
}

static bool is_data_queue(enum source source) {
    return source >= TUN_DATA && source < DATA4;
}

static int descriptor_of(enum source source) {
    return source == WAKEUP        ? loop.wakeup
           : source == TUN_CONTROL ? loop.tun.queues[TUN_DATA_QUEUES]
           : is_data_queue(source) ? loop.tun.queues[source - TUN_DATA]
                                   : loop.sockets[source].fd;
}

static void read_tun(int fd, bool control, size_t share) {
    for (size_t packets = 0; packets < share;) {
        ssize_t length = read(fd, loop.frame, sizeof loop.frame);
        if (length < 0) {
            if (errno == EBADFD) { // The agent notices this too, and restarts the daemon.
                epoll_ctl(loop.epoll, EPOLL_CTL_DEL, fd, NULL);
                if (fd == loop.tun.queues[0]) {
                    report("the device %s was deleted", loop.config.device);
                }
            }
            return;
        }
        loop_lock();
        packets += datapath_encrypt(&loop.path, loop.frame, (size_t)length, control, loop.now);
        loop_unlock();
    }
}

// Follows RFC 3948, 2. Like strongSwan, it expects no marker if either port is 500.
static void dispatch(const struct udp_datagrams *datagram) {
    if (datagram->length == 1 && datagram->data[0] == NAT_KEEPALIVE) {
        return;
    }
    if (datagram->local.port == IKE_PORT || datagram->remote.port == IKE_PORT ||
        (datagram->length >= NON_ESP_MARKER_LENGTH && load32(datagram->data) == 0)) {
        loop.path.drops[DROP_IKE_QUEUE] += !loop.config.ike_received(datagram);
    } else {
        datapath_decrypt(&loop.path, datagram->data, datagram->length, &datagram->remote,
                         datagram->tos, loop.now);
    }
}

// Returns the number of datagrams, at least 1.
static size_t dispatch_each(const struct udp_datagrams *all) {
    struct udp_datagrams one = *all;
    size_t count = 0, offset = 0;
    do {
        size_t left = all->length - offset;
        one.data = all->data + offset;
        one.length = left < all->segment_size ? left : all->segment_size;
        dispatch(&one);
        offset += one.length;
        count++;
    } while (offset < all->length);
    return count;
}

static void read_socket(const struct udp_socket *socket) {
    size_t packets = 0, count;
    do {
        count = udp_receive(socket, &loop.receiver);
        for (size_t i = 0; i < count; i++) {
            loop_lock();
            packets += dispatch_each(&loop.receiver.received[i]);
            loop_unlock();
        }
    } while (count == UDP_RECEIVE_BATCH && packets < TURN_PACKETS);
}

static void take_turn(enum source source, size_t busy_queues) {
    if (source == WAKEUP) {
        eventfd_read(loop.wakeup, &(eventfd_t){0});
    } else if (source == TUN_CONTROL) {
        read_tun(descriptor_of(source), true, TURN_PACKETS);
    } else if (is_data_queue(source)) {
        loop.queue = (int)(source - TUN_DATA);
        read_tun(descriptor_of(source), false, TURN_PACKETS / busy_queues);
    } else {
        read_socket(&loop.sockets[source]);
    }
    datapath_flush(&loop.path);
}

// Packets without an SA cause no report, because every probe of an offline peer is one.
static uint64_t unreported_drops(void) {
    uint64_t total = 0;
    for (size_t i = 0; i < DROP_REASONS; i++) {
        total += i == DROP_NO_SA ? 0 : loop.path.drops[i];
    }
    return total - loop.reported_drops;
}

static void report_drops(void) {
    char counts[DROP_REASONS * 48] = "";
    for (size_t i = 0; i < DROP_REASONS; i++) {
        size_t used = strlen(counts);
        if (loop.path.drops[i] > 0) {
            snprintf(counts + used, sizeof counts - used, " %s=%" PRIu64, drop_names[i],
                     loop.path.drops[i]);
        }
    }
    FILE *file = loop.config.drop_file ? fopen(loop.config.drop_file, "we") : NULL;
    if (file) {
        fputs(counts, file);
        fclose(file);
    }
    report("packets dropped since the start:%s", counts);
    loop.reported_drops += unreported_drops();
    loop.next_report = loop.now + REPORT_SECONDS;
}

// Does the work that is due, and returns the milliseconds until more is due.
static int run_timers(void) {
    if (loop.now >= loop.next_report && unreported_drops() > 0) {
        report_drops();
    }
    struct sad *sad = loop_lock();
    sad_expire(sad, loop.now, loop.config.sa_expired);
    uint64_t next = loop.planned_expiry = sad->next_expiry;
    if (datapath_may_release(&loop.path) ||
        (loop.path.held_count > 0 && loop.now >= loop.path.held[0].expires_at)) {
        datapath_release(&loop.path, loop.now);
    }
    if (loop.path.held_count > 0 && loop.path.held[0].expires_at < next) {
        next = loop.path.held[0].expires_at;
    }
    loop_unlock();
    datapath_flush(&loop.path);
    if (unreported_drops() > 0 && loop.next_report < next) {
        next = loop.next_report;
    }
    return 1000 *
           (next - loop.now < MAX_SLEEP_SECONDS ? (int)(next - loop.now) : MAX_SLEEP_SECONDS);
}

void loop_run(void) {
    for (int timeout = 0; !loop.stopped; timeout = run_timers()) {
        struct epoll_event events[SOURCES];
        int count = epoll_wait(loop.epoll, events, SOURCES, timeout);
        struct timespec now;
        clock_gettime(CLOCK_MONOTONIC, &now);
        loop.now = (uint64_t)now.tv_sec;
        bool ready[SOURCES] = {false};
        size_t busy_queues = 0;
        for (int i = 0; i < count; i++) {
            ready[events[i].data.u32] = true;
            busy_queues += is_data_queue(events[i].data.u32);
        }
        for (enum source source = 0; source < SOURCES; source++) {
            if (ready[source]) {
                take_turn(source, busy_queues);
            }
        }
    }
}

// Opens a port for IPv4 and IPv6, and returns its number. Both families need the same number.
static uint16_t open_port(struct udp_socket pair[2], uint16_t port) {
    for (int attempt = 1;; attempt++) {
        if (!udp_open(&pair[0], false, port, loop.config.offload)) {
            report("failed to open UDP port %u for IPv4: %m", port);
        }
        uint16_t bound = pair[0].fd >= 0 ? pair[0].port : port;
        if (udp_open(&pair[1], true, bound, loop.config.offload)) {
            return pair[1].port;
        }
        if (port != 0 || errno != EADDRINUSE || attempt == PORT_ATTEMPTS) {
            report("failed to open UDP port %u for IPv6: %m", bound);
            return bound;
        }
        udp_close(&pair[0]);
    }
}

static void open_sockets(void) {
    loop.config.ike_port = open_port(&loop.sockets[IKE4], loop.config.ike_port);
    loop.config.nat_port = open_port(&loop.sockets[CONTROL4], loop.config.nat_port);
    for (int v6 = 0; v6 <= 1; v6++) {
        loop.senders[v6].shared = &loop.sockets[DATA4 + v6];
        loop.senders[v6].nested = loop.config.nat_port == loop.config.nested_port;
        if (loop_has_family(v6) &&
            !udp_open_data(&loop.sockets[DATA4 + v6], &loop.sockets[CONTROL4 + v6], v6,
                           loop.config.offload)) {
            report("IKE messages share a queue with data, because sharing a port failed: %m");
        }
    }
}

static bool watch_sources(void) {
    for (enum source source = 0; source < SOURCES; source++) {
        int fd = descriptor_of(source);
        struct epoll_event event = {.events = EPOLLIN, .data.u32 = source};
        if (fd >= 0 && epoll_ctl(loop.epoll, EPOLL_CTL_ADD, fd, &event) != 0) {
            return false;
        }
    }
    return true;
}

bool loop_open(const struct loop_config *config) {
    loop.config = *config;
    loop.epoll = epoll_create1(EPOLL_CLOEXEC);
    loop.wakeup = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    for (enum source source = 0; source < SOURCES; source++) {
        loop.sockets[source].fd = -1;
    }
    if (!tun_open(&loop.tun, config->device, config->mtu, config->offload)) {
        report("failed to create the device %s: %m", config->device);
        return false;
    }
    if (!tun_add_queues(&loop.tun, config->device)) {
        report("probes and all pods share a queue, because selecting a queue with eBPF failed: %m");
    }
    open_sockets();
    loop.path.send = send_batch;
    loop.path.holds = config->nat_port != 0 && config->nat_port == config->nested_port;
    loop.path.peer_moved = config->peer_moved;
    loop.path.coalescer.deliver = deliver_frame;
    loop.path.coalescer.tcp = loop.tun.tcp_offload;
    loop.path.coalescer.udp = loop.tun.udp_offload;
    loop.path.coalescer.nested_port = config->nested_port;
    if (loop.epoll < 0 || loop.wakeup < 0 || !watch_sources() || !sad_init(&loop.path.sad)) {
        report("failed to set up the data path: %m");
        return false;
    }
    return true;
}

void loop_close(void) {
    if (unreported_drops() > 0) {
        report_drops();
    }
    sad_clear(&loop.path.sad);
    for (enum source source = 0; source < SOURCES; source++) {
        udp_close(&loop.sockets[source]);
    }
    sender_close(&loop.senders[0]);
    sender_close(&loop.senders[1]);
    tun_close(&loop.tun);
    close(loop.wakeup);
    close(loop.epoll);
}
