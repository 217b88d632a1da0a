// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.KernelIpResource.PodBridge;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds and reattaches pod veth devices that were detached from the pod bridge, or whose bridge was
 * deleted.
 *
 * <p>Nothing else detects this fault. The container runtime never rechecks the attachment, and
 * health probes still succeed because they use their own veth, which is recreated. A veth is
 * considered to belong to a pod if its other end has an address in this node's pod CIDRs.
 */
record VethReattacher(CommandRunner commands) {
  /**
   * Returns the network namespace of each detached pod, keyed by veth name.
   *
   * @param links the output of {@code ip -j -d address show}
   */
  Map<String, String> find(PodBridge bridge, List<IpCommandJsonObject> links) throws IOException {
    return managedVeths(bridge, IpJsonParser.detachedVeths(links));
  }

  /**
   * Describes pods whose veth is attached to a different bridge, or returns null if there are none.
   * Selvedge reports such a change but does not undo it.
   */
  @Nullable Problem describeMisattached(PodBridge bridge, List<IpCommandJsonObject> links)
      throws IOException {
    var veths =
        managedVeths(bridge, IpJsonParser.vethsOnOtherBridges(bridge.name(), links)).keySet();
    return veths.isEmpty()
        ? null
        : Problem.error(
            "%d pods are attached to a bridge other than %s".formatted(veths.size(), bridge.name()),
            "run: "
                + TextFormatting.join(
                    " && ",
                    veths,
                    each -> "ip link set %s nomaster".formatted(TextFormatting.shellWord(each))));
  }

  private Map<String, String> managedVeths(PodBridge bridge, List<IpJsonParser.Veth> candidates)
      throws IOException {
    if (candidates.isEmpty()) {
      return Map.of();
    }
    var names = IpJsonParser.namespaces(list("netns", "list-id"));
    var managedVeths = new TreeMap<String, String>();
    for (var veth : candidates) {
      var pod = names.get(veth.namespace());
      if (pod != null
          && IpJsonParser.addressesOf(list("-n", pod, "address", "show"), veth.peerIndex())
              .anyMatch(address -> address.isWithin(bridge.podCidrs()))) {
        managedVeths.put(veth.name(), pod);
      }
    }
    return managedVeths;
  }

  /**
   * Reattaches detached veths with the same settings as the CNI bridge plugin. Also flushes the
   * gateway's entry from each pod's neighbor cache, because a recreated bridge may have a different
   * MAC address. Pods that have exited are skipped.
   */
  void reattach(PodBridge bridge, List<IpCommandJsonObject> links) throws IOException {
    for (var detached : find(bridge, links).entrySet()) {
      var lines =
          "link set dev %1$s master %2$s\nlink set dev %1$s type bridge_slave hairpin on\n"
              .formatted(detached.getKey(), bridge.name());
      commands.attempt(lines, List.of("ip", "-batch", "-"));
      for (var cidr : bridge.podCidrs()) {
        commands.attempt(
            "ip", "-n", detached.getValue(), "neighbour", "flush", "to", cidr.gateway().toString());
      }
    }
  }

  /**
   * Runs {@code ip -j} and parses the output. Returns an empty list if the command fails, for
   * example because the pod has exited.
   */
  private List<IpCommandJsonObject> list(String... arguments) throws IOException {
    var listed =
        commands.attempt("", ImmutableCopies.concat(List.of("ip", "-j"), List.of(arguments)));
    return listed.exit() == 0 ? IpJsonParser.objects(listed.stdout()) : List.of();
  }
}
