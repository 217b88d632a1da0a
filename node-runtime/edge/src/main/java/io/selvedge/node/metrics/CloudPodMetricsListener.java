// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the metrics port on the node's pod gateway address, until its thread is interrupted. That
 * address is never public, and pods in the cloud reach it even on an edge behind NAT. Other clients
 * get no response, because the metrics of a connector name every node of the fabric.
 */
final class CloudPodMetricsListener implements Runnable {
  private static final String WARNING_KEY = "metrics";
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

  private final NodeStatusRegistry statusRegistry;
  private final int port;
  private final LineProtocolServer.Handler handler;
  private @Nullable LineProtocolServer server;
  private @Nullable IpAddress bound;

  CloudPodMetricsListener(
      NodeStatusRegistry statusRegistry, int port, LineProtocolServer.Handler handler) {
    this.statusRegistry = statusRegistry;
    this.port = port;
    this.handler = handler;
  }

  @Override
  public void run() {
    try {
      while (true) {
        Thread.sleep(CHECK_INTERVAL);
        var grant = statusRegistry.replication().grant();
        listenOn(grant == null ? null : grant.podGateway());
      }
    } catch (InterruptedException stopped) {
      listenOn(null);
    }
  }

  private void listenOn(@Nullable IpAddress address) {
    if (Objects.equals(address, bound)) {
      return;
    }
    if (server != null) {
      server.close();
    }
    server = null;
    bound = null;
    try {
      if (address != null) {
        var local = InetAddress.ofLiteral(address.toString());
        server = LineProtocolServer.open(local, port, this::accepts, handler);
        bound = address;
      }
      statusRegistry.problems().clear(WARNING_KEY);
    } catch (IOException failed) {
      statusRegistry
          .problems()
          .set(
              WARNING_KEY,
              Problem.warning("cloud pods cannot read the metrics: " + failed.getMessage()));
    }
  }

  private boolean accepts(InetAddress client) {
    var state = statusRegistry.viewAndPlan();
    return state != null && isCloudPod(state.view(), IpAddress.of(client));
  }

  private static boolean isCloudPod(TrustedFabricView view, IpAddress client) {
    var settings = view.fabricSettings();
    if (settings == null) {
      return false;
    }
    var connectorPods =
        settings.connectors().keySet().stream()
            .flatMap(node -> Stream.ofNullable(view.grant(node)))
            .flatMap(grant -> grant.payload().podCidrs().stream());
    return Stream.concat(settings.cloud().pods().stream(), connectorPods)
        .anyMatch(cidr -> cidr.contains(client));
  }
}
