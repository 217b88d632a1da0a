// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.IpsecResource;
import java.io.IOException;
import java.util.List;

/**
 * The driver for an IKE daemon. It reconciles keys and connection definitions, and it lists and
 * controls the resulting security associations (SAs). The daemon is a separate process that
 * outlives the JVM.
 */
public interface IpsecBackend extends HostConfigDriver<IpsecResource> {

  @Override
  List<HostNetworkResource> observe() throws IOException;

  /**
   * Returns all current IKE SAs of the daemon, including those of connections that are not in the
   * plan.
   */
  List<IkeSa> listSas() throws IOException;

  /**
   * Initiates the main CHILD_SA of a connection and returns immediately. The outcome is visible in
   * {@link #listSas}.
   */
  void initiate(IpsecResource.Connection connection) throws IOException;

  /**
   * Initiates a connection's second CHILD_SA, which is for relayed (transit) traffic, within the
   * existing IKE SA. Returns immediately.
   */
  void initiateTransit(IpsecResource.Connection connection) throws IOException;

  /**
   * Starts rekeying a CHILD_SA and returns immediately. Does nothing if the CHILD_SA no longer
   * exists.
   */
  void rekey(long child) throws IOException;

  /** Starts replacing an IKE SA, if it exists. It remains until the new one is established. */
  void reauthenticate(long id) throws IOException;

  /** Returns whether the daemon runs, and queues the packets on its device that have no SA yet. */
  default boolean holdsPackets() {
    return false;
  }

  /** Returns whether {@link #listSas} must be called regularly, to limit the daemon's queues. */
  default boolean needsPolling() {
    return false;
  }

  /** Deletes an IKE SA and its CHILD_SAs without waiting for the peer to respond. */
  void terminate(long id) throws IOException;

  /**
   * Registers a listener that runs, on any thread, whenever an SA is established, deleted or
   * rekeyed.
   */
  void onChange(Runnable listener);

  /**
   * Registers a listener that runs, on any thread, when the connection to the daemon is
   * re-established. A restarted daemon may have lost all keys and connections.
   */
  void onReconnect(Runnable listener);
}
