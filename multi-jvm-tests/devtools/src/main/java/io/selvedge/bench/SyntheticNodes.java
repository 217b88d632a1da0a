// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.authority.files.RegisteredNode;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Generates manifests and keys for additional edges in the demo fabric, ten per site and without
 * real hosts. It also generates one Service with ten pods per edge.
 */
record SyntheticNodes(int size) {
  /**
   * The maximum number of nodes with manifests, limited by the pod CIDRs that fit into half of the
   * demo's cluster CIDR.
   */
  private static final int MAX_SIZE = 2_048;

  private static final int GROUP_SIZE = 10;

  SyntheticNodes {
    if (size < 1 || size > MAX_SIZE) {
      throw new IllegalArgumentException("--nodes must be from 1 to " + MAX_SIZE);
    }
  }

  /**
   * Returns the number of records that the authority signs for the synthetic nodes. There are three
   * per node: its grant (identity and addresses), its roster (list of live records) and its
   * Service.
   */
  int records() {
    return 3 * size;
  }

  /**
   * Writes the Node, Service and EndpointSlice manifests into a directory, with one file per site.
   */
  void write(Path directory) throws IOException {
    for (int i = 0; i < size; i++) {
      Files.writeString(
          directory.resolve("site%d.yaml".formatted(i / GROUP_SIZE)),
          manifests(i),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    }
  }

  /** Writes only the Node manifests into a directory, without the Services. */
  void writeNodes(Path directory) throws IOException {
    Files.writeString(
        directory.resolve("crowd.yaml"),
        IntStream.range(0, size)
            .mapToObj(this::manifests)
            .map(text -> text.substring(0, text.indexOf("---", 1)))
            .collect(Collectors.joining()));
  }

  private String manifests(int i) {
    var text =
        new StringBuilder(
            """
            ---
            apiVersion: v1
            kind: Node
            metadata:
              name: off%1$d
              labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: site%2$d }
            spec: { podCIDRs: [%3$s/28] }
            ---
            apiVersion: v1
            kind: Service
            metadata: { name: till%1$d, namespace: default }
            spec: { clusterIP: %4$s, ports: [{ name: http, port: 80 }] }
            ---
            apiVersion: discovery.k8s.io/v1
            kind: EndpointSlice
            metadata: { name: till%1$d, namespace: default, labels: { kubernetes.io/service-name: till%1$d } }
            addressType: IPv4
            ports: [{ name: http, port: 8080 }]
            endpoints:
            """
                .formatted(i, i / GROUP_SIZE, address(i, 0), SyntheticServices.clusterIp(i)));
    for (int pod = 0; pod < GROUP_SIZE; pod++) {
      int node = (i + pod) % size;
      text.append(
          "- { addresses: [%s], nodeName: off%d, targetRef: { kind: Pod, name: till%d-%d } }%n"
              .formatted(address(node, 2 + pod), node, i, pod));
    }
    return text.toString();
  }

  private static String address(int node, int host) {
    return "10.244.%d.%d".formatted(128 + node / 16, node % 16 * 16 + host);
  }

  /** The private keys of a synthetic node. */
  record PrivateKeys(RecordKeyPair record, IkeKeys ike) {}

  /**
   * Generates and registers the keys of the nodes {@code off0} and up, and returns them in that
   * order.
   */
  static List<PrivateKeys> register(int size) throws IOException {
    var config = LabLifecycleManager.authorityConfig(GitCheckout.LAB);
    var registrations =
        new NodeKeyRegistrationStore(config.resolveSibling("authority/registrations"));
    var random = new SecureRandom();
    var all = new ArrayList<PrivateKeys>();
    for (int i = 0; i < size; i++) {
      var keys = new PrivateKeys(RecordKeyPair.generate(random), IkeKeys.generate(random));
      registrations.put(
          "off" + i,
          new RegisteredNode(
              new NodeKeys(keys.record().recordKey(), keys.ike().ikeKey()), new TreeSet<>()));
      all.add(keys);
    }
    return all;
  }
}
