// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.model.Cidr;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests reading Nodes in parsed form without line numbers, as an API server provides them. */
class NodeManifestParserTest {
  @Test
  void prefersFabEdgeSubnetsAnnotationOverPodCidr() {
    var node = read("10.244.1.0/24", Map.of("fabedge.io/subnets", "10.233.4.0/24, fd00:4::/64"));

    assertThat(node.declarations())
        .singleElement()
        .extracting(declared -> ((DeclaredManifestObject.OfNode) declared).node().podCidrs())
        .isEqualTo(new TreeSet<>(List.of(Cidr.parse("10.233.4.0/24"), Cidr.parse("fd00:4::/64"))));
  }

  @Test
  void errorsIncludeFieldButNoLineNumber() {
    assertThat(read("10.244.1.0/33", Map.of()).rejections())
        .singleElement()
        .extracting(rejection -> rejection.error().toString())
        .asString()
        .startsWith("nodes/edge1: spec.podCIDRs[0]: '10.244.1.0/33' has a prefix length");
  }

  private static IntentSourceReadResult.Snapshot read(
      String podCidr, Map<String, String> annotations) {
    return ManifestReader.read(
        "nodes/edge1",
        Map.of(
            "apiVersion",
            "v1",
            "kind",
            "Node",
            "metadata",
            Map.of("name", "edge1", "annotations", annotations),
            "spec",
            Map.of("podCIDRs", List.of(podCidr), "unschedulable", true)));
  }
}
