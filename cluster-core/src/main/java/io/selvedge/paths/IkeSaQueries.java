// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.ConnectorEndpoints;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Static queries and predicates on IKE SAs. */
public final class IkeSaQueries {
  /**
   * The length of the suffix that {@link io.selvedge.plan.IpsecResource.Connection#name} appends to
   * a peer's name: a hash of the keys followed by a hash of the whole connection.
   */
  private static final int HASH_LENGTH = 8 + 16;

  private static final int CONFIG_HASH_LENGTH = 16;

  private IkeSaQueries() {}

  public static List<IkeSa> of(String connection, List<IkeSa> sas) {
    return sas.stream().filter(a -> a.connection().equals(connection)).toList();
  }

  /** Returns whether the IKE SA is established and has at least one CHILD_SA. */
  public static boolean isUsable(IkeSa sa) {
    return sa.state() == IkeSa.State.ESTABLISHED && !sa.children().isEmpty();
  }

  public static boolean isConnecting(IkeSa sa) {
    return sa.state() == IkeSa.State.CONNECTING;
  }

  public static long packetsIn(IkeSa sa) {
    return sa.children().stream().mapToLong(IkeSa.ChildSa::packetsIn).sum();
  }

  /**
   * Returns the peer name at the start of a connection name, or null if Selvedge does not manage
   * the connection.
   */
  public static @Nullable String peerOf(String connection) {
    int dash = connection.length() - HASH_LENGTH - 1;
    if (dash < 1 || connection.charAt(dash) != '-') {
      return null;
    }
    for (int i = dash + 1; i < connection.length(); i++) {
      if ("0123456789abcdef".indexOf(connection.charAt(i)) < 0) {
        return null;
      }
    }
    return connection.substring(0, dash);
  }

  /** Returns the name that the trial tunnel of a connection has. */
  public static String asTrial(String connection) {
    var peer = peerOf(connection);
    return peer == null
        ? connection
        : peer + ConnectorEndpoints.TRIAL_SUFFIX + connection.substring(peer.length());
  }

  /**
   * Returns whether an IKE SA already matches the planned connection in keys, traffic selectors and
   * endpoints, so that a new SA is unnecessary.
   */
  static boolean isAsPlanned(IkeSa sa, Connection connection) {
    return isUsable(sa)
        && haveSameKeys(sa.connection(), connection.name())
        && !lacksRequiredPostQuantum(sa, connection)
        && isAccepted(sa, connection)
        && hasTransit(sa, connection)
        && (!connection.initiator() || hasPlannedEndpoints(sa, connection));
  }

  /** Returns whether an established IKE SA lacks a key exchange that the connection requires. */
  public static boolean lacksRequiredPostQuantum(IkeSa sa, Connection connection) {
    return connection.postQuantumOnly() && !sa.postQuantum() && !isConnecting(sa);
  }

  private static boolean hasPlannedEndpoints(IkeSa sa, Connection connection) {
    var to = sa.remoteAddress();
    return connection.remoteAddresses().contains(to)
        && connection.remoteAddresses().getFirst().hasFamilyOf(to)
        && connection.remotePorts().contains(sa.remotePort())
        && (connection.localAddress() == null
            || connection.localAddress().equals(sa.localAddress()));
  }

  /**
   * Returns whether the IKE SA has the planned CHILD_SA for relayed (transit) traffic. If the
   * connection plans no such CHILD_SA, returns whether the IKE SA has none either.
   */
  public static boolean hasTransit(IkeSa sa, Connection connection) {
    var planned = connection.transit();
    return planned == null
        ? sa.transit().isEmpty()
        : sa.transit().stream().anyMatch(child -> planned.accepts(child.local(), child.remote()));
  }

  /**
   * Returns whether the IKE SA's traffic selectors match the planned connection, either completely
   * or narrowed to the only IP family that the peer supports. Returns false if they were narrowed
   * further because the peer has a different plan.
   */
  public static boolean isAccepted(IkeSa sa, Connection connection) {
    return sa.children().stream()
        .allMatch(child -> connection.accepts(child.local(), child.remote()));
  }

  /**
   * Returns whether the IKE SA covers all traffic that is planned for the connection, in every IP
   * family.
   */
  public static boolean isComplete(IkeSa sa, Connection connection) {
    return sa.children().stream()
        .anyMatch(child -> connection.hasSelectors(child.local(), child.remote()));
  }

  /**
   * Returns whether any of the IKE SAs covers packets from {@code source} to the prefix {@code to}.
   */
  public static boolean anyCovers(List<IkeSa> sas, IpAddress source, Cidr to) {
    return sas.stream()
        .flatMap(each -> each.children().stream())
        .anyMatch(child -> child.covers(source, to));
  }

  /** Returns whether two connections to the same peer authenticate both ends with the same keys. */
  public static boolean haveSameKeys(String connection, String other) {
    return keysOf(connection).equals(keysOf(other));
  }

  private static String keysOf(String connection) {
    return connection.substring(0, connection.length() - CONFIG_HASH_LENGTH);
  }
}
