// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.util.Objects;

/**
 * An operation on an IKE daemon that {@code TunnelPathSelector} requests, together with its cause.
 */
public sealed interface IkeDaemonAction {
  /** Returns the IKE daemon that must perform the action. */
  IkeDaemon daemon();

  /** Returns the name of the IKE connection that the action applies to. */
  String connectionName();

  String cause();

  /** Returns the name of the peer whose tunnel the action applies to. */
  default String peer() {
    return Objects.requireNonNullElse(IkeSaQueries.peerOf(connectionName()), connectionName());
  }

  /** Initiates an IKE SA for the connection. */
  record Initiate(IkeDaemon daemon, Connection connection, String cause)
      implements IkeDaemonAction {
    @Override
    public String connectionName() {
      return connection.name();
    }
  }

  /** Adds a CHILD_SA for relayed (transit) traffic to the connection's established IKE SA. */
  record AddTransitSa(IkeDaemon daemon, Connection connection, String cause)
      implements IkeDaemonAction {
    @Override
    public String connectionName() {
      return connection.name();
    }
  }

  /**
   * Rekeys a CHILD_SA so that it becomes the newest. Among CHILD_SAs with equal traffic selectors,
   * the newest is used for outgoing packets.
   */
  record Rekey(IkeDaemon daemon, long childId, String connectionName, String cause)
      implements IkeDaemonAction {}

  /** Replaces an IKE SA by a new one to the same endpoint, without deleting it first. */
  record Reauthenticate(IkeDaemon daemon, long saId, String connectionName, String cause)
      implements IkeDaemonAction {}

  /** Deletes an IKE SA immediately, without waiting for the peer's response. */
  record Terminate(IkeDaemon daemon, long saId, String connectionName, String cause)
      implements IkeDaemonAction {}
}
