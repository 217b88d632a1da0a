// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabTopology;
import io.selvedge.lab.ServiceConnectionTester;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The demo step that starts a server and a client on two edges, and verifies that a NetworkPolicy
 * allows that client and blocks another pod of the same edge. It then removes what it added.
 */
record NetworkPolicyDemoStep() implements DemoStep {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String SERVER = "policy-db";
  private static final String CLIENT = "policy-web";
  private static final String FILE = "demo-policy.yaml";
  private static final String POLICY =
      """
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: web-to-db, namespace: default }
      spec:
        podSelector: { matchLabels: { app: policy-db } }
        ingress: [{ from: [{ podSelector: { matchLabels: { app: policy-web } } }] }]
      """;

  @Override
  public String name() {
    return "a NetworkPolicy allows only the selected client";
  }

  @Override
  public String run(DemoContext context) {
    var pairs = context.pairs().direct();
    if (pairs.isEmpty()) {
      return "skipped: this step needs two edges in the same Community";
    }
    var pair = pairs.getFirst();
    var other = PingStream.firstPod(context.lab(), pair.a());
    var lab = context.lab().podEditor().add(pod(SERVER, pair.b()));
    lab = lab.podEditor().add(pod(CLIENT, pair.a()));
    var address = lab.podAddress(SERVER);
    var allowed = new ServiceConnectionTester(lab.netns(CLIENT), address, 8080);
    var denied = new ServiceConnectionTester(lab.netns(other), address, 8080);
    Await.require(
        TIMEOUT,
        "%s cannot reach %s although no policy applies".formatted(other, SERVER),
        () -> denied.once().equals(SERVER));
    lab.applyManifest(FILE, POLICY);
    try {
      if (!Await.until(TIMEOUT, () -> denied.once().isEmpty() && allowed.once().equals(SERVER))) {
        throw new LabException(
            ("expected the policy to allow %s and to block %s; run 'selvedge why-not"
                    + " default/%1$s default/%s --port 8080' for details")
                .formatted(CLIENT, other, SERVER));
      }
    } finally {
      lab.deleteManifest(FILE, POLICY);
      lab.podEditor().remove(CLIENT).podEditor().remove(SERVER);
    }
    return "%s on %s accepts %s from %s, and no longer accepts %s from the same node"
        .formatted(SERVER, pair.b(), CLIENT, pair.a(), other);
  }

  private static LabTopology.Pod pod(String name, String node) {
    return new LabTopology.Pod(name, node, "default", Map.of("app", name), List.of());
  }
}
