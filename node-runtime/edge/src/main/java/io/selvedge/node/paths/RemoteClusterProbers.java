// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.RemoteClusterProbeKind;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a connector's probers for remote connectors. A prober exists only while it has addresses to
 * probe. Used only by the thread of the owning {@link TunnelPathController}.
 */
final class RemoteClusterProbers implements AutoCloseable {
  private final Function<RemoteClusterProbeKind, TunnelPathController.ProberFactory> factories;
  private final Listener listener;
  private final Map<RemoteClusterProbeKind, Prober> probers =
      new EnumMap<>(RemoteClusterProbeKind.class);
  private @Nullable IpAddress source;

  /** Receives the result of each probe. May be called from any thread. */
  @FunctionalInterface
  interface Listener {
    void probed(RemoteClusterProbeKind kind, IpAddress address, boolean answered);
  }

  RemoteClusterProbers(
      Function<RemoteClusterProbeKind, TunnelPathController.ProberFactory> factories,
      Listener listener) {
    this.factories = factories;
    this.listener = listener;
  }

  /** Sets the addresses that are probed from this connector's control address. */
  void watch(
      @Nullable IpAddress controlAddress,
      Map<RemoteClusterProbeKind, SortedSet<IpAddress>> targets) {
    if (!Objects.equals(controlAddress, source)) {
      close();
      source = controlAddress;
    }
    for (var kind : RemoteClusterProbeKind.values()) {
      var addresses = targets.getOrDefault(kind, Collections.emptySortedSet());
      if (controlAddress != null && !addresses.isEmpty()) {
        probers.computeIfAbsent(kind, _ -> open(kind, controlAddress)).watch(addresses, addresses);
      } else if (probers.containsKey(kind)) {
        probers.remove(kind).close();
      }
    }
  }

  private Prober open(RemoteClusterProbeKind kind, IpAddress from) {
    var results =
        new IcmpProber.Listener() {
          @Override
          public void answered(IpAddress address, double millis) {
            listener.probed(kind, address, true);
          }

          @Override
          public void missed(IpAddress address) {
            listener.probed(kind, address, false);
          }
        };
    return factories.apply(kind).open(from, kind.tos(), results);
  }

  @Override
  public void close() {
    probers.values().forEach(Prober::close);
    probers.clear();
  }
}
