// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.lab.ServiceManifest;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * The demo step that verifies that a ClusterIP Service prefers the nearest endpoint. The Service
 * has a pod on every node except the client's, and all connections must go to the pod at the
 * client's site.
 */
record NearestEndpointDemoStep() implements DemoStep {
  static final Duration TIMEOUT = Duration.ofSeconds(30);
  static final int CALLS = 20;

  /**
   * The Service that the demo created, for use by later steps.
   *
   * @param call connects from the client pod to the Service
   * @param client the node of the client pod
   * @param pod the nearest pod, which is expected to respond
   * @param pods all pods that back the Service
   */
  record DemoService(ServiceConnectionTester call, String client, String pod, List<String> pods) {}

  @Override
  public String name() {
    return "a ClusterIP Service routes to the nearest pod";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var topology = lab.topology();
    var sameSitePair =
        context.pairs().direct().stream()
            .filter(pair -> topology.node(pair.a()).site().equals(topology.node(pair.b()).site()))
            .findFirst()
            .orElse(null);
    var address = lab.serviceAddress(77);
    if (sameSitePair == null || address == null) {
      return "skipped: this step needs a service CIDR and two edges in the same site"
          + " and Community";
    }
    var pods =
        topology.nodes().stream()
            .filter(node -> !node.name().equals(sameSitePair.a()))
            .map(node -> PingStream.firstPod(lab, node.name()))
            .toList();
    var call =
        new ServiceConnectionTester(
            lab.netns(PingStream.firstPod(lab, sameSitePair.a())), address, 80);
    long start = System.nanoTime();
    new ServiceManifest(
            "till", call.address(), "selvedge.io/nearest: 'node,site,zone,region,all'", "", pods)
        .apply(lab);
    var nearest = PingStream.firstPod(lab, sameSitePair.b());
    if (!Await.until(TIMEOUT, () -> call.once().equals(nearest))) {
      throw new LabException(
          ("the nearest pod %s does not respond at ClusterIP %s; run"
                  + " 'selvedge service till --from %s' for details")
              .formatted(nearest, call.address(), sameSitePair.a()));
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    var responders = call.responders(CALLS);
    if (!responders.equals(Set.of(nearest))) {
      throw new LabException(
          "expected only the nearest pod %s to respond, but got responses from %s"
              .formatted(nearest, responders));
    }
    context.setService(new DemoService(call, sameSitePair.a(), nearest, pods));
    return ("Service ready after %.1f s with endpoints %s; the nearest pod, %s, served"
            + " all %d connections from %s")
        .formatted(seconds, pods, nearest, CALLS, sameSitePair.a());
  }
}
