// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A socket connection with a timeout on each blocking operation.
 */
record Connection(SocketChannel channel, Duration patience) implements AutoCloseable {
    /**
     * A blocking I/O operation on the connection.
     */
    @FunctionalInterface
    interface Exchange<T> {
        T run() throws IOException;
    }

    /**
     * Runs an operation with the timeout. A channel has no timeouts of its own, so on expiry the channel is closed, which wakes the blocked thread.
     */
    <T> T within(Exchange<T> exchange) throws IOException {
        var watch = new CompletableFuture<Boolean>();
        var _ =
                watch.orTimeout(patience.toNanos(), TimeUnit.NANOSECONDS)
                        .exceptionally(_ -> giveUp());
        try {
            return exchange.run();
        } catch (IOException ended) {
            throw watch.isCompletedExceptionally() ? tooSlow(ended) : ended;
        } finally {
            watch.complete(true);
        }
    }

    int read(ByteBuffer into) throws IOException {
        return within(() -> channel.read(into));
    }

    void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            within(() -> channel.write(bytes));
        }
    }

    OutputStream output() {
        return new OutputStream() {
            @Override
            public void write(int one) throws IOException {
                write(new byte[] {(byte) one}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
                Connection.this.write(ByteBuffer.wrap(bytes, from, length));
            }
        };
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    private boolean giveUp() {
        try {
            channel.close();
        } catch (IOException _) {
            // the channel is closed even if close() fails
        }
        return false;
    }

    private IOException tooSlow(IOException ended) {
        var slow = new SocketTimeoutException("no response within " + patience.toSeconds() + " s");
        slow.initCause(ended);
        return slow;
    }
}
