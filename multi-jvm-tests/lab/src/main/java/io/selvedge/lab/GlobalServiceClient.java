// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Resolves and calls global Services from a lab pod. */
public record GlobalServiceClient(Lab lab, String pod) {
  /** The Service port that the examples map to the TCP server of each lab pod. */
  public static final int PORT = 80;

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int CALLS = 4;

  public List<String> resolve(String name) {
    return DigResult.query(lab.netns(pod), name).values();
  }

  /**
   * Waits until the first address of a name is the given address.
   *
   * @throws LabException on timeout
   */
  public void awaitFirstAddress(String name, String address) {
    await(
        "the first address of " + name,
        List.of(address),
        () -> resolve(name).stream().limit(1).toList());
  }

  /**
   * Waits until a name resolves to one ClusterIP at which only the given pod responds, and returns
   * that ClusterIP.
   *
   * @throws LabException on timeout
   */
  public String awaitServedBy(String name, String server) {
    var clusterIp = new StringBuilder();
    await(
        "the pods that serve " + name,
        Set.of(server),
        () -> {
          var addresses = resolve(name);
          if (addresses.size() != 1) {
            return "the addresses " + addresses;
          }
          clusterIp.replace(0, clusterIp.length(), addresses.getFirst());
          return tester(addresses.getFirst()).responders(CALLS);
        });
    return clusterIp.toString();
  }

  /**
   * Waits until the given pod responds to a new connection to a ClusterIP.
   *
   * @throws LabException on timeout
   */
  public void awaitResponse(String clusterIp, String server) {
    await("the pod at " + clusterIp, server, tester(clusterIp)::once);
  }

  private ServiceConnectionTester tester(String clusterIp) {
    return new ServiceConnectionTester(lab.netns(pod), clusterIp, PORT);
  }

  private void await(String description, Object expected, Supplier<Object> actual) {
    if (!Await.until(TIMEOUT, () -> expected.equals(actual.get()))) {
      throw new LabException(
          "after %d s, %s expected %s to be %s, but got %s"
              .formatted(TIMEOUT.toSeconds(), pod, description, expected, actual.get()));
    }
  }
}
