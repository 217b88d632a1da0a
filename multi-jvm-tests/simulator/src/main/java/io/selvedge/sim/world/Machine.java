// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.driver.memory.MemoryServiceTable;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.Conflist;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.IpResource;
import io.selvedge.sim.host.CrashPoint;
import io.selvedge.sim.host.InjectedFaults;
import io.selvedge.sim.host.KernelPart;
import io.selvedge.sim.ike.IkeDaemon;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated host with its kernel state and IKE daemons. Both survive a crash of the node agent, but not a reboot.
 */
public final class Machine {
    private final KernelPart<IpResource> ip;
    private final KernelPart<FilterResource> filter;
    private final KernelPart<Conflist> cni;
    private final KernelPart<IpResource> paths;
    private final MemoryServiceTable services = new MemoryServiceTable();
    private final InjectedFaults relayFaults;
    private final InjectedFaults directFaults;
    private final IkeDaemon relay;
    private final @Nullable IkeDaemon direct;
    private @Nullable KernelTables tables;
    private long tablesOf = -1;
    private boolean on;

    /**
     * Creates a simulated host that is powered off.
     * @param direct the IKE daemon for direct tunnels, or null on a connector
     */
    Machine(CrashPoint fuse, IkeDaemon relay, @Nullable IkeDaemon direct) {
        this.ip = new KernelPart<>("ip", new InjectedFaults(fuse));
        this.filter = new KernelPart<>("nft", new InjectedFaults(fuse));
        this.cni = new KernelPart<>("cni", new InjectedFaults(fuse));
        this.paths = new KernelPart<>("ip", new InjectedFaults(fuse));
        this.relayFaults = new InjectedFaults(fuse);
        this.directFaults = new InjectedFaults(fuse);
        this.relay = relay;
        this.direct = direct;
    }

    public KernelPart<IpResource> ip() {
        return ip;
    }

    public KernelPart<FilterResource> filter() {
        return filter;
    }

    public KernelPart<Conflist> cni() {
        return cni;
    }

    public KernelPart<IpResource> paths() {
        return paths;
    }

    public MemoryServiceTable services() {
        return services;
    }

    public IkeDaemon relay() {
        return relay;
    }

    public @Nullable IkeDaemon direct() {
        return direct;
    }

    InjectedFaults relayFaults() {
        return relayFaults;
    }

    InjectedFaults directFaults() {
        return directFaults;
    }

    /**
     * Returns the IKE daemon that listens on a UDP port, or null if there is none.
     */
    @Nullable IkeDaemon daemon(int port) {
        if (relay.port() == port) {
            return relay;
        }
        return direct != null && direct.port() == port ? direct : null;
    }

    /** Returns the relay daemon, followed by the direct daemon if the host has one. */
    public List<IkeDaemon> daemons() {
        return direct == null ? List.of(relay) : List.of(relay, direct);
    }

    public boolean isOn() {
        return on;
    }

    void switchOn() {
        on = true;
        daemons().forEach(IkeDaemon::start);
    }

    void switchOff() {
        on = false;
        ip.clear();
        filter.clear();
        cni.clear();
        paths.clear();
        services.drift();
        daemons().forEach(IkeDaemon::stop);
    }

    /**
     * Cancels all pending injected faults in the host's drivers.
     */
    void mend() {
        faults().forEach(InjectedFaults::cease);
    }

    /**
     * Returns whether any driver reported success for a change that is still not fully applied.
     */
    public boolean isLying() {
        return faults().anyMatch(InjectedFaults::isLying);
    }

    /**
     * Returns whether any driver falsely reported success and the node agent has not read that driver's state since.
     */
    public boolean isUndetected() {
        return faults().anyMatch(InjectedFaults::isUndetected);
    }

    private Stream<InjectedFaults> faults() {
        return Stream.of(
                ip.faults(),
                filter.faults(),
                cni.faults(),
                paths.faults(),
                relayFaults,
                directFaults);
    }

    /**
     * Returns whether the route driver and the filter driver have both falsely reported success, in which case the host cannot fail closed.
     */
    public boolean isBlindlyOpen() {
        return ip.faults().isLying() && filter.faults().isLying();
    }

    /**
     * Returns a counter that increases with every change to the host's kernel state or IKE SAs.
     */
    public long changes() {
        return kernelChanges() + relay.changes() + (direct == null ? 0 : direct.changes());
    }

    private long kernelChanges() {
        return ip.changes() + filter.changes() + cni.changes() + paths.changes();
    }

    /**
     * Returns a snapshot of the host's current routes and filter rules.
     */
    public KernelTables tables() {
        var known = tables;
        long changes = kernelChanges();
        if (known == null || tablesOf != changes) {
            known = KernelTables.of(this);
            tables = known;
            tablesOf = changes;
        }
        return known;
    }

    static boolean holds(Iterable<Cidr> cidrs, IpAddress address) {
        for (var cidr : cidrs) {
            if (cidr.contains(address)) {
                return true;
            }
        }
        return false;
    }
}
