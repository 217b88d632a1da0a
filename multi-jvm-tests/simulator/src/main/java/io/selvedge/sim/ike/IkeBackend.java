// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.model.IkeKey;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.Diff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.sim.host.InjectedFaults;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Implements the node agent's IPsec backend on top of a simulated {@link IkeDaemon}.
 */
public final class IkeBackend implements IpsecBackend {
    private final IkeDaemon daemon;
    private final IkeKey own;
    private final InjectedFaults faults;

    /**
     * Creates an IPsec backend for a simulated daemon.
     * @param own the only public key for which the node has the private key
     */
    public IkeBackend(IkeDaemon daemon, IkeKey own, InjectedFaults faults) {
        this.daemon = daemon;
        this.own = own;
        this.faults = faults;
    }

    @Override
    public String name() {
        return "ipsec";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        faults.observing();
        return new TreeSet<>(held());
    }

    @Override
    public void apply(Diff<IpsecResource> diff) throws IOException {
        int doable = faults.doable(diff.size());
        for (var planned : diff.add()) {
            if (doable-- <= 0) {
                break;
            }
            faults.step();
            switch (planned.resource()) {
                case IpsecResource.OwnKey(var key) -> {
                    if (!key.equals(own)) {
                        throw new IOException("the IKE daemon does not have the private key for this public key");
                    }
                    daemon.keys().add(key);
                }
                case IpsecResource.Connection connection ->
                        daemon.connections().put(connection.name(), connection);
            }
        }
        for (String key : diff.remove()) {
            if (doable-- <= 0) {
                break;
            }
            faults.step();
            daemon.keys().removeIf(held -> new IpsecResource.OwnKey(held).key().equals(key));
            daemon.connections().values().removeIf(connection -> connection.key().equals(key));
        }
        faults.done(diff.size(), () -> holds(diff));
    }

    @Override
    public List<IkeSa> associations() throws IOException {
        faults.answering();
        var listed = daemon.sas().stream().map(IkeBackend::view).toList();
        daemon.sas().forEach(sa -> sa.betweenChildren = false);
        return listed;
    }

    @Override
    public void initiate(IpsecResource.Connection connection) throws IOException {
        faults.step();
        faults.answering();
        if (!daemon.connections().containsKey(connection.name())) {
            throw new IOException("cannot initiate connection " + connection.name() + ": it is not loaded");
        }
        daemon.initiate(connection);
    }

    @Override
    public void widen(IpsecResource.Connection connection) throws IOException {
        faults.step();
        faults.answering();
        daemon.widen(connection);
    }

    @Override
    public void rekey(long child) throws IOException {
        faults.step();
        faults.answering();
        daemon.rekey(child);
    }

    @Override
    public void terminate(long id) throws IOException {
        faults.step();
        faults.answering();
        daemon.terminate(id);
    }

    @Override
    public void onChange(Runnable listener) {
        daemon.onChange(listener);
    }

    @Override
    public void onReturn(Runnable listener) {
        daemon.onReturn(listener);
    }

    private boolean holds(Diff<IpsecResource> diff) {
        var held = held();
        return diff.add().stream().allMatch(planned -> held.contains(planned.resource().key()))
                && diff.remove().stream().noneMatch(held::contains);
    }

    private Set<String> held() {
        var held = new TreeSet<String>();
        daemon.keys().forEach(key -> held.add(new IpsecResource.OwnKey(key).key()));
        daemon.connections().values().forEach(connection -> held.add(connection.key()));
        return held;
    }

    private static IkeSa view(Sa sa) {
        var child =
                new IkeSa.Child(
                        sa.child,
                        sa.localSelectors,
                        sa.remoteSelectors,
                        Long.toHexString(sa.spi),
                        Long.toHexString(sa.peerSpi),
                        sa.packetsIn,
                        sa.packetsOut);
        var children = new ArrayList<>(List.of(child));
        if (sa.transit != null) {
            children.add(
                    new IkeSa.Child(
                            sa.transitChild,
                            sa.transit.local(),
                            sa.transit.remote(),
                            "",
                            "",
                            0,
                            0));
        }
        return new IkeSa(
                sa.id,
                sa.connection.name(),
                sa.established ? sa.connection.remoteId() : "%any",
                sa.established ? IkeSa.State.ESTABLISHED : IkeSa.State.CONNECTING,
                sa.initiator,
                sa.local,
                sa.remote.address(),
                sa.remote.port(),
                Duration.ZERO,
                sa.carries() && !sa.betweenChildren ? children : List.of());
    }
}
