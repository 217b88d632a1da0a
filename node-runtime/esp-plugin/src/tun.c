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
    struct ifreq size = request_for(name, 0), state = request_for(name, 0);
    size.ifr_mtu = mtu;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool done =
        fd >= 0 && ioctl(fd, SIOCSIFMTU, &size) == 0 && ioctl(fd, SIOCGIFFLAGS, &state) == 0;
    state.ifr_flags |= IFF_UP;
    done = done && ioctl(fd, SIOCSIFFLAGS, &state) == 0;
    discard(fd);
    return done;
}

bool tun_open(struct tun *tun, const char *name, int mtu, bool offload) {
    *tun = (struct tun){.data = open_queue(name, IFF_TUN_EXCL), .control = -1};
    if (tun->data < 0) {
        return false;
    }
    unsigned long tcp = TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6, udp = TUN_F_USO4 | TUN_F_USO6;
    tun->tcp_offload = offload && ioctl(tun->data, TUNSETOFFLOAD, tcp) == 0;
    tun->udp_offload = offload && ioctl(tun->data, TUNSETOFFLOAD, tcp | udp) == 0;
    return bring_up(name, mtu);
}

// Loads an eBPF program that returns the index of a packet's queue, in the order of opening.
static int load_queue_selector(void) {
    const struct bpf_insn program[] = {
        // r2 = skb->priority; r0 = 0; if (r2 == TUN_CONTROL_PRIORITY) r0 = 1; return r0;
        {BPF_LDX | BPF_MEM | BPF_W, BPF_REG_2, BPF_REG_1, offsetof(struct __sk_buff, priority), 0},
        {BPF_ALU64 | BPF_MOV | BPF_K, BPF_REG_0, 0, 0, 0},
        {BPF_JMP | BPF_JNE | BPF_K, BPF_REG_2, 0, 1, TUN_CONTROL_PRIORITY},
        {BPF_ALU64 | BPF_MOV | BPF_K, BPF_REG_0, 0, 0, 1},
        {BPF_JMP | BPF_EXIT, 0, 0, 0, 0},
    };
    union bpf_attr load;
    memset(&load, 0, sizeof load); // The kernel requires all unused bytes to be zero.
    load.prog_type = BPF_PROG_TYPE_SOCKET_FILTER;
    load.insn_cnt = sizeof program / sizeof *program;
    load.insns = (uintptr_t)program;
    load.license = (uintptr_t) "GPL";
    return (int)syscall(SYS_bpf, BPF_PROG_LOAD, &load, sizeof load);
}

bool tun_add_control_queue(struct tun *tun, const char *name) {
    int program = load_queue_selector();
    if (program >= 0 && ioctl(tun->data, TUNSETSTEERINGEBPF, &program) == 0) {
        tun->control = open_queue(name, 0);
    }
    discard(program);
    return tun->control >= 0;
}

void tun_close(struct tun *tun) {
    tun->control = discard(tun->control);
    tun->data = discard(tun->data);
}
