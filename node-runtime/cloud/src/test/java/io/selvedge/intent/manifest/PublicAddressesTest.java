// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.ValueWithLocation;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests parsing public addresses with ports, and formatting them for the last good copy of the
 * manifests.
 */
class PublicAddressesTest {
  @ParameterizedTest
  @CsvSource({"connectorPort: 4567, 0", "connectorTCPPort: 443, 1", "connectorWorkers: true, 1"})
  void rejectsExtraPortsWhenConnectorsShareAnAddress(String setting, int rejections) {
    var fabric =
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Fabric
        metadata: { name: beijing }
        spec:
          clusterCIDRs: [10.244.0.0/16]
          serviceCIDRs: [10.96.0.0/16]
          connectors:
            - { node: cloud1, publicAddresses: ["10.99.1.2:4501"] }
            - { node: cloud2, publicAddresses: ["10.99.1.2:4502"] }
          %s
        """
            .formatted(setting);

    assertThat(ManifestReader.read("a.yaml", fabric).rejections())
        .hasSize(rejections)
        .allMatch(each -> each.error().problem().contains("shares a public address with cloud1"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "10.99.2.2:4501, Gate.example.com:4501, | 10.99.2.2:4501 gate.example.com:4501 | 0",
        "[2001:db8::2]:4501, 10.99.2.2:4502     | [2001:db8:0:0:0:0:0:2]:4501          | 1",
        "10.99.2.2:4501, 10.99.2.3              | 10.99.2.3                            | 1",
        "10.99.2.2:500                          | 10.99.2.2:500                        | 0",
        "10.99.2.2:500, 2001:db8::2:4501        | 10.99.2.2 2001:db8:0:0:0:0:2:4501    | 0"
      })
  void keepsOnlyAddressesWithTheSamePort(String written, String expected, int rejections) {
    var read =
        ManifestReader.read(
            "a.yaml",
            "{ apiVersion: v1, kind: Node, metadata: { name: edge1, annotations: { %s: '%s' } } }"
                .formatted(NodeManifestParser.PUBLIC_ADDRESSES, written));

    var declared = (DeclaredManifestObject.OfNode) read.declarations().getFirst();
    assertThat(texts(declared)).containsExactly(expected.split(" "));
    assertThat(read.rejections()).hasSize(rejections);
  }

  private static List<String> texts(DeclaredManifestObject.OfNode declared) {
    int port = declared.node().publicPort();
    return Stream.concat(
            declared.node().publicAddresses().stream()
                .map(each -> port != 0 && each.isV6() ? "[" + each + "]" : each.toString()),
            declared.publicHosts().stream().map(ValueWithLocation::value))
        .map(each -> port == 0 ? each : each + ":" + port)
        .toList();
  }
}
