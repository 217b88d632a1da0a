// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.netlink;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A netlink(7) socket of netfilter, in the network namespace of the thread that opened it. Used by
 * one thread at a time, which it blocks uninterruptibly.
 */
public final class Netlink implements AutoCloseable {
    /** The group that hears of changes of nftables, as a mask. */
    public static final int NFTABLES = 1 << 6;

    private static final int NFT_GETTABLE = 10 << 8 | 1;
    private static final int NFT_GETCHAIN = 10 << 8 | 4;
    private static final int NFT_GETGEN = 10 << 8 | 16;
    private static final int NFT_GETOBJ = 10 << 8 | 19;

    private static final int AF_NETLINK = 16;
    private static final int SOCK_RAW = 3;
    private static final int SOCK_CLOEXEC = 0x80000;
    private static final int NETLINK_NETFILTER = 12;
    private static final int SOL_SOCKET = 1;
    private static final int SO_SNDBUFFORCE = 32;
    private static final int SOL_NETLINK = 270;
    private static final int NETLINK_CAP_ACK = 10;
    private static final int MSG_DONTWAIT = 0x40;

    /** Of sockaddr_nl. */
    private static final int ADDRESS_SIZE = 12;

    /** The kernel's are no larger. */
    private static final int DATAGRAM_MAX = 32 << 10;

    /** A transaction is one datagram. */
    private static final int REQUEST_MAX = 256 << 20;

    /**
     * One for all functions, as each shape costs an edge classes: 64-bit Linux passes these in
     * registers.
     */
    @SuppressWarnings("restricted") // nodes are started with native access
    private static final MethodHandle CALL =
            Linker.nativeLinker()
                    .downcallHandle(
                            FunctionDescriptor.of(
                                    JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG,
                                    JAVA_LONG));

    private final MemorySegment memory = Arena.ofAuto().allocate(DATAGRAM_MAX, Long.BYTES);
    private final ByteBuffer buffer = memory.asByteBuffer().order(ByteOrder.nativeOrder());
    private final int socket;
    private final int port;

    /** The kernel says no. */
    public static final class Refused extends IOException {
        private static final int ENOENT = 2;

        private final int errno;

        private Refused(int errno) {
            super("the kernel refuses a request over netlink with errno " + errno);
            this.errno = errno;
        }

        /** Whether it has no such thing. */
        public boolean isAbsence() {
            return errno == ENOENT;
        }
    }

    /**
     * @param groups what it hears unasked; 0 for nothing
     */
    public Netlink(int groups) throws IOException {
        socket = call("socket", AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER, 0, 0);
        buffer.putShort(0, (short) AF_NETLINK).putInt(8, groups).putInt(ADDRESS_SIZE, ADDRESS_SIZE);
        if (socket < 0
                || call("bind", socket, memory.address(), ADDRESS_SIZE, 0, 0) < 0
                || call(
                                "getsockname",
                                socket,
                                memory.address(),
                                memory.address() + ADDRESS_SIZE,
                                0,
                                0)
                        < 0) {
            close();
            throw new IOException(
                    "the kernel does not tell of nftables: is CAP_NET_ADMIN missing?");
        }
        port = buffer.getInt(4);
        option(SOL_SOCKET, SO_SNDBUFFORCE, REQUEST_MAX);
        option(SOL_NETLINK, NETLINK_CAP_ACK, 1);
    }

    /** The sender that the kernel names in its news of what was done through this socket. */
    public int port() {
        return port;
    }

    /**
     * Waits for news, good until the next call; null when some were lost, as more came than were
     * read.
     */
    public @Nullable ByteBuffer next() {
        return receive(0);
    }

    /**
     * Has a request done, and gives each message of the answer. The kernel does it all within the
     * calls, so nothing is waited for.
     *
     * @param request of which exactly one message asks for a dump or an acknowledgement
     */
    public void ask(NetlinkRequest request, Consumer<NetlinkMessage> answers) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var bytes = arena.allocate(request.size());
            MemorySegment.copy(request.array(), 0, bytes, JAVA_BYTE, 0, request.size());
            if (call("send", socket, bytes.address(), request.size(), 0, 0) < 0) {
                throw new IOException(
                        "the kernel takes no request of %d bytes over netlink"
                                .formatted(request.size()));
            }
        }
        int errno = 0;
        boolean ended = false;
        boolean torn = false;
        // Twice: an overrun is told before what was kept.
        for (int silences = 0; silences < 2; ) {
            var datagram = receive(MSG_DONTWAIT);
            silences += datagram == null ? 1 : 0;
            for (var message :
                    datagram == null ? List.<NetlinkMessage>of() : NetlinkMessage.all(datagram)) {
                torn |= message.isTorn();
                if (message.isEnd()) {
                    ended = true;
                    errno = errno == 0 ? message.errno() : errno;
                } else {
                    answers.accept(message);
                }
            }
        }
        if (errno != 0) {
            throw new Refused(errno);
        }
        if (!ended || torn) {
            throw new IOException(
                    "the kernel's answer is not whole, as somebody else changes its tables");
        }
    }

    /** Of nftables: grows by one with each transaction in this network namespace, whose ever. */
    public int generation() throws IOException {
        var found = new int[1];
        ask(
                new NetlinkRequest().message(NFT_GETGEN, NetlinkRequest.ACK, 0, 0),
                answer -> found[0] = answer.get(1).number());
        return found[0];
    }

    /** Of nftables; a family is one of the NFPROTO_ numbers. */
    public boolean hasTable(int family, String table) throws IOException {
        return has(
                new NetlinkRequest()
                        .message(NFT_GETTABLE, NetlinkRequest.ACK, family, 0)
                        .text(1, table));
    }

    /** Likewise. */
    public boolean hasChain(int family, String table, String chain) throws IOException {
        return has(
                new NetlinkRequest()
                        .message(NFT_GETCHAIN, NetlinkRequest.ACK, family, 0)
                        .text(1, table)
                        .text(3, chain));
    }

    /** What the named counters of a table have counted together; it must have no other objects. */
    public long packets(int family, String table) throws IOException {
        var packets = new long[1];
        ask(
                new NetlinkRequest()
                        .message(NFT_GETOBJ, NetlinkRequest.DUMP, family, 0)
                        .text(1, table),
                counter ->
                        packets[0] += new BigInteger(1, counter.get(4).get(2).bytes()).longValue());
        return packets[0];
    }

    private boolean has(NetlinkRequest question) throws IOException {
        try {
            ask(question, _ -> {});
            return true;
        } catch (Refused refused) {
            if (refused.isAbsence()) {
                return false;
            }
            throw refused;
        }
    }

    @Override
    public void close() {
        if (socket >= 0) {
            var _ = call("close", socket, 0, 0, 0, 0);
        }
    }

    private @Nullable ByteBuffer receive(int flags) {
        int length = call("recv", socket, memory.address(), DATAGRAM_MAX, flags, 0);
        return length < 0 ? null : buffer.slice(0, length);
    }

    /** Without it, what needs it fails in its turn. */
    private void option(int level, int name, int value) {
        memory.set(JAVA_INT, 0, value);
        var _ = call("setsockopt", socket, level, name, memory.address(), Integer.BYTES);
    }

    private static int call(String function, long a, long b, long c, long d, long e) {
        var address = Linker.nativeLinker().defaultLookup().findOrThrow(function);
        try {
            return (int) (long) CALL.invokeExact(address, a, b, c, d, e);
        } catch (RuntimeException | Error unchecked) {
            throw unchecked;
        } catch (Throwable never) {
            throw new LinkageError(function, never);
        }
    }
}
