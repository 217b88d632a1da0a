// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A netlink(7) socket that hears of changes of nftables, in the network namespace of the thread
 * that owns it. Not {@code nft monitor}: that keeps the tables of all owners in memory, and Debian
 * 12's crashes.
 */
final class NftSocket implements AutoCloseable {
    private static final short AF_NETLINK = 16;
    private static final int SOCK_RAW = 3;
    private static final int SOCK_CLOEXEC = 0x80000;
    private static final int NETLINK_NETFILTER = 12;
    private static final int NFNLGRP_NFTABLES = 7;

    /** Of sockaddr_nl. */
    private static final int ADDRESS_SIZE = 12;

    private static final int GROUPS_AT = 8;

    /** The kernel's are of two pages. */
    private static final int DATAGRAM_MAX = 32 << 10;

    /**
     * One for all functions, as each shape costs an edge classes: 64-bit Linux passes these in
     * registers.
     */
    @SuppressWarnings("restricted") // nodes are started with native access
    private static final MethodHandle CALL =
            Linker.nativeLinker()
                    .downcallHandle(
                            FunctionDescriptor.of(
                                    JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));

    private final Arena arena = Arena.ofConfined();
    private final MemorySegment memory = arena.allocate(DATAGRAM_MAX);
    private final ByteBuffer buffer = memory.asByteBuffer().order(ByteOrder.nativeOrder());
    private final int socket;

    NftSocket() throws IOException {
        socket = call("socket", AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER, 0);
        buffer.putShort(0, AF_NETLINK).putInt(GROUPS_AT, 1 << (NFNLGRP_NFTABLES - 1));
        if (socket < 0 || call("bind", socket, memory.address(), ADDRESS_SIZE, 0) < 0) {
            close();
            throw new IOException(
                    "the kernel does not tell of nftables: is CAP_NET_ADMIN missing?");
        }
    }

    /**
     * Waits for the next, uninterruptibly; null when some were lost, as more came than were read.
     */
    @Nullable List<NftEvent> next() {
        int length = call("recv", socket, memory.address(), DATAGRAM_MAX, 0);
        return length < 0 ? null : NftEvent.read(buffer.slice(0, length));
    }

    @Override
    public void close() {
        if (socket >= 0) {
            var _ = call("close", socket, 0, 0, 0);
        }
        arena.close();
    }

    private static int call(String function, long a, long b, long c, long d) {
        var address = Linker.nativeLinker().defaultLookup().findOrThrow(function);
        try {
            return (int) (long) CALL.invokeExact(address, a, b, c, d);
        } catch (RuntimeException | Error unchecked) {
            throw unchecked;
        } catch (Throwable never) {
            throw new LinkageError(function, never);
        }
    }
}
