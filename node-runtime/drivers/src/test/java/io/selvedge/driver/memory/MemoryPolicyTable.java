// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.NetworkPolicyRuleTable;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.CompiledPolicyDelta;
import io.selvedge.plan.policy.CompiledPolicyPart;
import io.selvedge.plan.policy.CompiledPolicyPart.AddressElement;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import io.selvedge.plan.policy.CompiledPolicyPart.Chain;
import io.selvedge.plan.policy.CompiledPolicyPart.CidrElement;
import io.selvedge.plan.policy.CompiledPolicyPart.ConnectionSide;
import io.selvedge.plan.policy.CompiledPolicyPart.Hook;
import io.selvedge.plan.policy.CompiledPolicyPart.Match;
import io.selvedge.plan.policy.CompiledPolicyPart.NamedPortSetElement;
import io.selvedge.plan.policy.CompiledPolicyPart.PodChainBinding;
import io.selvedge.plan.policy.CompiledPolicyPart.Verdict;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link NetworkPolicyRuleTable} for tests and simulation, which interprets the
 * resources as the kernel would. It rejects a change that does not match its content or that leaves
 * the content inconsistent, and is then unchanged. Thread-safe.
 */
public final class MemoryPolicyTable implements NetworkPolicyRuleTable {
  /** The nesting that compiled chains may use. The table needs the rest of nftables' 16 levels. */
  private static final int DEPTH_MAX = 10;

  private final Map<DropReason, Long> dropped = new EnumMap<>(DropReason.class);
  private final List<IpAddress> forgotten = new ArrayList<>();
  private Content content = new Content(Set.of());
  private boolean installed;
  private int failuresLeft;

  private record Packet(
      IpAddress client,
      IpAddress server,
      @Nullable TransportProtocol protocol,
      int port,
      boolean translated) {
    IpAddress at(ConnectionSide side) {
      return side == ConnectionSide.CLIENT ? client : server;
    }
  }

  /**
   * Returns whether the chains allow a connection in which this node is neither end. The port
   * filter is not consulted; see {@link #isOpen}.
   *
   * @param protocol null for a protocol without ports, such as ICMP
   */
  public synchronized boolean allows(
      IpAddress client, IpAddress server, @Nullable TransportProtocol protocol, int port) {
    var packet = new Packet(client, server, protocol, port, false);
    return client.equals(server)
        || (passes(client, Hook.EGRESS, packet) && passes(server, Hook.INGRESS, packet));
  }

  /** Returns whether a local pod may connect to a remote address that this node substituted. */
  public synchronized boolean allowsTranslated(
      IpAddress client, IpAddress server, @Nullable TransportProtocol protocol, int port) {
    return passes(client, Hook.EGRESS, new Packet(client, server, protocol, port, true));
  }

  /** Returns whether the chains allow a connection from a local pod to this node. */
  public synchronized boolean allowsToNode(
      IpAddress client, IpAddress node, @Nullable TransportProtocol protocol, int port) {
    return passes(client, Hook.EGRESS_TO_NODE, new Packet(client, node, protocol, port, false));
  }

  /** Returns whether a bridge port may use an address. Without rules, every port is open. */
  public synchronized boolean isOpen(String hostInterface, IpAddress address) {
    return !installed || content.ports.contains(Map.entry(hostInterface, address));
  }

  public synchronized boolean isInstalled() {
    return installed;
  }

  public synchronized Set<CompiledPolicyPart> resources() {
    return Set.copyOf(content.resources);
  }

  /** Returns the addresses that were passed to {@link #forgetConnections}, in order. */
  public synchronized List<IpAddress> forgottenAddresses() {
    return List.copyOf(forgotten);
  }

  /** Makes the given number of modifications fail. */
  public synchronized void failNext(int count) {
    failuresLeft = count;
  }

