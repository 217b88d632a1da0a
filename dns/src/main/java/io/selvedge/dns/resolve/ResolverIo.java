// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import java.net.InetSocketAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The world of a {@link Responder}. All is called, and calls back, on the responder's thread, and
 * never from within the call.
 */
public interface ResolverIo {
    /** Ends what was begun; nothing is called back after it. May be run more than once. */
    interface Begun {
        void end();
    }

    /** Of a clock that never jumps. */
    long millis();

    /** That nobody can guess. */
    long random();

    Begun after(long millis, Runnable task);

    /**
     * Sends a query from a port of its own; {@code heard} gets whatever comes back, and null when
     * nothing can.
     */
    Begun ask(
            InetSocketAddress upstream,
            boolean tcp,
            byte[] query,
            Consumer<byte @Nullable []> heard);
}
