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

/** A connection over a Unix socket that waits for its other end so long, and no longer. */
record Connection(SocketChannel channel, Duration patience) implements AutoCloseable {
    /** Something that waits for the other end. */
    @FunctionalInterface
    interface Exchange<T> {
        T run() throws IOException;
    }

    /** A channel has no timeouts of its own, but whoever waits on it is woken by its end. */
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
            // it is closed all the same
        }
        return false;
    }

    private IOException tooSlow(IOException ended) {
        var slow = new SocketTimeoutException("no answer in " + patience.toSeconds() + " s");
        slow.initCause(ended);
        return slow;
    }
}
