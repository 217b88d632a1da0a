// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Generates the manifests and registrations of a large fabric, with 100 edges per Community and
 * file, and 10 edges per site.
 */
record LargeFabricManifests(Path directory, int edges) {
  static final int EDGES_PER_COMMUNITY = 100;
  private static final String CLUSTER = CloudNodeMain.CLUSTER;

  /** Creates the directories with the Fabric manifest and one registered connector. */
  static LargeFabricManifests create(Path directory, int edges) throws IOException {
    var manifests = new LargeFabricManifests(directory, edges);
    Files.createDirectories(manifests.intent());
    Files.createDirectories(manifests.registrations());
    manifests.write(
        "fabric",
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Fabric
        metadata: { name: %s }
        spec:
          clusterCIDRs: [10.128.0.0/9]
          serviceCIDRs: [10.96.0.0/16]
          podPools: [{ cidr: 10.128.0.0/10, maskSize: 26 }]
          connectors: [{ node: cloud1, publicAddresses: [192.0.2.1] }]
        ---
        apiVersion: v1
        kind: Node
        metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }
        spec: { podCIDRs: [10.192.0.0/24] }
        """
            .formatted(CLUSTER));
    KeyFixtures.register(manifests.registrations(), "cloud1");
    return manifests;
  }

  static String name(int edge) {
    return "edge" + edge;
  }

  int communities() {
    return Math.ceilDiv(edges, EDGES_PER_COMMUNITY);
  }

  void register() throws IOException {
    for (int edge = 0; edge < edges; edge++) {
      KeyFixtures.register(registrations(), name(edge));
    }
  }

  /** Registers some further edges, which only {@link #add} declares. */
  void register(int more) throws IOException {
    for (int edge = edges; edge < edges + more; edge++) {
      KeyFixtures.register(registrations(), name(edge));
    }
  }

  /** Declares all edges in the given zone. */
  void declare(String zone) throws IOException {
    for (int community = 0; community < communities(); community++) {
      declare(community, zone);
    }
  }

  /** Declares one Community, and its edges in the given zone. */
  void declare(int community, String zone) throws IOException {
    var text = new StringBuilder();
    var members = new StringBuilder();
    for (int edge = community * EDGES_PER_COMMUNITY;
        edge < Math.min(edges, (community + 1) * EDGES_PER_COMMUNITY);
        edge++) {
      text.append(edge(name(edge), "site" + edge / 10, zone));
      members.append(members.isEmpty() ? "" : ", ").append(CLUSTER + "." + name(edge));
    }
    text.append(
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: line%d }
        spec: { members: [%s] }
        """
            .formatted(community, members));
    write("line" + community, text.toString());
  }

  /** Moves a single edge to another zone. */
  void move(int edge, String zone, String to) throws IOException {
    var file = intent().resolve("line" + edge / EDGES_PER_COMMUNITY + ".yaml");
    var site = "site" + edge / 10;
    var before = edge(name(edge), site, zone);
    var text = Files.readString(file);
    if (!text.contains(before)) {
      throw new IllegalArgumentException(name(edge) + " is not in zone " + zone);
    }
    write("line" + edge / EDGES_PER_COMMUNITY, text.replace(before, edge(name(edge), site, to)));
  }

  /** Declares one more edge in its own file, in the site of the first edge. */
  void add(String name) throws IOException {
    write(name, edge(name, "site0", "a").replace("---\n", ""));
  }

  void remove(String name) throws IOException {
    Files.delete(intent().resolve(name + ".yaml"));
  }

  /** Declares a Community of the first edge and another edge. */
  void pair(int edge) throws IOException {
    write(
        "pair",
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: pair }
        spec: { members: [%1$s.%2$s, %1$s.%3$s] }
        """
            .formatted(CLUSTER, name(0), name(edge)));
  }

  /** Declares a Service with the given port and one pod on the first edge. */
  void service(int port) throws IOException {
    write(
        "service",
        """
        apiVersion: v1
        kind: Service
        metadata: { name: web }
        spec: { clusterIP: 10.96.0.80, ports: [{ port: %d }] }
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata: { name: web, labels: { kubernetes.io/service-name: web } }
        addressType: IPv4
        ports: [{ port: 8080 }]
        endpoints: [{ nodeName: %s, addresses: [10.128.0.5] }]
        """
            .formatted(port, name(0)));
  }

  private static String edge(String name, String site, String zone) {
    return """
    apiVersion: v1
    kind: Node
    metadata:
      name: %s
      labels:
        node-role.kubernetes.io/edge: ""
        selvedge.io/site: %s
        topology.kubernetes.io/zone: %s
    ---
    """
        .formatted(name, site, zone);
  }

  Path intent() {
    return directory.resolve("intent");
  }

  Path registrations() {
    return directory.resolve("registrations");
  }

  /** Writes a manifest file atomically, so that a reader never sees a partial file. */
  private void write(String name, String text) throws IOException {
    var temporary = Files.writeString(intent().resolve("." + name), text);
    Files.move(temporary, intent().resolve(name + ".yaml"), StandardCopyOption.ATOMIC_MOVE);
  }
}
