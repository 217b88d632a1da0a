// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.driver.ipsec.CharonIpsecBackend;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.CharonSupervisor;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.driver.ipsec.LocalIkeKeyPair;
import io.selvedge.lab.Lab;
import io.selvedge.lab.Netns;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Emulates a group of edge nodes. The edges share one IP address and one IKE daemon, but each has
 * its own key. The kernel answers health probes to their addresses. A group is small because the
 * daemon's CPU cost per tunnel grows with its number of tunnels.
 */
final class EmulatedSite implements AutoCloseable {
  static final int EDGES = 50;

  static final Path CHARON = Path.of("/usr/sbin/charon-systemd");

  /** The maximum number of IKE negotiations in progress at the same time. */
  private static final int MAX_PENDING = 25;

  private final List<LocalIkeKeyPair> keys;
  private final List<Connection> connections;
  private final Netns host;
  private final CharonSupervisor charon;
  private final CharonIpsecBackend daemon;

  /**
   * Creates the site's network namespace and attaches it to a LAN. The namespace is removed
   * together with the lab.
   *
   * @param lanNetns the network namespace that contains the LAN's bridge
   * @param lanAddress the site's address on that LAN, in a /24 subnet
   */
  EmulatedSite(
      Lab lab,
      String name,
      Netns lanNetns,
      IpAddress lanAddress,
      List<Connection> connections,
      List<LocalIkeKeyPair> keys) {
    this.keys = keys;
    // Set each tunnel's local address explicitly. Otherwise the IKE daemon would scan the whole
    // routing table once per tunnel to choose a source address.
    this.connections =
        connections.stream()
            .map(each -> each.withAddresses(lanAddress, each.remoteAddresses()))
            .toList();
    host = new Netns(lanNetns.name() + "-" + name);
    ProcessRunner.runOrThrow(List.of("ip", "netns", "add", host.name()), "");
    ProcessRunner.runOrThrow(
        List.of("ip", "-n", lanNetns.name(), "-batch", "-"),
        "link add %s master lan up type veth peer name eth0 netns %s\n"
            .formatted(name, host.name()));
    var addresses =
        connections.stream()
            .flatMap(each -> each.localSelectors().stream())
            .distinct()
            .map(cidr -> Objects.requireNonNullElse(cidr.probeAddress(), cidr.base()))
            .map(address -> "address add " + address + "/32 dev own\n")
            .collect(Collectors.joining());
    ProcessRunner.runOrThrow(
        List.of("ip", "-n", host.name(), "-batch", "-"),
        "link set lo up\nlink set eth0 up\naddress add %s/24 dev eth0\nlink add own up type bridge\n%s"
            .formatted(lanAddress, addresses));
    charon =
        new CharonSupervisor(
            new CharonSettings(lab.files().resolve(name), CHARON, host.command(List.of())),
            EspBackend.AUTO);
    daemon = new CharonIpsecBackend(charon, keys);
  }

  /** Returns the number of tunnels. */
  int size() {
    return connections.size();
  }

  Netns host() {
    return host;
  }

  /**
   * Makes the addresses of some edges stop or resume sending, as when their site loses power. Edges
   * that return have lost their tunnels, and need a call of {@link #connect}.
   *
   * @param edges the names of the edges
   */
  void setOnline(Set<String> edges, boolean online) throws IOException {
    var own = connections.stream().filter(each -> edges.contains(each.localId())).toList();
    var names = own.stream().map(Connection::name).toList();
    for (var sa : online ? daemon.listSas() : List.<IkeSa>of()) {
      if (names.contains(sa.connection())) {
        daemon.terminate(sa.id());
      }
    }
    host.ip(
        own.stream()
            .flatMap(each -> each.localSelectors().stream())
            .distinct()
            .map(cidr ->
                "rule %s from %s priority 1 blackhole".formatted(online ? "del" : "add", cidr))
            .toList());
  }

  /** Starts a new IKE daemon without any tunnels, and loads the keys and connections into it. */
  void restartDaemon() throws IOException {
    charon.stop();
    var desired = new TreeMap<String, PlannedHostResource<IpsecResource>>();
    Stream.<IpsecResource>concat(
            keys.stream().map(key -> new IpsecResource.LocalPrivateKey(key.publicKey())),
            connections.stream())
        .forEach(resource ->
            desired.put(
                resource.key(),
                new PlannedHostResource<>(
                    resource, new PlanEntryExplanation("emulated", List.of()))));
    daemon.apply(HostResourceDiff.between(daemon.observe(), desired));
  }

  /**
   * Initiates a limited number of the missing tunnels and returns the number of established
   * tunnels.
   */
  long connect() throws IOException {
    var all = daemon.listSas();
    var children = new HashMap<String, Integer>();
    all.forEach(sa -> children.merge(sa.connection(), sa.children().size(), Math::max));
    long freeSlots = MAX_PENDING - children.values().stream().filter(count -> count == 0).count();
    long established = 0;
    for (var connection : connections) {
      int count = children.getOrDefault(connection.name(), -1);
      if (count >= (connection.transit() == null ? 1 : 2)) {
        established++;
      } else if (count < 0 && freeSlots-- > 0) {
        daemon.initiate(connection);
      } else if (count == 1 && freeSlots-- > 0) {
        daemon.initiateTransit(connection);
      }
    }
    return established;
  }

  @Override
  public void close() {
    daemon.close();
  }
}
