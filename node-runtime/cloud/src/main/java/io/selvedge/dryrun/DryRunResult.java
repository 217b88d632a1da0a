// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.model.EnumNames;
import io.selvedge.model.ImmutableCopies;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The predicted effect of a manifest change. Nodes are identified by name.
 *
 * @param resourceChanges the resource changes on each node whose host configuration would change
 * @param unenrolled the nodes that have no keys yet; their changes take effect after they enroll
 * @param problems the new reasons why parts of the desired state cannot be fulfilled
 * @param policies the connections that network policies would block or newly allow
 */
public record DryRunResult(
    List<NodeChange> nodes,
    List<TunnelChange> tunnels,
    List<AllowedCidrPairChange> pairs,
    SortedMap<String, List<HostResourceChange>> resourceChanges,
    SortedSet<String> unenrolled,
    SortedSet<String> problems,
    PolicyDiff policies) {
  public DryRunResult {
    nodes = List.copyOf(nodes);
    tunnels = List.copyOf(tunnels);
    pairs = List.copyOf(pairs);
    resourceChanges = ImmutableCopies.sortedMap(resourceChanges);
    unenrolled = ImmutableCopies.sortedSet(unenrolled);
    problems = ImmutableCopies.sortedSet(problems);
  }

  /** The kind of change: an addition, a removal or a modification. */
  public enum ChangeKind {
    ADD("+"),
    REMOVE("-"),
    CHANGE("~");

    private final String sign;

    ChangeKind(String sign) {
      this.sign = sign;
    }

    public String sign() {
      return sign;
    }

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /** The addition, removal or modification of a node, with a human-readable description. */
  public record NodeChange(ChangeKind action, String name, String description) {}

  /**
   * The predicted addition, removal or modification of the tunnel between two nodes. A modification
   * means that the tunnel is established again or uses a different path.
   *
   * @param low the node name that sorts first
   * @param high the node name that sorts last
   */
  public record TunnelChange(ChangeKind action, String low, String high, String reason) {}

  /**
   * The predicted addition or removal of a filter pair: the firewall rule that allows traffic
   * between two pod CIDRs in both directions.
   *
   * @param low the node name that sorts first
   * @param high the node name that sorts last
   * @param lowPods the pod CIDR of node {@code low}
   * @param highPods the pod CIDR of node {@code high}
   */
  public record AllowedCidrPairChange(
      ChangeKind action, String low, String high, String lowPods, String highPods, String reason) {}

  /**
   * A change to a resource that a driver manages on a host.
   *
   * @param part one of ip, filter, cni, ike, or route for routes that are installed while a tunnel
   *     is healthy
   * @param records the records that the resource is derived from
   */
  public record HostResourceChange(
      ChangeKind action, String part, String resource, String reason, List<String> records) {
    public HostResourceChange {
      records = List.copyOf(records);
    }
  }

  /**
   * Returns the nodes that must apply the change, excluding nodes that are not enrolled or are
   * being removed.
   */
  public SortedSet<String> affectedNodes() {
    var affectedNodes = new TreeSet<>(resourceChanges.keySet());
    affectedNodes.removeAll(unenrolled);
    nodes.stream()
        .filter(node -> node.action() == ChangeKind.REMOVE)
        .forEach(node -> affectedNodes.remove(node.name()));
    return affectedNodes;
  }

  /** Returns a one-line summary, such as {@code 1 node added, 2 tunnels removed}. */
  public String summary() {
    var summary = new ArrayList<String>();
    var verbs = List.of("added", "removed", "changed");
    add(summary, "node", verbs, nodes.stream().map(NodeChange::action).toList());
    add(summary, "tunnel", verbs, tunnels.stream().map(TunnelChange::action).toList());
    add(
        summary,
        "firewall rule",
        verbs,
        pairs.stream().map(AllowedCidrPairChange::action).toList());
    add(
        summary,
        "traffic flow",
        Stream.of("newly allowed", "newly blocked", "changed")
            .map(verb -> verb + " by network policies")
            .toList(),
        policies.changes().stream().map(PolicyDiff.ConnectionChange::action).toList());
    return summary.isEmpty()
        ? "no changes to nodes, tunnels, firewall rules or allowed connections"
        : String.join(", ", summary);
  }

  /** Counts the changes of each action. The verbs are in the order of {@link ChangeKind}. */
  private static void add(
      List<String> summary, String noun, List<String> verbs, List<ChangeKind> changes) {
    var verb = verbs.iterator();
    for (var action : ChangeKind.values()) {
      int count = Collections.frequency(changes, action);
      var text = "%d %s%s %s".formatted(count, noun, count == 1 ? "" : "s", verb.next());
      if (count > 0) {
        summary.add(text);
      }
    }
  }
}
