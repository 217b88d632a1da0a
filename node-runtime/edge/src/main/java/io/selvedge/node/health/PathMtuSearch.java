// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.icmp.IcmpEchoRequestFormat;
import io.selvedge.driver.icmp.IcmpPinger.EchoResult;
import io.selvedge.driver.icmp.IcmpPinger.PingSeries;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PathRttLossEstimator;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import java.io.IOException;
import java.util.List;

/**
 * Measures the path MTU with a binary search over ICMP echo sizes. Blocks for two timeouts for each
 * size that gets no reply.
 */
final class PathMtuSearch {
  /** The result if even the smallest packet is lost, so that the MTU cannot be measured. */
  static final int NONE = -1;

  /** The MTU of the tunnel devices, which is the largest size that is tested. */
  private static final int FULL_SIZE = HostNetworkSettings.TUNNEL_MTU;

  private static final int[] SIZES = {576, 800, 1_000, 1_100, 1_200, 1_240, 1_280, 1_320, 1_360};

  /** The combined size of the IPv4 and ICMP headers, in bytes. */
  private static final int HEADERS = 28;

  private static final int HEADERS_V6 = 48;

  /**
   * The least timeout for an echo reply. It allows for full-size packets taking longer than small
   * packets on a slow link.
   */
  private static final int TIMEOUT_MILLIS = 1_000;

  /** The interval between the repeated requests on a path with loss. */
  private static final int REPEAT_MILLIS = 250;

  private final PathQuality path;

  PathMtuSearch(PathQuality path) {
    this.path = path;
  }

  /**
   * The largest packet sizes that pass, in bytes. A value of 0 means that full-size packets pass.
   *
   * @param tunnel the size between the two nodes themselves
   * @param pods the size between the pod networks, measured only if the tunnel passes full-size
   *     packets
   */
  record Result(int tunnel, int pods) {}

  @FunctionalInterface
  private interface PacketSizeTest {
    boolean passes(int size) throws IOException;
  }

  /**
   * Measures the MTU between two nodes and then between their pod networks.
   *
   * @param nodes the fabric addresses of the two nodes. They are tested with fragmentation
   *     disabled.
   * @param podTargets the pod addresses. They are tested with fragmentation allowed, so that only
   *     real packet loss is detected.
   */
  Result of(ProbeTarget nodes, List<ProbeTarget> podTargets) throws IOException {
    int tunnel = largest(size -> passes(nodes, size, true, 2));
    for (var probeTarget : tunnel == 0 ? podTargets : List.<ProbeTarget>of()) {
      int pods = largest(size -> passes(probeTarget, size, false, 2));
      // Try a full-size packet once more before reporting a fault, because the earlier loss
      // may have been random.
      if (pods > 0 && !passes(probeTarget, FULL_SIZE, false, 3)) {
        return new Result(0, pods);
      }
    }
    return new Result(tunnel, 0);
  }

  /** Measures the MTU of a tunnel whose round-trip time and loss are not known yet. */
  static Result ofTunnel(ProbeTarget ends) throws IOException {
    if (new PathMtuSearch(PathQuality.UNKNOWN).passes(ends, FULL_SIZE, true, 1)) {
      return new Result(0, 0);
    }
    var format =
        new IcmpEchoRequestFormat(
            ends.from().source(), tos(ends), IcmpEchoRequestFormat.USUAL_PAYLOAD_BYTES, false);
    var estimator = new PathRttLossEstimator();
    var echoes =
        new SocketPinger(ends.from().commands())
            .send(new PingSeries(format, List.of(ends.target()), 20, 50, PathQuality.STALL_MILLIS));
    echoes.stream()
        .filter(EchoResult::isAnswered)
        .forEach(echo -> estimator.addSample(echo.millis()));
    double loss =
        echoes.stream().filter(echo -> !echo.isAnswered()).count() / (double) echoes.size();
    return loss == 1
        ? new Result(NONE, 0)
        : new PathMtuSearch(new PathQuality(0, estimator.timeoutMillis(), loss, 0))
            .of(ends, List.of());
  }

  /** Returns the TOS that selects the tunnel. For a remote connector, it would select the relay. */
  private static int tos(ProbeTarget ends) {
    return ClusterSetAdmission.CONTROL_RANGE.contains(ends.target())
        ? 0
        : KernelIpResource.PROBE_TOS;
  }

  private static int largest(PacketSizeTest test) throws IOException {
    if (test.passes(FULL_SIZE)) {
      return 0;
    }
    if (!test.passes(SIZES[0])) {
      return NONE;
    }
    int largest = SIZES[0];
    int low = 1;
    int high = SIZES.length - 1;
    while (low <= high) {
      int middle = (low + high) / 2;
      if (test.passes(SIZES[middle])) {
        largest = SIZES[middle];
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    // Retest the full size, because a short outage during the search would look like a small
    // MTU.
    return test.passes(FULL_SIZE) ? 0 : largest;
  }

  private boolean passes(ProbeTarget probe, int size, boolean betweenNodes, int attempts)
      throws IOException {
    var format =
        new IcmpEchoRequestFormat(
            probe.from().source(),
            betweenNodes ? tos(probe) : 0,
            size - (probe.target().isV6() ? HEADERS_V6 : HEADERS),
            betweenNodes);
    var pinger = new SocketPinger(probe.from().commands());
    var targets = List.of(probe.target());
    int timeout = Math.max(TIMEOUT_MILLIS, 2 * path.timeoutMillis());
    return !pinger.responders(format, targets, attempts, timeout).isEmpty()
        || (path.attempts() > 1
            && pinger
                .send(new PingSeries(format, targets, path.attempts(), REPEAT_MILLIS, timeout))
                .stream()
                .anyMatch(EchoResult::isAnswered));
  }
}
