// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.uplinks;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.paths.IkeProber;
import io.selvedge.node.paths.PodTrafficIdleTracker;
import io.selvedge.node.paths.UdpIkeProber;
import io.selvedge.node.replication.HostAddressRescanSchedule;
import io.selvedge.node.replication.UnderlayAddressReader;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.settings.UplinkSettings;
import io.selvedge.node.settings.UplinkSettings.ConfiguredUplink;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.UplinkInterfaceState;
import io.selvedge.node.status.UplinkInterfaceState.Status;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.select.UplinkSelector;
import io.selvedge.paths.select.UplinkSelector.Candidate;
import io.selvedge.paths.select.UplinkSelector.ProbePolicy;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.Nat64Prefix;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.SelectedUplinks;
import io.selvedge.plan.UnderlayPrefixesAndRoutes;
import io.selvedge.plan.Uplink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Discovers, meters and probes the host's uplinks, and uses {@link UplinkSelector} to choose the
 * uplink for tunnels. If no uplinks are configured, it selects the best default route of each IP
 * family. Thread-safe.
 */
public final class UplinkController implements AutoCloseable {
  private static final String FAULT_KEY = "uplinks";

  /**
   * The maximum number of IKE endpoints probed per uplink. Connectors come first, and public peers
   * are added in case the connectors are down.
   */
  private static final int MAX_PROBE_TARGETS = 3;

  /**
   * The number of one-second selection rounds for which an uplink stays usable after its data
   * budget is exhausted. The delay lets tunnels move to another uplink without losing packets.
   */
  private static final int GRACE_ROUNDS = 3;

  private final UplinkSettings settings;
  private final UnderlayAddressReader host;
  private final HostAddressRescanSchedule scanSchedule;
  private final NodeStatusRegistry statusRegistry;
  private final PodTrafficIdleTracker activity;
  private final Path choiceFile;
  private final Map<String, UplinkDataUsageMeter> meters = new HashMap<>();
  private final Map<Uplink, IkeProber> ikeProbers = new HashMap<>();
  private final Map<Uplink, Integer> exhaustedRounds = new HashMap<>();
  private final Nat64Discovery nat64Discovery = new Nat64Discovery();
  private final UplinkShapingController shaping;
  private @Nullable UplinkSelector selector;
  private List<Uplink> present = List.of();
  private UnderlayPrefixesAndRoutes localNetwork = UnderlayPrefixesAndRoutes.UNKNOWN;
  private String savedChoice = "";
  private int secondsInRound;

  /**
   * Creates a controller for the uplinks in the node's settings.
   *
   * @param changes a counter that increases whenever the host's interfaces, addresses or routes may
   *     have changed
   */
  public UplinkController(
      NodeSettings node,
      LongSupplier changes,
      NodeStatusRegistry statusRegistry,
      PodTrafficIdleTracker activity) {
    this.settings = node.uplinks();
    this.host = UnderlayAddressReader.of(node);
    this.scanSchedule = new HostAddressRescanSchedule(changes);
    this.statusRegistry = statusRegistry;
    this.activity = activity;
    this.shaping = new UplinkShapingController(this, statusRegistry);
    this.choiceFile = node.dataDir().resolve("uplink");
    for (var each : settings.configured()) {
      if (each.budget() != null) {
        meters.put(
            each.device(), new UplinkDataUsageMeter(each.device(), each.budget(), node.dataDir()));
      }
    }
  }

