// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.NatTraversalActions;
import io.selvedge.paths.StunResult;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IpsecResource;
import io.selvedge.socket.SocketOperations;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements STUN, UDP hole punching and TCP encapsulation with the host's sockets. */
public final class HostNatTraversal implements NatTraversal {

  private final int stunPort;
  private final TunnelSockets sockets;
  private final Consumer<StunResult> onStunResult;
  private final int joinPort;
  private final NodeStatusRegistry status;
  private final StunServer stun;
  private final Map<IkeEndpoint, TunnelForwarder> forwarders = new HashMap<>();
  private @Nullable NatTraversalSocket natSocket;
  private boolean natSocketNeeded;
  private Set<IpAddress> uplinks = Set.of();
  private @Nullable TcpEncapServer tcpServer;

  /**
   * Creates an instance that opens its sockets only when they are needed.
   *
   * @param stunPort the STUN port, which is the same on all nodes of a fabric
   * @param onStunResult receives STUN results; may be called from any thread
   * @param joinPort the local port of the join server
   * @param status provides the fabric's ports, and receives a fault if one cannot be opened
   */
  public HostNatTraversal(
      int stunPort,
      TunnelSockets sockets,
      Consumer<StunResult> onStunResult,
      int joinPort,
      NodeStatusRegistry status) {
    this.sockets = sockets;
    this.stunPort = stunPort;
    this.onStunResult = onStunResult;
    this.joinPort = joinPort;
    this.status = status;
    this.stun = new StunServer(stunPort);
  }

  @Override
  public void apply(NatTraversalActions actions) {
    stun.serve(actions.stunClients());
    if (!uplinks.equals(actions.uplinks())) {
      uplinks = actions.uplinks();
      forwarders.values().forEach(TunnelForwarder::closeStreams);
    }
    attempt(
        "tcp-encap",
        "loopback UDP port %d",
        ConnectorEndpoint.LOOPBACK_PORT,
        () -> updateForwarders(actions));
    var state = status.viewAndPlan();
    var grant = state == null ? null : state.ownGrant();
    var ports =
        state != null && grant != null && grant.isConnector()
            ? Objects.requireNonNull(state.view().settings()).payload().ports()
            : ConnectorPorts.DEFAULT;
    attempt("tcp", "TCP port %d (the Fabric's connectorTCPPort)", ports.tcp(), () -> listen(ports));
    attempt("nat-traversal", "UDP port %d", HostNetworkSettings.PUNCH_PORT, () -> send(actions));
  }

  @Override
  public String explain(ConnectorEndpoint endpoint, String symptom) {
    return forwarders.values().stream()
        .filter(client -> client.forwardsTo(endpoint))
        .flatMap(client -> Stream.ofNullable(client.failure()))
        .findFirst()
        .orElse(symptom);
  }

  private interface SocketAction {
    void run() throws IOException;
  }

  private void attempt(String faultKey, String portDescription, int port, SocketAction action) {
    try {
      action.run();
      status.problems().clear(faultKey);
    } catch (IOException failed) {
      status
          .problems()
          .set(
              faultKey,
              Problem.error(
                  "failed to open %s: %s"
                      .formatted(
                          portDescription.replace("%d", Integer.toString(port)),
                          failed.getMessage()),
                  "stop the program that 'ss -lntup sport = :%d' shows".formatted(port)));
    }
  }

  private void send(NatTraversalActions actions) throws IOException {
    if (natSocket == null
        && (natSocketNeeded || !actions.punches().isEmpty() || !actions.stunServers().isEmpty())) {
      natSocketNeeded = true;
      natSocket = new NatTraversalSocket(HostNetworkSettings.PUNCH_PORT, onStunResult);
    }
    if (natSocket != null) {
      actions.punches().forEach(natSocket::punch);
      if (!actions.stunServers().isEmpty()) {
        natSocket.query(actions.stunServers(), stunPort);
      }
    }
  }

  private void updateForwarders(NatTraversalActions actions) throws IOException {
    var desired = actions.forwards();
    Map.copyOf(forwarders)
        .forEach((at, client) -> {
          if (!client.forwardsTo(desired.get(at))) {
            client.close();
            forwarders.remove(at);
          }
        });
    for (var client : desired.entrySet()) {
      if (!forwarders.containsKey(client.getKey())) {
        var to = client.getValue();
        var name = actions.serverNames().getOrDefault(to, "");
        forwarders.put(
            client.getKey(),
            new TunnelForwarder(client.getKey(), to, () -> sockets.connect(to, name)));
      }
    }
  }

  @Override
  public IpAddress origin(IpAddress sender) {
    return tcpServer == null ? sender : tcpServer.origin(sender);
  }

  private void listen(ConnectorPorts ports) throws IOException {
    int port = ports.tcp();
    if (tcpServer != null && tcpServer.port() != port) {
      tcpServer.close();
      tcpServer = null;
    }
    if (tcpServer == null && port != 0) {
      tcpServer = new TcpEncapServer(port, IpsecResource.Connection.NAT_PORT, sockets);
    }
    if (tcpServer != null) {
      tcpServer.setJoinPort(ports.join() ? joinPort : 0);
    }
  }

  @Override
  public void close() {
    stun.close();
    forwarders.values().forEach(TunnelForwarder::close);
    SocketOperations.closeQuietly(tcpServer);
    SocketOperations.closeQuietly(natSocket);
  }
}
