// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "udp.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <string.h>
#include <unistd.h>

#include "esp.h"

// The bound of each socket queue. Packets beyond it are dropped, which makes TCP slow down.
enum { QUEUE_BYTES = 1 << 20 };

struct ancillary {
    _Alignas(struct cmsghdr) char bytes[CMSG_SPACE(sizeof(struct in6_pktinfo)) +
                                        2 * CMSG_SPACE(sizeof(int))];
};

struct endpoint endpoint_from_sockaddr(const struct sockaddr *address) {
    if (address->sa_family == AF_INET6) {
        const struct sockaddr_in6 *v6 = (const void *)address;
        return (struct endpoint){address_load(&v6->sin6_addr, true), ntohs(v6->sin6_port)};
    }
    const struct sockaddr_in *v4 = (const void *)address;
    return (struct endpoint){address_load(&v4->sin_addr, false), ntohs(v4->sin_port)};
}

socklen_t endpoint_to_sockaddr(const struct endpoint *endpoint, struct sockaddr_storage *address) {
    if (endpoint->address.v6) {
        struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(endpoint->port)};
        address_store(&endpoint->address, &v6.sin6_addr);
        memcpy(address, &v6, sizeof v6);
        return sizeof v6;
    }
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(endpoint->port)};
    address_store(&endpoint->address, &v4.sin_addr);
    memcpy(address, &v4, sizeof v4);
    return sizeof v4;
}

static bool set_option(int fd, int level, int name, int value) {
    return setsockopt(fd, level, name, &value, sizeof value) == 0;
}

static bool open_socket(struct udp_socket *udp, bool v6, uint16_t port, bool offload, bool shared) {
    int fd = socket(v6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    *udp = (struct udp_socket){.fd = fd};
    struct sockaddr_storage address;
    socklen_t length = endpoint_to_sockaddr(&(struct endpoint){{.v6 = v6}, port}, &address);
    if (fd < 0 || (v6 && !set_option(fd, SOL_IPV6, IPV6_V6ONLY, 1)) ||
        !set_option(fd, v6 ? SOL_IPV6 : SOL_IP, v6 ? IPV6_RECVPKTINFO : IP_PKTINFO, 1) ||
        !set_option(fd, v6 ? SOL_IPV6 : SOL_IP, v6 ? IPV6_RECVTCLASS : IP_RECVTOS, 1) ||
        (shared && !set_option(fd, SOL_SOCKET, SO_REUSEPORT, 1)) ||
        bind(fd, (struct sockaddr *)&address, length) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &length) != 0) {
        udp_close(udp);
        return false;
    }
    udp->port = endpoint_from_sockaddr((struct sockaddr *)&address).port;
    // The remaining options only improve the throughput.
    set_option(fd, SOL_SOCKET, SO_RCVBUFFORCE, QUEUE_BYTES);
    set_option(fd, SOL_SOCKET, SO_SNDBUFFORCE, QUEUE_BYTES);
    if (offload) {
        set_option(fd, SOL_UDP, UDP_GRO, 1);
        udp->segmentation = set_option(fd, SOL_UDP, UDP_SEGMENT, 0);
    }
    return true;
}

bool udp_open(struct udp_socket *socket, bool v6, uint16_t port, bool offload) {
    return open_socket(socket, v6, port, offload, false);
}

// A receiver joins only datagrams with equal TTLs. A different TTL therefore keeps control packets
// from being appended to data, and then being dropped with it.
static bool alter_ttl(int fd, bool v6) {
    int level = v6 ? SOL_IPV6 : SOL_IP, name = v6 ? IPV6_UNICAST_HOPS : IP_TTL, ttl;
    return getsockopt(fd, level, name, &ttl, &(socklen_t){sizeof ttl}) == 0 &&
           set_option(fd, level, name, ttl < 255 ? ttl + 1 : ttl - 1);
}

bool udp_open_data(struct udp_socket *data, const struct udp_socket *control, bool v6,
                   bool offload) {
    // Returns the index of the socket for a UDP payload, in the order of binding.
    struct sock_filter selector[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 3, 0), // the non-ESP marker (RFC 3948, 2.2)
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, ESP_IV_OFFSET),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ESP_CONTROL_IV, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, 1),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    struct sock_fprog program = {sizeof selector / sizeof *selector, selector};
    data->fd = -1;
    // The port is shared only now, so that binding it has failed if another daemon uses it.
    if (!set_option(control->fd, SOL_SOCKET, SO_REUSEPORT, 1) ||
        !open_socket(data, v6, control->port, offload, true) ||
        setsockopt(data->fd, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &program, sizeof program) != 0 ||
        !alter_ttl(control->fd, v6)) {
        udp_close(data);
        return false;
    }
    return true;
}

bool udp_open_sending(struct udp_socket *socket, const struct udp_socket *data, bool v6) {
    // The kernel asks any socket of a port whether to join datagrams, and copies broadcasts to all.
    if (open_socket(socket, v6, data->port, data->segmentation, true)) {
        set_option(socket->fd, SOL_SOCKET, SO_RCVBUF, 0);
    }
    return socket->fd >= 0;
}

void udp_set_class(const struct udp_socket *socket, bool v6, uint8_t tos, int priority) {
    set_option(socket->fd, v6 ? SOL_IPV6 : SOL_IP, v6 ? IPV6_TCLASS : IP_TOS, tos);
    set_option(socket->fd, SOL_SOCKET, SO_PRIORITY, priority);
}

void udp_close(struct udp_socket *socket) {
    int error = errno;
    if (socket->fd >= 0) {
        close(socket->fd);
    }
    socket->fd = -1;
    errno = error;
}

