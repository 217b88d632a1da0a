// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.Driver;
import io.selvedge.driver.IpsecBackend;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.Diff;
import io.selvedge.plan.IpsecResource;
import java.io.IOException;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The driver for the daemon of one {@link io.selvedge.plan.IkeWorker}, an additional IKE daemon on a connector. The daemon runs only while the plan has resources for it. Not thread-safe.
 */
public final class WorkerClient implements Driver<IpsecResource> {
    /**
     * The resource key reported for a daemon that has nothing loaded. No plan contains this key, so reconciliation removes the daemon.
     */
    private static final String IDLE = "idle worker";

    private final Charon charon;
    private final Charon last;
    private final OwnIkeKey key;
    private final Consumer<CharonIpsec> opened;
    private @Nullable CharonIpsec open;
    private boolean silent;
    private @Nullable List<IkeSa> listed;

    /**
     * Creates a driver without starting the worker's daemon.
     * @param last the worker daemon that starts after all other workers
     * @param opened called with each new daemon client, so that the caller can register listeners
     */
    public WorkerClient(Charon charon, Charon last, OwnIkeKey key, Consumer<CharonIpsec> opened) {
        this.charon = charon;
        this.last = last;
        this.key = key;
        this.opened = opened;
    }

    @Override
    public String name() {
        return "ipsec";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        if (!charon.isInstalled()) {
            return new TreeSet<>();
        }
        var held = charon.process() == null ? new TreeSet<String>() : daemon().observe();
        return held.isEmpty() ? new TreeSet<>(List.of(IDLE)) : held;
    }

    /**
     * Applies a diff to the worker's daemon. Removing the IKE key stops the daemon, which tears down its tunnels.
     */
    @Override
    public void apply(Diff<IpsecResource> diff) throws IOException {
        var remove = new TreeSet<>(diff.remove());
        boolean idle = remove.remove(IDLE);
        if (diff.add().isEmpty() && (idle || remove.contains(key.resource().key()))) {
            hangUp();
            charon.remove();
        } else {
            if (charon.process() == null) {
                startAll();
            }
            daemon().apply(new Diff<>(remove, diff.add()));
        }
    }

    /**
     * Starts all worker daemons before any is configured, because edges abandon a worker that stays unresponsive for long.
     */
    private void startAll() throws IOException {
        last.allow();
        try {
            last.ensureRunning();
        } catch (IOException maybeAnothers) {
            charon.ensureRunning();
        }
    }

    /**
     * Returns the worker's IKE SAs. If the daemon is unresponsive, returns the last known list, so that one worker does not block the other daemons.
     */
    List<IkeSa> associations() throws IOException {
        if (!charon.isInstalled()) {
            hangUp();
            return List.of();
        }
        try {
            listed = daemon().associations();
            silent = false;
        } catch (IOException failed) {
            silent = true;
            if (listed == null) {
                throw failed;
            }
        }
        return listed;
    }

    /**
     * Returns the daemon's client, or null while the daemon is unresponsive. Skipped operations are requested again later.
     */
    @Nullable IpsecBackend answering() {
        return silent ? null : open;
    }

    private CharonIpsec daemon() {
        if (open == null) {
            open = new CharonIpsec(charon, List.of(key));
            opened.accept(open);
        }
        return open;
    }

    private void hangUp() {
        if (open != null) {
            open.close();
        }
        open = null;
        listed = List.of();
    }
}
