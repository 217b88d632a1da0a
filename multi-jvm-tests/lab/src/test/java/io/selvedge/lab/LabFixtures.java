// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Lab topologies and resource files that several tests share. */
final class LabFixtures {
  private LabFixtures() {}

  /**
   * Returns the topology of the demo: two public sites and two sites behind NAT, the first of which
   * has two nodes.
   */
  static LabTopology demo() {
    return new LabTopology(
        List.of(
            site("cloud", false, "10.99.1.0/24"),
            site("plant-a", true, "192.168.50.0/24"),
            site("plant-b", true, "192.168.60.0/24"),
            site("edge4", false, "10.99.4.0/24")),
        List.of(
            node("cloud1", "cloud", "10.99.1.2"),
            node("edge1", "plant-a", "192.168.50.11"),
            node("edge2", "plant-a", "192.168.50.12"),
            node("edge3", "plant-b", "192.168.60.13"),
            node("edge4", "edge4", "10.99.4.2")),
        List.of(new LabTopology.Pod("edge1-a", "edge1")));
  }

  static List<Cidr> protectedCidrs() {
    return List.of(
        Cidr.parse("10.244.0.0/16"), Cidr.parse("10.96.0.0/16"), Cidr.parse("100.71.0.0/16"));
  }

  static String resource(String name) {
    try (var stream = LabFixtures.class.getResourceAsStream(name)) {
      if (stream == null) {
        throw new AssertionError("test resource not found: " + name);
      }
      return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static LabTopology.Site site(String name, boolean nat, String subnet) {
    return new LabTopology.Site(
        name, nat ? NatType.PORT_DEPENDENT : NatType.NONE, Cidr.parse(subnet));
  }

  private static LabTopology.Node node(String name, String site, String address) {
    return new LabTopology.Node(name, site, IpAddress.parse(address));
  }
}