  @Override
  public synchronized int sync(
      String bridge, Collection<Cidr> podCidrs, Collection<CompiledPolicyPart> all)
      throws IOException {
    failIfInjected();
    var desired = new HashSet<>(all);
    require(desired.size() == all.size(), "a resource is listed twice", bridge);
    return replace(desired);
  }

  @Override
  public synchronized void closePorts(String bridge, Collection<Cidr> podCidrs) throws IOException {
    failIfInjected();
    installed = true;
  }

  @Override
  public synchronized boolean isEnforcing() {
    return installed;
  }

  @Override
  public synchronized boolean isUntouched() {
    return installed;
  }

  @Override
  public @Nullable Problem problem() {
    return null;
  }

  @Override
  public synchronized int change(CompiledPolicyDelta change) throws IOException {
    failIfInjected();
    require(installed, "the table is not installed", change);
    var desired = new HashSet<>(content.resources);
    for (var resource : change.removed()) {
      require(desired.remove(resource), "the resource to remove does not exist", resource);
    }
    for (var resource : change.added()) {
      require(desired.add(resource), "the resource to add already exists", resource);
    }
    return replace(desired);
  }

  @Override
  public synchronized int remove() throws IOException {
    failIfInjected();
    int operations = replace(Set.of());
    installed = false;
    dropped.clear();
    return operations;
  }

  @Override
  public synchronized void forgetConnections(Collection<IpAddress> addresses) {
    forgotten.addAll(addresses);
  }

  @Override
  public synchronized Map<DropReason, Long> droppedPackets() {
    return Map.copyOf(dropped);
  }

  @Override
  public void close() {}

  private int replace(Set<CompiledPolicyPart> desired) throws IOException {
    var next = new Content(desired);
    next.validate();
    long retained = desired.stream().filter(content.resources::contains).count();
    int operations = (int) (desired.size() + content.resources.size() - 2 * retained);
    content = next;
    installed = true;
    return operations;
  }

  private void failIfInjected() throws IOException {
    if (failuresLeft > 0) {
      failuresLeft--;
      throw new IOException("injected failure of the policy table");
    }
  }

  private boolean passes(IpAddress pod, Hook hook, Packet packet) {
    var chain = content.assignments.get(Map.entry(pod, hook));
    if (chain == null || !(content.run(chain, packet) instanceof Verdict.Drop)) {
      return true;
    }
    dropped.merge(hook == Hook.INGRESS ? DropReason.INGRESS : DropReason.EGRESS, 1L, Long::sum);
    return false;
  }

  private static void require(boolean condition, String problem, Object subject)
      throws IOException {
    if (!condition) {
      throw new IOException("invalid policy rules: " + problem + ": " + subject);
    }
  }

  /** The resources of the table, with indexes. */
  private static final class Content {
    final Set<CompiledPolicyPart> resources;
    final Set<Map.Entry<String, IpAddress>> ports = new HashSet<>();
    final Map<String, Chain> chains = new HashMap<>();
    final Map<Map.Entry<IpAddress, Hook>, String> assignments = new HashMap<>();
    final Map<String, List<Cidr>> cidrSets = new HashMap<>();

    Content(Set<CompiledPolicyPart> resources) {
      this.resources = resources;
      for (var resource : resources) {
        switch (resource) {
          case AllowedBridgePort(var port, var address, _) -> ports.add(Map.entry(port, address));
          case Chain chain -> chains.put(chain.name(), chain);
          case PodChainBinding(var address, var hook, var chain) ->
              assignments.put(Map.entry(address, hook), chain);
          case CidrElement(var set, var cidr) ->
              cidrSets.computeIfAbsent(set, _ -> new ArrayList<>()).add(cidr);
          default -> {}
        }
      }
    }

