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
 * A connection to the VICI socket that reads and writes length-prefixed packets. The methods block.
 * Not thread-safe.
 */
final class ViciConnection implements AutoCloseable {
    private static final int MAX_FRAME_BYTES = 512 * 1024;

    private final SocketChannel channel;

    private ViciConnection(SocketChannel channel) {
        this.channel = channel;
    }

    /**
     * Connects to the VICI socket. The timeout is needed because connecting blocks while the accept
     * queue of a hung daemon is full.
     */
    static ViciConnection connect(Path socket, Duration timeout) throws IOException {
        var channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        var connection = new ViciConnection(channel);
        try {
            connection.withTimeout(
                    timeout, () -> channel.connect(UnixDomainSocketAddress.of(socket)));
            return connection;
        } catch (IOException failure) {
            connection.close();
            throw new IOException(
                    "failed to connect to the IKE daemon at %s: %s"
                            .formatted(socket, failure.getMessage()),
                    failure);
        }
    }

    static ViciConnection of(SocketChannel channel) {
        return new ViciConnection(channel);
    }

    void write(ViciPacket packet) throws IOException {
        byte[] bytes = packet.encode();
        if (bytes.length > MAX_FRAME_BYTES) {
            throw new IllegalArgumentException(
                    "VICI packet '%s' has %d bytes, but the limit is %d"
                            .formatted(packet.name(), bytes.length, MAX_FRAME_BYTES));
        }
        var frame = ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes).flip();
        while (frame.hasRemaining()) {
            channel.write(frame);
        }
    }

    /** Blocks until the next packet arrives, without a timeout. */
    ViciPacket read() throws IOException {
        int length = readFully(ByteBuffer.allocate(4)).getInt();
        if (length < 1 || length > MAX_FRAME_BYTES) {
            throw new ProtocolException(
                    "invalid VICI frame length " + Integer.toUnsignedString(length));
        }
        return ViciPacket.decode(readFully(ByteBuffer.allocate(length)).array());
    }

    /**
     * Blocks until the next packet arrives or the timeout expires. A timeout closes the connection.
     */
    ViciPacket read(Duration timeout) throws IOException {
        return withTimeout(timeout, this::read);
    }

    private interface IoAction<T> {
        T run() throws IOException;
    }

    private <T> T withTimeout(Duration timeout, IoAction<T> action) throws IOException {
        var watchdog =
                ForkJoinPool.commonPool()
                        .schedule(this::close, timeout.toMillis(), TimeUnit.MILLISECONDS);
        try {
            return action.run();
        } catch (ClosedChannelException closedByWatchdog) {
            var timedOut =
                    new SocketTimeoutException("no response within " + timeout.toMillis() + " ms");
            timedOut.initCause(closedByWatchdog);
            throw timedOut;
        } finally {
            watchdog.cancel(false);
        }
    }

    private ByteBuffer readFully(ByteBuffer buffer) throws IOException {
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