  /**
   * Runs one round of uplink selection and returns the current choice. Must be called once before
   * the first plan is computed, and then once per second unless {@link #isIdle}.
   */
  public synchronized SelectedUplinks next() {
    refresh();
    var usable = present.stream().filter(each -> !isExhausted(each.device())).toList();
    var candidates = usable.size() < 2 || !isManaged() ? List.<Candidate>of() : candidates(usable);
    var current = selector();
    // A round lasts until its replies can have arrived, unless the active uplink is gone.
    if (++secondsInRound * 1_000 >= statusRegistry.link().timeoutMillis()
        || usable.stream().noneMatch(each -> each.equals(current.chosen()))) {
      secondsInRound = 0;
      current.observeIsolation(!candidates.isEmpty() && isIsolated());
      sendProbes(
          current.next(
              candidates.isEmpty()
                  ? usable.stream()
                      .limit(isManaged() ? usable.size() : 1)
                      .map(each -> new Candidate(each, ProbePolicy.ON_FAILURE, List.of()))
                      .toList()
                  : candidates,
              !candidates.isEmpty() && areConnectorsUnhealthy()));
    }
    var chosen = current.chosen();
    var selected =
        Stream.concat(Stream.ofNullable(chosen), Stream.ofNullable(chosen).flatMap(this::siblings))
            .toList();
    boolean exhausted =
        usable.isEmpty()
            && settings.configured().stream().anyMatch(each -> isExhausted(each.device()));
    var choice =
        new SelectedUplinks(
            selected,
            isManaged() ? present : List.of(),
            chosen == null ? null : nat64(chosen),
            exhausted,
            exhaustedAddresses());
    if (isManaged()) {
      publishStatus(chosen, exhausted);
    }
    return choice;
  }

  /**
   * Returns whether the choice can change only with the host's addresses or routes. That is the
   * case if there is nothing to meter, no other uplink to compare and no NAT64 prefix to discover.
   */
  synchronized boolean isIdle() {
    return !isManaged()
        && present.stream().limit(1).noneMatch(each -> each.address().isV6())
        && scanSchedule.isUpToDate();
  }

  public UplinkShapingController shaping() {
    return shaping;
  }

  /** Returns the settings of the selected uplink. Its device is empty if there is none. */
  synchronized ConfiguredUplink active() {
    var chosen = selector().chosen();
    var device = chosen == null ? "" : chosen.device();
    return settings.configured().stream()
        .filter(each -> each.device().equals(device))
        .findFirst()
        .orElse(new ConfiguredUplink(device, 0, null, settings.rate()));
  }

  /** Returns the host's routes, except for those through a router on the selected uplink. */
  synchronized UnderlayPrefixesAndRoutes otherRoutes() {
    var device = active().device();
    var routers = new TreeMap<>(localNetwork.routers());
    routers.values().removeIf(router -> router.device().equals(device));
    return new UnderlayPrefixesAndRoutes(localNetwork.prefixes(), routers);
  }

  /** Registers a listener that runs, on any thread, when {@link #isIdle} may have changed. */
  void onChange(Runnable listener) {
    statusRegistry.onChange("uplinks", listener);
  }

  private List<IpAddress> exhaustedAddresses() {
    var exhausted = present.stream().filter(each -> isExhausted(each.device())).toList();
    exhaustedRounds.keySet().retainAll(exhausted);
    exhausted.forEach(each -> exhaustedRounds.merge(each, 1, Integer::sum));
    return exhausted.stream()
        .filter(each -> exhaustedRounds.getOrDefault(each, 0) > GRACE_ROUNDS)
        .map(Uplink::address)
        .toList();
  }

  private boolean isManaged() {
    return !settings.configured().isEmpty();
  }

  private boolean isExhausted(String device) {
    var meter = meters.get(device);
    return meter != null && meter.isExhausted();
  }

  private void refresh() {
    try {
      if (scanSchedule.isDue(MonotonicClock.nowMillis())) {
        var all = host.uplinks();
        localNetwork = host.prefixes();
        present =
            isManaged()
                ? settings.configured().stream()
                    .flatMap(
                        named -> all.stream().filter(each -> each.device().equals(named.device())))
                    .toList()
                : Stream.of(false, true)
                    .flatMap(
                        v6 -> all.stream().filter(each -> each.address().isV6() == v6).limit(1))
                    .toList();
      }
      for (var meter : meters.values()) {
        meter.update(LocalDate.now(ZoneOffset.UTC));
      }
      statusRegistry.problems().clear("meters");
    } catch (IOException failed) {
      scanSchedule.failed();
      statusRegistry
          .problems()
          .set(
              "meters",
              Problem.warning("failed to read the uplinks or to save their data usage: " + failed));
    }
  }