    /** Returns the verdict of a chain, or null if the chain returns without one. */
    @Nullable Verdict run(String chain, Packet packet) {
      for (var rule : Objects.requireNonNull(chains.get(chain)).rules()) {
        if (rule.matches().stream().allMatch(match -> matches(match, packet))) {
          if (rule.verdict() instanceof Verdict.Goto(var target)) {
            return run(target, packet);
          }
          var verdict =
              rule.verdict() instanceof Verdict.Jump(var target)
                  ? run(target, packet)
                  : rule.verdict();
          if (verdict != null) {
            return verdict;
          }
        }
      }
      return null;
    }

    private boolean matches(Match match, Packet packet) {
      var protocol = packet.protocol();
      int port = packet.port();
      return switch (match) {
        case Match.AddressSetMatch(var side, var set, var negated) ->
            resources.contains(new AddressElement(set, packet.at(side))) != negated;
        case Match.CidrSetMatch(var side, var set) ->
            cidrSets.getOrDefault(set, List.of()).stream()
                .anyMatch(cidr -> cidr.contains(packet.at(side)));
        case Match.CidrListMatch(var side, var cidrs) ->
            cidrs.stream().anyMatch(cidr -> cidr.contains(packet.at(side)));
        case Match.PortRangeMatch range ->
            range.protocol() == protocol && range.first() <= port && port <= range.last();
        case Match.DnatMatch() -> packet.translated();
        case Match.NamedPortSetMatch(var set) ->
            protocol != null
                && resources.contains(
                    new NamedPortSetElement(set, packet.server(), protocol, port));
      };
    }

    void validate() throws IOException {
      var sets = new HashSet<String>();
      var depths = new HashMap<String, Integer>();
      for (var chain : chains.values()) {
        depth(chain.name(), 1, depths);
        for (var rule : chain.rules()) {
          for (var match : rule.matches()) {
            switch (match) {
              case Match.AddressSetMatch address -> sets.add(address.set());
              case Match.CidrSetMatch cidrs -> sets.add(cidrs.set());
              case Match.NamedPortSetMatch ports -> sets.add(ports.set());
              case Match.CidrListMatch cidrs -> requireDisjoint(cidrs.cidrs());
              case Match.PortRangeMatch _, Match.DnatMatch _ -> {}
            }
          }
        }
      }
      for (var cidrs : cidrSets.values()) {
        requireDisjoint(cidrs);
      }
      for (var resource : resources) {
        boolean valid =
            switch (resource) {
              case Chain chain -> chain.equals(chains.get(chain.name()));
              case PodChainBinding(var address, var hook, var chain) ->
                  chains.containsKey(chain)
                      && chain.equals(assignments.get(Map.entry(address, hook)));
              case AddressElement element -> sets.contains(element.set());
              case CidrElement element -> sets.contains(element.set());
              case NamedPortSetElement element -> sets.contains(element.set());
              case AllowedBridgePort _ -> true;
            };
        require(valid, "a key is used twice, or a chain or set is missing", resource);
      }
    }

    /** Returns the number of nested chains from a chain on, including the chain itself. */
    private int depth(String name, int level, Map<String, Integer> depths) throws IOException {
      var chain = chains.get(name);
      if (chain == null) {
        throw new IOException("invalid policy rules: a chain is missing: " + name);
      }
      int depth = depths.getOrDefault(name, 1);
      require(level + depth - 1 <= DEPTH_MAX, "chains are nested too deeply", name);
      if (!depths.containsKey(name)) {
        for (var rule : chain.rules()) {
          if (rule.verdict() instanceof Verdict.Jump(var target)) {
            depth = Math.max(depth, 1 + depth(target, level + 1, depths));
          } else if (rule.verdict() instanceof Verdict.Goto(var target)) {
            depth = Math.max(depth, 1 + depth(target, level + 1, depths));
          }
        }
        depths.put(name, depth);
      }
      return depth;
    }

    private static void requireDisjoint(List<Cidr> cidrs) throws IOException {
      var seen = new TreeSet<Cidr>();
      for (var cidr : cidrs) {
        require(cidr.overlapIn(seen) == null, "CIDRs overlap", cidr);
        seen.add(cidr);
      }
    }
  }
}
