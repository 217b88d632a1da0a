// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.EnumNames;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.PodIdentity.NamedPort;
import io.selvedge.model.TextFormatting;
import io.selvedge.model.TransportProtocol;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A range of ports that some network policies treat alike, so that one port represents the range.
 *
 * @param protocol null for the protocols that policies cannot select, such as ICMP
 */
public record PolicyPortEquivalenceClass(
    @Nullable TransportProtocol protocol, int first, int last) {
  private static final int PORT_MAX = 65_535;
  private static final int MAX_LISTED = 20;

  /** Divides all protocols and ports at each port that the policies or the server name. */
  public static List<PolicyPortEquivalenceClass> split(
      Collection<NetworkPolicy> policies, Collection<NamedPort> serverPorts) {
    var starts = new EnumMap<TransportProtocol, TreeSet<Integer>>(TransportProtocol.class);
    var ranges = new ArrayList<NetworkPolicy.Port.NumericPortRange>();
    for (var protocol : TransportProtocol.values()) {
      ranges.add(new NetworkPolicy.Port.NumericPortRange(protocol, 1, PORT_MAX));
    }
    for (var port : serverPorts) {
      ranges.add(
          new NetworkPolicy.Port.NumericPortRange(port.protocol(), port.port(), port.port()));
    }
    for (var policy : policies) {
      for (var rules : policy.rules().values()) {
        for (var rule : rules) {
          for (var port : rule.ports()) {
            if (port instanceof NetworkPolicy.Port.NumericPortRange range) {
              ranges.add(range);
            }
          }
        }
      }
    }
    for (var range : ranges) {
      var ports = starts.computeIfAbsent(range.protocol(), _ -> new TreeSet<>());
      ports.add(Math.max(1, range.first()));
      ports.add(range.last() + 1);
    }
    var spans = new ArrayList<PolicyPortEquivalenceClass>();
    starts.forEach((protocol, ports) -> {
      int first = ports.removeFirst();
      for (int next : ports) {
        spans.add(new PolicyPortEquivalenceClass(protocol, first, next - 1));
        first = next;
      }
    });
    spans.add(new PolicyPortEquivalenceClass(null, 0, 0));
    return spans;
  }

  /**
   * Describes a part of the result of {@link #split}, as in {@code 80-90/tcp, 53/udp} or {@code all
   * ports except 80/tcp}. Both lists must be in the order of that result.
   */
  public static String describe(
      List<PolicyPortEquivalenceClass> selected, List<PolicyPortEquivalenceClass> all) {
    if (selected.size() == all.size()) {
      return "all ports";
    }
    if (!selected.contains(all.getLast())) {
      return list(selected);
    }
    var others = new ArrayList<>(all);
    others.removeAll(selected);
    return "all ports except " + list(others);
  }

  private static String list(List<PolicyPortEquivalenceClass> spans) {
    var merged = new ArrayList<PolicyPortEquivalenceClass>();
    for (var span : spans) {
      boolean adjacent =
          !merged.isEmpty()
              && merged.getLast().protocol == span.protocol
              && merged.getLast().last + 1 == span.first;
      merged.add(
          adjacent
              ? new PolicyPortEquivalenceClass(span.protocol, merged.removeLast().first, span.last)
              : span);
    }
    return TextFormatting.first(merged, MAX_LISTED)
        + (merged.size() > MAX_LISTED
            ? " and %d more ranges".formatted(merged.size() - MAX_LISTED)
            : "");
  }

  @Override
  public String toString() {
    return protocol == null
        ? "other protocols"
        : (first == last ? "" + first : first + "-" + last) + "/" + EnumNames.lower(protocol);
  }
}
