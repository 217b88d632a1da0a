// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.driver.memory.MemoryServiceTable;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.sim.host.CrashInjector;
import io.selvedge.sim.host.InjectedDriverFaults;
import io.selvedge.sim.host.SimKernelDriver;
import io.selvedge.sim.ike.SimIkeDaemon;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated host with its kernel state and IKE daemons. Both survive a crash of the node agent,
 * but not a reboot.
 */
public final class SimHost {
  private final SimKernelDriver<KernelIpResource> ip;
  private final SimKernelDriver<PacketFilterResource> filter;
  private final SimKernelDriver<CniConflist> cni;
  private final SimKernelDriver<KernelIpResource> paths;
  private final MemoryServiceTable services = new MemoryServiceTable();
  private final InjectedDriverFaults relayFaults;
  private final InjectedDriverFaults directFaults;
  private final SimIkeDaemon relay;
  private final @Nullable SimIkeDaemon direct;
  private final @Nullable SimIkeDaemon endToEnd;
  private @Nullable SimKernelTables tables;
  private long tablesVersion = -1;
  private boolean on;

  /**
   * Creates a simulated host that is powered off.
   *
   * @param direct the IKE daemon for direct tunnels, or null on a connector
   */
  SimHost(
      CrashInjector crashPoint,
      SimIkeDaemon relay,
      @Nullable SimIkeDaemon direct,
      @Nullable SimIkeDaemon endToEnd) {
    this.ip = new SimKernelDriver<>("ip", new InjectedDriverFaults(crashPoint));
    this.filter = new SimKernelDriver<>("nft", new InjectedDriverFaults(crashPoint));
    this.cni = new SimKernelDriver<>("cni", new InjectedDriverFaults(crashPoint));
    this.paths = new SimKernelDriver<>("ip", new InjectedDriverFaults(crashPoint));
    this.relayFaults = new InjectedDriverFaults(crashPoint);
    this.directFaults = new InjectedDriverFaults(crashPoint);
    this.relay = relay;
    this.direct = direct;
    this.endToEnd = endToEnd;
  }

  public SimKernelDriver<KernelIpResource> ip() {
    return ip;
  }

  public SimKernelDriver<PacketFilterResource> filter() {
    return filter;
  }

  public SimKernelDriver<CniConflist> cni() {
    return cni;
  }

  public SimKernelDriver<KernelIpResource> paths() {
    return paths;
  }

  public MemoryServiceTable services() {
    return services;
  }

  public SimIkeDaemon relay() {
    return relay;
  }

  public @Nullable SimIkeDaemon direct() {
    return direct;
  }

  public @Nullable SimIkeDaemon endToEnd() {
    return endToEnd;
  }

  InjectedDriverFaults relayFaults() {
    return relayFaults;
  }

  InjectedDriverFaults directFaults() {
    return directFaults;
  }

  /** Returns the IKE daemon that listens on a UDP port, or null if there is none. */
  @Nullable SimIkeDaemon daemon(int port) {
    if (relay.port() == port) {
      return relay;
    }
    return direct != null && direct.port() == port ? direct : null;
  }

  /**
   * Returns the host's IKE daemons: first the daemon for tunnels with connectors, then, on an edge,
   * the daemons for direct and end-to-end tunnels.
   */
  public List<SimIkeDaemon> daemons() {
    return direct == null || endToEnd == null ? List.of(relay) : List.of(relay, direct, endToEnd);
  }

  public boolean isOn() {
    return on;
  }

  void powerOn() {
    on = true;
    daemons().forEach(SimIkeDaemon::start);
  }

  void powerOff() {
    on = false;
    ip.clear();
    filter.clear();
    cni.clear();
    paths.clear();
    services.drift();
    daemons().forEach(SimIkeDaemon::stop);
  }

  /** Cancels all pending injected faults in the host's drivers. */
  void clearFaults() {
    faults().forEach(InjectedDriverFaults::clear);
  }

  /** Returns whether any driver reported success for a change that is still not fully applied. */
  public boolean hasFalseSuccess() {
    return faults().anyMatch(InjectedDriverFaults::hasFalseSuccess);
  }

  /**
   * Returns whether any driver falsely reported success and the node agent has not read that
   * driver's state since.
   */
  public boolean hasUndetectedFault() {
    return faults().anyMatch(InjectedDriverFaults::hasUndetectedFault);
  }

  private Stream<InjectedDriverFaults> faults() {
    return Stream.of(
        ip.faults(), filter.faults(), cni.faults(), paths.faults(), relayFaults, directFaults);
  }

  /**
   * Returns whether injected faults have made both the route driver and the filter driver report
   * success without applying a change. Both safeguards against unencrypted traffic may then be
   * missing, so the simulator tolerates a leak from this host.
   */
  public boolean cannotFailClosed() {
    return ip.faults().hasFalseSuccess() && filter.faults().hasFalseSuccess();
  }

  /** Returns a counter that increases with every change to the host's kernel state or IKE SAs. */
  public long changes() {
    return kernelChanges()
        + relay.changes()
        + (direct == null ? 0 : direct.changes())
        + (endToEnd == null ? 0 : endToEnd.changes());
  }

  private long kernelChanges() {
    return ip.changes() + filter.changes() + cni.changes() + paths.changes();
  }

  /** Returns a snapshot of the host's current routes and filter rules. */
  public SimKernelTables tables() {
    var cached = tables;
    long changes = kernelChanges();
    if (cached == null || tablesVersion != changes) {
      cached = SimKernelTables.of(this);
      tables = cached;
      tablesVersion = changes;
    }
    return cached;
  }

  static boolean anyContains(Iterable<Cidr> cidrs, IpAddress address) {
    for (var cidr : cidrs) {
      if (cidr.contains(address)) {
        return true;
      }
    }
    return false;
  }
}
