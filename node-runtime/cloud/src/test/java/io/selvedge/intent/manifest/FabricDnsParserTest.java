// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.model.FabricDnsSettings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FabricDnsParserTest {
  private static final String FABRIC =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata: { name: beijing }
      spec:
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
        dns:
          %s
      """;

  @Test
  void parsesAndWritesPostQuantumRequirement() {
    var read = ManifestReader.read("a.yaml", FABRIC.formatted("{}\n  requirePostQuantum: true"));
    var written = ManifestReader.read("b.yaml", SampleManifests.storedText(read.declarations()));
    assertThat(List.of(read, written, ManifestReader.read("c.yaml", FABRIC.formatted("{}"))))
        .extracting(each ->
            ((DeclaredManifestObject.OfFabric) each.declarations().getFirst()).requirePostQuantum())
        .containsExactly(true, true, false);
  }

  @Test
  void parsesAndWritesAllFields() {
    var read =
        ManifestReader.read(
            "a.yaml",
            FABRIC.formatted(
                "{ stubDomains: { Corp.Example.: [10.0.0.53, '[fd00::53]:5353'] },"
                    + " upstreamServers: ['fd00::1'], redirectKubeDNS: false }"));
    var expected =
        new FabricDnsSettings(
            new TreeMap<>(
                Map.of(
                    "corp.example",
                    List.of("10.0.0.53", "[fd00::53]:5353"),
                    ".",
                    List.of("fd00::1"))),
            true);

    var written = ManifestReader.read("b.yaml", SampleManifests.storedText(read.declarations()));
    assertThat(List.of(read, written))
        .extracting(
            each -> ((DeclaredManifestObject.OfFabric) each.declarations().getFirst()).dns())
        .containsOnly(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
"""
stubDomains: { "*.corp": [10.0.0.1] }                | is not a valid stub domain
stubDomains: { ".": [10.0.0.1] }                     | is not a valid stub domain
stubDomains: { svc.cluster.local: [10.0.0.1] }       | cannot be forwarded
stubDomains: { corp: [10.0.0.1], CORP.: [10.0.0.2] } | repeats another stub domain
stubDomains: { corp: [] }                            | has 0 servers
upstreamServers: [dns.corp]                          | is not the address of a DNS server
upstreamServers: ["10.53"]                           | is not the address of a DNS server
upstreamServers: ["10.0.0.1:0"]                      | is not the address of a DNS server
upstreamServers: ["10.0.0.1:70000"]                  | is not the address of a DNS server
upstreamServers: [0.0.0.0]                           | is not the address of a DNS server
""")
  void rejectsInvalidValue(String dns, String problem) {
    assertThat(ManifestReader.read("a.yaml", FABRIC.formatted(dns)).rejections())
        .singleElement()
        .matches(each -> each.error().problem().contains(problem), problem);
  }
}
