// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeSettingsParserTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{ settings: { ipsec.backend: userspace, dns: { ttl: 10 seconds, enabled: false } } }",
        "{ settings: { uplinks: [{ device: wwan0, budget: 5000000000 }, { device: a, budget: 2 GiB"
            + " }] } }",
        "{ settings: { ipsec.copy-dscp: true } }",
        "{ nodeSelector: { selvedge.io/site: a }, settings: { authority.removal-limit: 0.5 } }",
        "{ nodeSelector: { node-role.kubernetes.io/edge: '' }, settings: {} }",
        "{ settings: { reconcile.backoff-max: 5m } }, { settings: { reconcile.backoff-min: 1m } }"
      })
  void acceptsValidSettings(String entries) {
    assertThat(errors(entries)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          { settings: { ipsec.backend: fast } }              | [0].settings | use auto, kernel
          { settings: {} }, { settings: { dns.tll: 1s } }    | [1].settings | dns.tll is not a setting
          { settings: { ipsec: { charon: /bin/sh } } }       | [0].settings | ipsec.charon is not a setting
          { settings: { intent.folder: /tmp } }              | [0].settings | intent.folder is not a setting
          { settings: { uplinks: [{ device: a, price: 1 }] } } | [0].settings | unknown field 'price'
          { settings: { lan.announce: maybe } }              | [0].settings | lan.announce
          { settings: { ipsec.copy-dscp: out } }             | [0].settings | ipsec.copy-dscp
          { settings: { dns.rate: 5 } }                      | [0].settings | rate
          { settings: { cni.bridge: "a; flush ruleset" } }   | [0].settings | must be an interface name
          { settings: [a] }                                  | [0].settings | must be a mapping
          { selector: {}, settings: {} }                     | [0].selector | is not a known field
          { nodeSelector: { ring: a }, settings: {} }        | [0].nodeSelector | a node can change
          """)
  void namesTheFieldAndTheCause(String entries, String field, String cause) {
    assertThat(errors(entries))
        .singleElement()
        .asString()
        .contains("spec.workloads.nodeSettings" + field, cause);
  }

  /** Fails when a setting is added, until someone has decided whether Helm may set it. */
  @Test
  void allowsEverySettingExceptIdentityPathsAndThoseOfTheChart() {
    var rejected =
        ConfigFactory.defaultReference().getConfig("selvedge.node").entrySet().stream()
            .filter(each -> {
              var entry = Map.of("settings", Map.of(each.getKey(), each.getValue().unwrapped()));
              return !NodeSettingsParser.errors(Map.of("nodeSettings", List.of(entry))).isEmpty();
            })
            .map(Map.Entry::getKey);
    assertThat(rejected)
        .containsExactlyInAnyOrder(
            """
            name data-dir enrollment ipsec.charon dns.resolv-conf join-relay metrics.port
            connector.proxy-credentials
            metrics.cloud-port cni.conf-dir cni.ipam-dir cni.results-dir cni.bin-dir
            cni.plugin-source cni.detect cni.probe-namespace services.root services.runtimes
            services.kubelets bootstrap.pod-selector bootstrap.service-account
            bootstrap.contact-points authority.journal authority.audit-retention
            authority.password-file authority.key authority.console-sockets authority.mcs
            authority.certificate-lifetime authority.cluster-token-file authority.tokens.accepted
            authority.tokens.port authority.tokens.private-address authority.tokens.service-account
            """
                .split("\\s+"));
  }

  private static List<String> errors(String entries) {
    var fabric =
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Fabric
        metadata: { name: beijing }
        spec:
          clusterCIDRs: [10.244.0.0/16]
          serviceCIDRs: [10.96.0.0/16]
          connectors: [{ node: cloud1, publicAddresses: [203.0.113.2] }]
          workloads: { image: agent, nodeSettings: [%s] }
        """
            .formatted(entries);
    return ManifestReader.read("fabric.yaml", fabric, true).rejections().stream()
        .map(each -> each.error().toString())
        .toList();
  }
}
