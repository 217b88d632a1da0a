// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "tun.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/bpf.h>
#include <linux/if_tun.h>

#ifndef TUN_F_USO4 // Linux 6.2
#define TUN_F_USO4 0x20
#define TUN_F_USO6 0x40
#endif

// Closes a descriptor without changing errno, and returns -1.
static int discard(int fd) {
    int error = errno;
    if (fd >= 0) {
        close(fd);
    }
    errno = error;
    return -1;
}

static struct ifreq request_for(const char *name, int flags) {
    struct ifreq request = {.ifr_flags = (short)flags};
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
    return request;
}

static int open_queue(const char *name, int flags) {
    struct ifreq request =
        request_for(name, IFF_TUN | IFF_NO_PI | IFF_VNET_HDR | IFF_MULTI_QUEUE | flags);
    int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    return fd >= 0 && ioctl(fd, TUNSETIFF, &request) == 0 ? fd : discard(fd);
}

static bool bring_up(const char *name, int mtu) {
    struct ifreq size = request_for(name, 0), length = size, state = size;
    size.ifr_mtu = mtu;
    length.ifr_qlen = TUN_QUEUE_FRAMES;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool done = fd >= 0 && ioctl(fd, SIOCSIFMTU, &size) == 0 &&
                ioctl(fd, SIOCSIFTXQLEN, &length) == 0 && ioctl(fd, SIOCGIFFLAGS, &state) == 0;
    state.ifr_flags |= IFF_UP;
    done = done && ioctl(fd, SIOCSIFFLAGS, &state) == 0;
    discard(fd);
    return done;
}

bool tun_open(struct tun *tun, const char *name, int mtu, bool offload) {
    memset(tun->queues, -1, sizeof tun->queues);
    int fd = tun->queues[0] = open_queue(name, IFF_TUN_EXCL);
    if (fd < 0) {
        return false;
    }
    unsigned long tcp = TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6, udp = TUN_F_USO4 | TUN_F_USO6;
    tun->tcp_offload = offload && ioctl(fd, TUNSETOFFLOAD, tcp) == 0;
    tun->udp_offload = offload && ioctl(fd, TUNSETOFFLOAD, tcp | udp) == 0;
    return bring_up(name, mtu);
}

// Loads an eBPF program that returns the index of a packet's queue, in the order of opening.
static int load_queue_selector(void) {
    const struct bpf_insn program[] = {
        // if (skb->priority == TUN_CONTROL_PRIORITY) return TUN_DATA_QUEUES;
        {BPF_LDX | BPF_MEM | BPF_W, BPF_REG_2, BPF_REG_1, offsetof(struct __sk_buff, priority), 0},
        {BPF_ALU | BPF_MOV | BPF_K, BPF_REG_0, 0, 0, TUN_DATA_QUEUES},
        {BPF_JMP | BPF_JEQ | BPF_K, BPF_REG_2, 0, 11, TUN_CONTROL_PRIORITY},
        // r0 = (skb->priority - TUN_DATA_PRIORITY) >> TUN_QUEUE_SHIFT; return r0 if it is a queue.
        {BPF_ALU | BPF_MOV | BPF_X, BPF_REG_0, BPF_REG_2, 0, 0},
        {BPF_ALU | BPF_SUB | BPF_K, BPF_REG_0, 0, 0, TUN_DATA_PRIORITY},
        {BPF_ALU | BPF_RSH | BPF_K, BPF_REG_0, 0, 0, TUN_QUEUE_SHIFT},
        {BPF_JMP | BPF_JLT | BPF_K, BPF_REG_0, 0, 7, TUN_DATA_QUEUES},
        // return (the last four bytes of the source address) % TUN_DATA_QUEUES;
        {BPF_ALU64 | BPF_MOV | BPF_X, BPF_REG_6, BPF_REG_1, 0, 0}, // implicit in packet loads
        {BPF_LD | BPF_ABS | BPF_B, 0, 0, 0, 0},
        {BPF_JMP | BPF_JGE | BPF_K, BPF_REG_0, 0, 2, 6 << 4}, // the IP version
        {BPF_LD | BPF_ABS | BPF_W, 0, 0, 0, 12},
        {BPF_JMP | BPF_JA, 0, 0, 1, 0},
        {BPF_LD | BPF_ABS | BPF_W, 0, 0, 0, 20},
        {BPF_ALU | BPF_MOD | BPF_K, BPF_REG_0, 0, 0, TUN_DATA_QUEUES},
        {BPF_JMP | BPF_EXIT, 0, 0, 0, 0},
    };
    union bpf_attr load;
    memset(&load, 0, sizeof load); // The kernel requires all unused bytes to be zero.
    load.prog_type = BPF_PROG_TYPE_SOCKET_FILTER;
    load.insn_cnt = sizeof program / sizeof *program;
    load.insns = (uintptr_t)program;
    load.license = (uintptr_t)"GPL";
    return (int)syscall(SYS_bpf, BPF_PROG_LOAD, &load, sizeof load);
}

static void close_queues(struct tun *tun, int first) {
    for (int i = first; i < TUN_QUEUES; i++) {
        tun->queues[i] = discard(tun->queues[i]);
    }
}

bool tun_add_queues(struct tun *tun, const char *name) {
    int program = load_queue_selector();
    bool done = program >= 0 && ioctl(tun->queues[0], TUNSETSTEERINGEBPF, &program) == 0;
    for (int i = 1; done && i < TUN_QUEUES; i++) {
        done = (tun->queues[i] = open_queue(name, 0)) >= 0;
    }
    close_queues(tun, done ? TUN_QUEUES : 1);
    discard(program);
    return done;
}

void tun_close(struct tun *tun) {
    close_queues(tun, 0);
}