  /**
   * Returns the selector, and creates it on first use from the saved choice, so that a restarted
   * node stays on the uplink that its tunnels use.
   */
  private UplinkSelector selector() {
    if (selector == null) {
      try {
        savedChoice = isManaged() ? BoundedFileReader.text(choiceFile, 256) : "";
      } catch (IOException none) {
        savedChoice = "";
      }
      selector =
          new UplinkSelector(
              present.stream()
                  .filter(each -> each.ipRouteArgs().equals(savedChoice))
                  .findFirst()
                  .orElse(null));
    }
    return selector;
  }

  private Stream<Uplink> siblings(Uplink uplink) {
    return present.stream()
        .filter(each ->
            each.address().isV6() != uplink.address().isV6()
                && (!isManaged() || each.device().equals(uplink.device())));
  }

  /**
   * Returns the NAT64 prefix for an IPv6-only uplink, or null if the uplink also has IPv4 or no
   * prefix is known.
   */
  private @Nullable Nat64Prefix nat64(Uplink uplink) {
    if (!uplink.address().isV6() || siblings(uplink).findAny().isPresent()) {
      return null;
    }
    return settings.nat64() == null ? nat64Discovery.current() : settings.nat64();
  }

  /** Returns the uplinks that have an address family in which a connector can be reached. */
  private List<Candidate> candidates(List<Uplink> usable) {
    var peers =
        peers()
            .filter(peer ->
                peer.via() == PeerTunnelPlan.PathType.DIRECT
                    && peer.alternates().punch() == null
                    && SelectedUplinks.usesDefaultRoute(peer, localNetwork))
            .sorted(Comparator.comparing(PeerTunnelPlan::daemon))
            .toList();
    var candidates = new ArrayList<Candidate>();
    for (var uplink : usable) {
      var nat64 = nat64(uplink);
      if (endpoints(
              peers.stream().filter(peer -> peer.daemon() == PeerTunnelPlan.IkeDaemon.RELAY),
              uplink,
              nat64)
          .findAny()
          .isPresent()) {
        var policy =
            meters.containsKey(uplink.device()) || activity.isIdle()
                ? ProbePolicy.METERED
                : ProbePolicy.ALWAYS;
        candidates.add(
            new Candidate(
                uplink,
                policy,
                endpoints(peers.stream(), uplink, nat64).limit(MAX_PROBE_TARGETS).toList()));
      }
    }
    return candidates;
  }

  private static Stream<IkeEndpoint> endpoints(
      Stream<PeerTunnelPlan> peers, Uplink uplink, @Nullable Nat64Prefix nat64) {
    return peers.flatMap(peer ->
        Stream.ofNullable(SelectedUplinks.reachableAddress(peer.remoteAddresses(), uplink, nat64))
            .map(address -> new IkeEndpoint(address, probedPort(peer))));
  }

  /** Returns the port of the peer's main IKE daemon, which is reachable whenever a worker is. */
  private static int probedPort(PeerTunnelPlan peer) {
    return Optional.ofNullable(peer.alternates().endpoints()).stream()
        .flatMap(all -> all.candidates().stream())
        .filter(each -> each.transport() == ConnectorEndpoint.Transport.FORWARDED_UDP)
        .map(ConnectorEndpoint::port)
        .findFirst()
        .orElse(peer.remotePorts().getLast());
  }

  private Stream<PeerTunnelPlan> peers() {
    return Optional.ofNullable(statusRegistry.viewAndPlan()).stream()
        .flatMap(decided -> decided.plan().peers().values().stream());
  }

