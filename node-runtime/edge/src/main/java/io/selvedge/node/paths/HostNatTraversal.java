// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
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
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements STUN, UDP hole punching and TCP encapsulation with the host's sockets. */
public final class HostNatTraversal implements NatTraversal {

  private final int stunPort;
  private final TunnelSockets sockets;
  private final Consumer<StunResult> onStunResult;
  private final ActiveProblems problems;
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
   * @param problems receives a fault for each port that cannot be opened
   */
  public HostNatTraversal(
      int stunPort,
      TunnelSockets sockets,
      Consumer<StunResult> onStunResult,
      ActiveProblems problems) {
    this.sockets = sockets;
    this.stunPort = stunPort;
    this.onStunResult = onStunResult;
    this.problems = problems;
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
    attempt(
        "tcp",
        "TCP port %d (the Fabric's connectorTCPPort)",
        actions.tcpPort(),
        () -> listen(actions.tcpPort()));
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
      problems.clear(faultKey);
    } catch (IOException failed) {
      problems.set(
          faultKey,
          Problem.error(
              "failed to open %s: %s"
                  .formatted(
                      portDescription.replace("%d", Integer.toString(port)), failed.getMessage()),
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

  private void listen(int port) throws IOException {
    if (tcpServer != null && tcpServer.port() != port) {
      tcpServer.close();
      tcpServer = null;
    }
    if (tcpServer == null && port != 0) {
      tcpServer = new TcpEncapServer(port, IpsecResource.Connection.NAT_PORT, sockets);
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