static void append(struct msghdr *message, int level, int type, const void *value, size_t length) {
    struct cmsghdr *header = (void *)((char *)message->msg_control + message->msg_controllen);
    *header =
        (struct cmsghdr){.cmsg_len = CMSG_LEN(length), .cmsg_level = level, .cmsg_type = type};
    memcpy(CMSG_DATA(header), value, length);
    message->msg_controllen += CMSG_SPACE(length);
}

// Sends part of the datagrams in one system call.
static bool send_part(int fd, const struct udp_datagrams *datagrams, size_t offset, size_t length) {
    struct sockaddr_storage remote;
    struct ancillary ancillary = {};
    struct iovec data = {datagrams->data + offset, length};
    struct msghdr message = {.msg_name = &remote,
                             .msg_namelen = endpoint_to_sockaddr(&datagrams->remote, &remote),
                             .msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = &ancillary};
    if (datagrams->local.address.v6) {
        struct in6_pktinfo source = {};
        address_store(&datagrams->local.address, &source.ipi6_addr);
        append(&message, SOL_IPV6, IPV6_PKTINFO, &source, sizeof source);
    } else {
        struct in_pktinfo source = {};
        address_store(&datagrams->local.address, &source.ipi_spec_dst);
        append(&message, SOL_IP, IP_PKTINFO, &source, sizeof source);
    }
    if (datagrams->tos != 0) {
        bool v6 = datagrams->remote.address.v6;
        int tos = datagrams->tos;
        append(&message, v6 ? SOL_IPV6 : SOL_IP, v6 ? IPV6_TCLASS : IP_TOS, &tos, sizeof tos);
    }
    if (length > datagrams->segment_size) {
        uint16_t size = (uint16_t)datagrams->segment_size;
        append(&message, SOL_UDP, UDP_SEGMENT, &size, sizeof size);
    }
    return sendmsg(fd, &message, 0) >= 0;
}

size_t udp_send(const struct udp_socket *socket, const struct udp_datagrams *datagrams) {
    size_t length = datagrams->length, size = datagrams->segment_size;
    if (socket->segmentation && length > size) {
        if (send_part(socket->fd, datagrams, 0, length)) {
            return 0;
        }
        // These errors mean that the route cannot segment, or that the datagrams need fragments.
        if (errno != EIO && errno != EINVAL && errno != EMSGSIZE) {
            return (length + size - 1) / size;
        }
    }
    size_t failed = 0;
    for (size_t offset = 0; offset < length; offset += size) {
        size_t left = length - offset;
        failed += !send_part(socket->fd, datagrams, offset, left < size ? left : size);
    }
    return failed;
}

static void read_ancillary(struct msghdr *message, struct udp_datagrams *datagrams) {
    for (struct cmsghdr *at = CMSG_FIRSTHDR(message); at; at = CMSG_NXTHDR(message, at)) {
        if (at->cmsg_level == SOL_IP && at->cmsg_type == IP_PKTINFO) {
            datagrams->local.address =
                address_load(CMSG_DATA(at) + offsetof(struct in_pktinfo, ipi_addr), false);
        } else if (at->cmsg_level == SOL_IPV6 && at->cmsg_type == IPV6_PKTINFO) {
            datagrams->local.address =
                address_load(CMSG_DATA(at) + offsetof(struct in6_pktinfo, ipi6_addr), true);
        } else if (at->cmsg_level == SOL_IP && at->cmsg_type == IP_TOS) {
            datagrams->tos = *CMSG_DATA(at);
        } else if (at->cmsg_level == SOL_IPV6 && at->cmsg_type == IPV6_TCLASS) {
            int tclass;
            memcpy(&tclass, CMSG_DATA(at), sizeof tclass);
            datagrams->tos = (uint8_t)tclass;
        } else if (at->cmsg_level == SOL_UDP && at->cmsg_type == UDP_GRO) {
            int size;
            memcpy(&size, CMSG_DATA(at), sizeof size);
            datagrams->segment_size = size > 0 ? (size_t)size : datagrams->length;
        }
    }
}

size_t udp_receive(const struct udp_socket *socket, struct udp_receiver *receiver) {
    struct mmsghdr messages[UDP_RECEIVE_BATCH];
    struct sockaddr_storage remotes[UDP_RECEIVE_BATCH];
    struct ancillary ancillaries[UDP_RECEIVE_BATCH];
    struct iovec buffers[UDP_RECEIVE_BATCH];
    for (size_t i = 0; i < UDP_RECEIVE_BATCH; i++) {
        buffers[i] = (struct iovec){receiver->buffers[i], sizeof receiver->buffers[i]};
        messages[i].msg_hdr = (struct msghdr){.msg_name = &remotes[i],
                                              .msg_namelen = sizeof remotes[i],
                                              .msg_iov = &buffers[i],
                                              .msg_iovlen = 1,
                                              .msg_control = &ancillaries[i],
                                              .msg_controllen = sizeof ancillaries[i]};
    }
    int count = recvmmsg(socket->fd, messages, UDP_RECEIVE_BATCH, 0, NULL);
    for (int i = 0; i < count; i++) {
        receiver->received[i] =
            (struct udp_datagrams){.local = {.port = socket->port},
                                   .remote = endpoint_from_sockaddr((struct sockaddr *)&remotes[i]),
                                   .data = receiver->buffers[i],
                                   .length = messages[i].msg_len,
                                   .segment_size = messages[i].msg_len};
        read_ancillary(&messages[i].msg_hdr, &receiver->received[i]);
    }
    return count > 0 ? (size_t)count : 0;
}
