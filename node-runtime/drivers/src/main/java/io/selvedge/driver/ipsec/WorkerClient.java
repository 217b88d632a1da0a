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
 * The client of an {@link io.selvedge.plan.IkeWorker}'s daemon, which is on the machine only while
 * something is planned for it. Owned by one thread.
 */
public final class WorkerClient implements Driver<IpsecResource> {
    /** Observed of a daemon that holds nothing, which no plan wants. */
    private static final String IDLE = "idle worker";

    private final Charon charon;
    private final Charon last;
    private final OwnIkeKey key;
    private final Consumer<CharonIpsec> opened;
    private @Nullable CharonIpsec open;
    private boolean silent;
    private @Nullable List<IkeSa> listed;

    /**
     * @param last the worker that starts after all others
     * @param opened given each conversation as it begins, to listen to it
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

    /** With its key goes the daemon, and so its tunnels. */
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

    /** Before any is loaded: edges leave a worker that is silent for long. */
    private void startAll() throws IOException {
        last.allow();
        try {
            last.ensureRunning();
        } catch (IOException maybeAnothers) {
            charon.ensureRunning();
        }
    }

    /** Of one that does not answer, what it said last: it holds no other up. */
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

    /** Null while it does not answer: what is to be done is wanted again. */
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
