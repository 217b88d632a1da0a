// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.plan.CniConflist;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.policy.PodBridgeAttachment;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * Identifies the pods on the ports of the node's bridge. The methods block and are called by one
 * thread at a time.
 */
public interface BridgePortPodResolver {
  /** The name of the directory of the attachment files, in the IPAM directory. */
  String DIRECTORY = HostNetworkSettings.NETWORK + ".attachments";

  /**
   * The ports of the bridge, without the port of the probe pod.
   *
   * @param attachments the identified ports. No address appears in two of them.
   * @param acknowledged the ports that were opened earlier, also by a previous process
   * @param unidentified the ports whose pods are not known yet
   */
  record BridgePorts(
      List<PodBridgeAttachment> attachments, Set<String> acknowledged, Set<String> unidentified) {
    public static final BridgePorts NONE = new BridgePorts(List.of(), Set.of(), Set.of());

    public BridgePorts {
      attachments = List.copyOf(attachments);
      acknowledged = Set.copyOf(acknowledged);
      unidentified = Set.copyOf(unidentified);
    }
  }

  /**
   * Returns the current ports.
   *
   * @param portsChanged whether a port may have been added or removed since the previous call
   * @param overdue the ports that the container runtime should have reported by now, and that
   *     justify a more expensive search
   */
  BridgePorts read(CniConflist network, boolean portsChanged, Set<String> overdue)
      throws IOException;

  /** Records that a port is open, and lets the CNI plugin that waits for the port return. */
  void acknowledge(String hostInterface) throws IOException;

  /**
   * Announces the addresses of a new pod to its neighbors again, because the first announcement was
   * sent while the port was closed. Does not block.
   */
  void announce(String hostInterface);

  /** Sets whether the CNI plugin waits for {@link #acknowledge} while this process runs. */
  void setEnforcing(boolean enforcing) throws IOException;

  /** Releases the resources of this source. */
  default void close() {}
}
