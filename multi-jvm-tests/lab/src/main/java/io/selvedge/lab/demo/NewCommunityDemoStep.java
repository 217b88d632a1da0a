// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import java.time.Duration;
import java.util.List;

/**
 * The demo step that creates a Community after the API server has recovered, and verifies that two
 * previously isolated edge nodes can then communicate.
 */
record NewCommunityDemoStep() implements DemoStep {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @Override
  public String name() {
    return "a Community created after the outage takes effect";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var isolatedPair =
        context
            .pairs()
            .isolatedPair()
            .orElseThrow(() ->
                new LabException(
                    "this step needs two edges that share no Community, but" + " there are none"));
    var community =
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: after-the-heal }
        spec: { members: [%1$s.%2$s, %1$s.%3$s] }
        """
            .formatted(clusterName(lab), isolatedPair.a(), isolatedPair.b());
    ProcessRunner.runOrThrow(lab.kubectl(List.of("apply", "-f", "-")), community);
    long appliedAt = System.nanoTime();
    var pod = lab.netns(PingStream.firstPod(lab, isolatedPair.a()));
    var to = lab.podAddress(PingStream.firstPod(lab, isolatedPair.b()));
    var ping = pod.command(List.of("ping", "-n", "-c", "1", "-W", "0.5", to));
    if (!Await.until(TIMEOUT, () -> ProcessRunner.run(ping, "").code() == 0)) {
      throw new LabException(
          "the pods of %s still cannot communicate after %d s"
              .formatted(isolatedPair, TIMEOUT.toSeconds()));
    }
    double secondsToConnect = (System.nanoTime() - appliedAt) / 1e9;
    lab.runKubectl("wait", "--for=condition=Healthy", "community/after-the-heal", "--timeout=60s");
    return ("the pods of %s could communicate %.1f s after 'kubectl apply'; 'kubectl"
            + " wait' returned after %.1f s")
        .formatted(isolatedPair, secondsToConnect, (System.nanoTime() - appliedAt) / 1e9);
  }

  private static String clusterName(Lab lab) {
    var name = List.of("get", "fabrics", "-o", "jsonpath={.items[0].metadata.name}");
    if (!Await.until(TIMEOUT, () -> ProcessRunner.run(lab.kubectl(name), "").code() == 0)) {
      throw new LabException(
          "the API server has not recovered; check it with 'selvedge lab kubectl'");
    }
    return ProcessRunner.runOrThrow(lab.kubectl(name), "");
  }
}
