// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.membership.ClusterComponent;
import io.selvedge.membership.ClusterSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.report.ReportSink;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.Faults;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The authority's part on a cloud node, as the rest of that node sees it. What a node runs depends
 * on its class path: edges have no {@link Provider}, and nothing that one stands on.
 */
public interface NodeAuthority extends AutoCloseable {
    /** To live in the cluster plane of this node. */
    ClusterComponent tenant();

    /** Takes what nodes report, while the cluster plane lasts. */
    ReportSink reports();

    /** Answers a line that asks about what was decided; may wait for the database. */
    String answer(String line);

    /** Why somebody whom it knows by this name is no node now; empty for others. */
    Optional<String> absent(String name);

    /** What does not count of what is wanted, a sentence each; none where that is not read. */
    List<String> problems();

    /** To be called when the cluster plane has ended. */
    @Override
    void close();

    /** Takes a renewal to the node of a fabric address, which may be this one. */
    @FunctionalInterface
    interface Courier {
        /** Gives its answer, or fails within seconds. */
        CompletionStage<String> deliver(IpAddress node, String renewal);
    }

    /** Hears what is wanted; must not wait. */
    @FunctionalInterface
    interface Wishes {
        /**
         * Told before the entities are, and whenever that changes.
         *
         * @param coming names what they are being told; null before anything was
         * @param fulfilled names what they were told last, all of it; null before
         */
        void heard(@Nullable String coming, @Nullable String fulfilled);
    }

    /**
     * What an authority needs of its node.
     *
     * @param believed of the records that the node holds now; on many threads
     * @param seen when nodes last answered this one, by name; on many threads
     * @param inquiry answers a diagnostic request with JSON; may block while nodes are queried
     * @param wishes told of what is wanted, where manifests are read
     * @param held what the node's fabric plane holds of the authority's
     * @param publish told what the entities here publish; does not wait
     */
    record Host(
            Identity identity,
            Supplier<View> believed,
            Faults faults,
            Courier courier,
            Supplier<Map<String, Instant>> seen,
            Function<DiagnosticsRequest, String> inquiry,
            Wishes wishes,
            RecordLookup held,
            Consumer<List<SignedRecord>> publish) {}

    /** Opens authorities; found by {@link ServiceLoader}. */
    interface Provider {
        /**
         * Opens this node's part; waits for the database, at most about ten seconds.
         *
         * @throws IOException when this cannot be, saying what to do; it may be possible later
         * @throws IllegalArgumentException when a setting is wrong, naming it
         */
        NodeAuthority open(NodeSettings settings, Host host) throws IOException;

        /**
         * Opens one for a fabric of its own making, so that a build can record which classes that
         * takes.
         *
         * @param folder empty
         * @param granted run when it has granted a node
         */
        NodeAuthority rehearse(Path folder, ClusterSettings place, Runnable granted)
                throws IOException;

        static Optional<Provider> find() {
            return ServiceLoader.load(Provider.class).findFirst();
        }
    }
}
