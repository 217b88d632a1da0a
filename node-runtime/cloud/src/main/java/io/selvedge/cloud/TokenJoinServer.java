// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.enrollment.JoinListener;
import io.selvedge.enrollment.NodeEnrollment;
import io.selvedge.enrollment.TokenAdmission;
import io.selvedge.enrollment.TokenSettings;
import io.selvedge.kube.token.TokenReviews;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Intent;
import io.selvedge.node.NodeAuthority;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts join requests from hosts that authenticate with a Kubernetes token. Runs until
 * interrupted, and retries if the port is in use.
 */
record TokenJoinServer(
        TokenSettings settings,
        NodeSettings node,
        NodeAuthority.Host host,
        Supplier<@Nullable Intent> intent)
        implements Runnable {
    private static final String FAULT_KEY = "tokens";
    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

    @Override
    public void run() {
        try (var reviews = new TokenReviews(settings, host.identity().subject().cluster())) {
            while (true) {
                serve(new TokenAdmission(reviews, reviews, intent));
                Thread.sleep(RETRY_DELAY);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Serves join requests until interrupted. Returns only if the listener cannot be opened. */
    private void serve(TokenAdmission admission) throws InterruptedException {
        var enrollment = enrollment(settings, host);
        try (var listener =
                JoinListener.open(
                        new InetSocketAddress(settings.port()),
                        TlsContexts.of(TlsStores.in(node.enrollment())),
                        enrollment,
                        admission,
                        InstantSource.system())) {
            if (listener == null) {
                throw new IOException(
                        "the port is in use by 'selvedge invite'; stop that command"
                                + " (its invitations remain valid)");
            }
            host.faults().clear(FAULT_KEY);
            Thread.sleep(Long.MAX_VALUE);
        } catch (IOException failed) {
            host.faults()
                    .raise(FAULT_KEY, "edges cannot join with a token: " + failed.getMessage());
        }
    }

    static NodeEnrollment enrollment(TokenSettings settings, NodeAuthority.Host host) {
        var authority = settings.authority();
        return new NodeEnrollment(
                authority,
                authority.path(),
                new InProcessGrantAwaiter(host.records(), host.identity().root()));
    }
}
