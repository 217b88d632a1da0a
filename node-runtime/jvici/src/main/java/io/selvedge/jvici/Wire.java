// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;

/**
 * A connection to the VICI socket that reads and writes length-prefixed packets. The methods block. Not thread-safe.
 */
final class Wire implements AutoCloseable {
    private static final int FRAME_MAX = 512 * 1024;

    private final SocketChannel channel;

    private Wire(SocketChannel channel) {
        this.channel = channel;
    }

    /**
     * Connects to the VICI socket. The timeout is needed because connecting blocks while the accept queue of a hung daemon is full.
     */
    static Wire connect(Path socket, Duration timeout) throws IOException {
        var channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        var wire = new Wire(channel);
        try {
            wire.within(timeout, () -> channel.connect(UnixDomainSocketAddress.of(socket)));
            return wire;
        } catch (IOException refused) {
            wire.close();
            throw new IOException(
                    "failed to connect to the IKE daemon at %s: %s".formatted(socket, refused.getMessage()),
                    refused);
        }
    }

    static Wire of(SocketChannel channel) {
        return new Wire(channel);
    }

    void write(Packet packet) throws IOException {
        byte[] bytes = packet.encode();
        if (bytes.length > FRAME_MAX) {
            throw new IllegalArgumentException(
                    "VICI packet '%s' has %d bytes, but the limit is %d"
                            .formatted(packet.name(), bytes.length, FRAME_MAX));
        }
        var frame = ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes).flip();
        while (frame.hasRemaining()) {
            channel.write(frame);
        }
    }

    /**
     * Blocks until the next packet arrives, without a timeout.
     */
    Packet read() throws IOException {
        int length = fill(ByteBuffer.allocate(4)).getInt();
        if (length < 1 || length > FRAME_MAX) {
            throw new ProtocolException("invalid VICI frame length " + Integer.toUnsignedString(length));
        }
        return Packet.decode(fill(ByteBuffer.allocate(length)).array());
    }

    /**
     * Blocks until the next packet arrives or the timeout expires. A timeout closes the connection.
     */
    Packet read(Duration timeout) throws IOException {
        return within(timeout, this::read);
    }

    private interface Step<T> {
        T take() throws IOException;
    }

    private <T> T within(Duration timeout, Step<T> step) throws IOException {
        var watchdog =
                ForkJoinPool.commonPool()
                        .schedule(this::close, timeout.toMillis(), TimeUnit.MILLISECONDS);
        try {
            return step.take();
        } catch (ClosedChannelException closedByWatchdog) {
            var late = new SocketTimeoutException("no response within " + timeout.toMillis() + " ms");
            late.initCause(closedByWatchdog);
            throw late;
        } finally {
            watchdog.cancel(false);
        }
    }

    private ByteBuffer fill(ByteBuffer buffer) throws IOException {
        while (buffer.hasRemaining()) {
            if (channel.read(buffer) < 0) {
                throw new EOFException("the IKE daemon closed the connection");
            }
        }
        return buffer.flip();
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException nothingLeftToClose) {
            // The file descriptor is released even if close(2) fails.
        }
    }
}