  /** Returns whether none of the tunnels to connectors is healthy. */
  private boolean areConnectorsUnhealthy() {
    return peers()
        .filter(peer -> peer.daemon() == PeerTunnelPlan.IkeDaemon.RELAY)
        .flatMap(peer -> Stream.ofNullable(statusRegistry.tunnels().health().get(peer.name())))
        .noneMatch(known -> known.health() == PathHealth.HEALTHY && !known.quality().isSuspect());
  }

  private boolean isIsolated() {
    return peers()
        .filter(peer -> peer.via() != PeerTunnelPlan.PathType.LAN)
        .map(peer -> statusRegistry.tunnels().health().get(peer.name()))
        .allMatch(known -> known == null || known.health() == PathHealth.DOWN);
  }

  private void sendProbes(Map<Uplink, List<IkeEndpoint>> probes) {
    for (var gone : ikeProbers.keySet().stream().filter(each -> !present.contains(each)).toList()) {
      Objects.requireNonNull(ikeProbers.remove(gone)).close();
    }
    probes.forEach((uplink, endpoints) ->
        endpoints.forEach(endpoint ->
            ikeProbers
                .computeIfAbsent(
                    uplink,
                    _ ->
                        new UdpIkeProber(
                            uplink.address(), answering -> answered(uplink, answering)))
                .probe(endpoint)));
  }

  private synchronized void answered(Uplink uplink, IkeEndpoint endpoint) {
    selector().answered(uplink, endpoint);
  }

  private void publishStatus(@Nullable Uplink chosen, boolean exhausted) {
    var states = new ArrayList<UplinkInterfaceState>();
    for (var named : settings.configured()) {
      var device = named.device();
      boolean active = chosen != null && chosen.device().equals(device);
      IpAddress address =
          Stream.concat(Stream.ofNullable(chosen), present.stream())
              .filter(each -> each.device().equals(device))
              .map(Uplink::address)
              .findFirst()
              .orElse(null);
      Status use;
      if (active) {
        use = Status.ACTIVE;
      } else if (isExhausted(device)) {
        use = Status.EXHAUSTED;
      } else if (address == null) {
        use = Status.DOWN;
      } else {
        boolean otherIsActive = states.stream().anyMatch(each -> each.use() == Status.ACTIVE);
        use = otherIsActive ? Status.STANDBY : Status.FAILING;
      }
      var meter = meters.get(device);
      states.add(
          new UplinkInterfaceState(
              device, use, address, named.budget(), meter == null ? null : meter.usage()));
    }
    statusRegistry.publish(states);
    var problems =
        states.stream()
            .filter(each -> each.use() != Status.ACTIVE && each.use() != Status.STANDBY)
            .map(each -> each.device() + " is " + EnumNames.lower(each.use()))
            .collect(Collectors.joining(", "));
    if (chosen == null) {
      statusRegistry
          .problems()
          .set(
              FAULT_KEY,
              exhausted
                  ? Problem.error(
                      problems + "; tunnels cannot leave the site",
                      "increase the budget in selvedge.node.uplinks")
                  : Problem.error(
                      problems + "; falling back to the host's own routes",
                      "check selvedge.node.uplinks"));
      return;
    }
    saveChoice(chosen);
    if (problems.isEmpty()) {
      statusRegistry.problems().clear(FAULT_KEY);
    } else {
      var suffix = areConnectorsUnhealthy() ? ", but no connector responds on that uplink" : "";
      statusRegistry
          .problems()
          .set(
              FAULT_KEY,
              Problem.warning("%s; tunnels use %s%s".formatted(problems, chosen.device(), suffix)));
    }
  }

  private void saveChoice(Uplink chosen) {
    try {
      if (!chosen.ipRouteArgs().equals(savedChoice)) {
        AtomicFile.write(choiceFile, chosen.ipRouteArgs());
        savedChoice = chosen.ipRouteArgs();
      }
    } catch (IOException unwritable) {
      // Without the saved choice, a restarted node selects an uplink again.
    }
  }

  @Override
  public synchronized void close() {
    ikeProbers.values().forEach(IkeProber::close);
  }
}
