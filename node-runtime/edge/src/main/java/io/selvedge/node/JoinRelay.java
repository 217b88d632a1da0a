// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.socket.TcpRelay;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a connector's join port through the tunnels to the active authority node, which is the
 * only one that listens. The addresses come from signed grants. Other connectors are left out,
 * because they may be forwarding the port themselves.
 */
final class JoinRelay implements AutoCloseable {
  private static final String FAULT_KEY = "join-relay";

  private final NodeSettings settings;
  private final NodeStatusRegistry statusRegistry;
  private @Nullable TcpRelay relay;

  JoinRelay(NodeSettings settings, NodeStatusRegistry statusRegistry) {
    this.settings = settings;
    this.statusRegistry = statusRegistry;
  }

  /** Opens the port, or leaves it to the join server if this node is the active authority. */
  synchronized void update(NodeGrant own) {
    try {
      if (!own.isConnector()
          || !settings.all().getBoolean("join-relay")
          || (own.hasAuthority() && Files.exists(settings.dataDir().resolve("active")))
          || servers().isEmpty()) {
        close();
      } else if (relay == null) {
        relay = TcpRelay.open(settings.joinPort(), this::servers);
      }
      statusRegistry.problems().clear(FAULT_KEY);
    } catch (IOException failed) {
      statusRegistry
          .problems()
          .set(
              FAULT_KEY,
              Problem.error(
                  "cannot listen for joining nodes on TCP port %d: %s"
                      .formatted(settings.joinPort(), failed.getMessage()),
                  "stop the process that uses the port"));
    }
  }

  private List<InetSocketAddress> servers() {
    var state = statusRegistry.viewAndPlan();
    return state == null
        ? List.of()
        : state.view().cloudGrants().values().stream()
            .map(grant -> grant.payload())
            .filter(grant -> grant.hasAuthority() && !grant.isConnector())
            .map(grant -> InetAddress.ofLiteral(grant.fabricAddress().toString()))
            .map(address -> new InetSocketAddress(address, settings.joinPort()))
            .toList();
  }

  @Override
  public synchronized void close() throws IOException {
    if (relay != null) {
      relay.close();
      relay = null;
    }
  }
}
