// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.plan.policy.CompiledPolicyDelta;
import io.selvedge.plan.policy.CompiledPolicyPart;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Manages the host rules that enforce network policies. The rules remain in effect while the node
 * agent is not running.
 *
 * <p>The methods block and are called by one thread at a time. Methods that modify rules do so
 * atomically and return the number of operations performed. After an {@link IOException}, the
 * caller must resynchronize with {@link #sync}.
 */
public interface NetworkPolicyRuleTable extends AutoCloseable {
  /**
   * Makes the host enforce exactly these resources on the pods of the bridge, and close all ports
   * at boot. The port of the probe pod is always open.
   *
   * @param podCidrs all pod CIDRs of this node
   */
  int sync(String bridge, Collection<Cidr> podCidrs, Collection<CompiledPolicyPart> all)
      throws IOException;

  /** Closes all ports, now and at boot. Does not change rules that are already installed. */
  void closePorts(String bridge, Collection<Cidr> podCidrs) throws IOException;

  /** Returns whether ports were closed since the last {@link #remove}, even before a reboot. */
  boolean isEnforcing();

  /**
   * Returns false if another program may have changed the rules since the last {@link #sync}. A
   * change can remain unnoticed until the kernel's notification about it has arrived.
   */
  boolean isUntouched() throws IOException;

  /** Describes a missing kernel feature and its remedy, or returns null if none is missing. */
  @Nullable Problem problem();

  /** Applies a change without reading the current rules. */
  int change(CompiledPolicyDelta change) throws IOException;

  /** Removes all policy rules from the host, which opens every bridge port. */
  int remove() throws IOException;

  /** Deletes the connection tracking entries of addresses that a new pod is about to use. */
  void forgetConnections(Collection<IpAddress> addresses) throws IOException;

  /** Returns the number of dropped packets since the rules were installed, by reason. */
  Map<DropReason, Long> droppedPackets() throws IOException;

  /** The reason for which a packet was dropped. */
  enum DropReason {
    /** The server's policies deny the connection. */
    INGRESS,
    /** The client's policies deny the connection. */
    EGRESS,
    /** The pod's policies are not applied yet, or the frame is neither IP nor ARP. */
    CLOSED_PORT,
    /** A pod used an IP or MAC address that is not its own. */
    SPOOFED
  }

  @Override
  void close();
}
