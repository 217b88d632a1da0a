// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Lab;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Generates services with three pods each, in the format that each benchmarked implementation
 * needs. A service's generation is the number of times that its first pod has changed address.
 */
record SyntheticServices(int size) {
  static final int PODS = 3;
  private static final int WRITERS = 4;

  BenchmarkMeasurement measurement(String name, String label, Unit unit, double value) {
    return new BenchmarkMeasurement(name + "_" + size, label, unit, value);
  }

  BenchmarkMeasurement seconds(String name, String label, double value) {
    return measurement(name, label, Unit.SECONDS, value);
  }

  static String clusterIp(int service) {
    return "10.96.%d.%d".formatted(1 + service / 250, 1 + service % 250);
  }

  /**
   * Returns the IP address of one pod of a synthetic service. Increasing {@code generation} changes
   * the address of pod 0, which simulates a pod restart; the other pods have fixed addresses.
   */
  static String address(int service, int pod, int generation) {
    int index = service + (pod == 0 ? generation : 0);
    return "10.244.%d.%d".formatted(64 * (pod + 1) + index / 250 % 64, 2 + index % 250);
  }

  private static String podName(int service, int pod) {
    return "till%d-7d9c5b6f48-x2k4%d".formatted(service, pod);
  }

  static ServiceSpec spec(String cluster, int service, int generation) {
    return spec(
        "till" + service,
        clusterIp(service),
        8080,
        IntStream.range(0, PODS)
            .mapToObj(pod ->
                new ServiceSpec.Pod(
                    new RecordSubjectId(cluster, new UUID(1, pod).toString()),
                    podName(service, pod),
                    IpAddress.parse(address(service, pod, generation)),
                    ServiceSpec.PodAttributes.DEFAULT))
            .toList());
  }

  static ServiceSpec spec(String name, String clusterIp, int target, List<ServiceSpec.Pod> pods) {
    return ServiceSpec.tombstone("default", name)
        .withFrontend(
            List.of(IpAddress.parse(clusterIp)),
            new TreeSet<>(List.of(new ServiceSpec.Port("http", "TCP", 80, target, 0))))
        .withPods(pods);
  }

  /**
   * Deletes the Services that the cloud node has created, whose random ClusterIPs may be those of
   * synthetic services. The cloud node must be stopped, because it would create them again.
   */
  static void releaseClusterIps(Lab lab) {
    lab.runKubectl(
        "delete",
        "services",
        "--all-namespaces",
        "--selector=app.kubernetes.io/managed-by=selvedge-imports");
  }

  /**
   * Creates the services in a lab's API server, except for the first {@code existing} services,
   * which already exist.
   */
  void create(Lab lab, int existing) {
    create(lab, existing, size, SyntheticServices::manifests);
  }

  /** Creates the objects for the numbers {@code from} to {@code to - 1}, in parallel. */
  static void create(Lab lab, int from, int to, IntFunction<String> manifests) {
    var kubectl = lab.kubectl(List.of("create", "--validate=false", "-f", "-"));
    try (var writers = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, WRITERS)
          .mapToObj(writer ->
              IntStream.range(from, to)
                  .filter(service -> service % WRITERS == writer)
                  .mapToObj(manifests)
                  .collect(Collectors.joining()))
          .filter(text -> !text.isEmpty())
          .map(text ->
              CompletableFuture.supplyAsync(() -> ProcessRunner.runOrThrow(kubectl, text), writers))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private static String manifests(int service) {
    return
"""
---
{ apiVersion: v1, kind: Service, metadata: { name: till%1$d }, spec: { clusterIP: %2$s, ports: [{ name: http, port: 80 }] } }
---
{ apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: { name: till%1$d, labels: { kubernetes.io/service-name: till%1$d } },
  addressType: IPv4, ports: [{ name: http, port: 8080 }], endpoints: %3$s }
"""
        .formatted(service, clusterIp(service), endpoints(service, 0));
  }

  /** Returns the endpoints of a service as a JSON array for an EndpointSlice. */
  static String endpoints(int service, int generation) {
    return IntStream.range(0, PODS)
        .mapToObj(pod ->
"""
{"addresses":["%s"],"nodeName":"far%d","targetRef":{"kind":"Pod","name":"%s"}}\
"""
                .formatted(address(service, pod, generation), pod, podName(service, pod)))
        .collect(Collectors.joining(",", "[", "]"));
  }
}
