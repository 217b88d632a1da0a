// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.ResolverSettings;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.model.IpAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DnsSettingsTest {
  @Test
  void defaultsToFabEdgeDnsAddress() {
    var settings = parse("");

    assertThat(settings.addresses()).containsExactly(IpAddress.parse("169.254.25.10"));
    assertThat(settings.server().resolve())
        .isEqualTo(
            new ResolverSettings(
                new DnsZoneSettings(DomainName.parse("cluster.local"), 30, settings.addresses()),
                Map.of(),
                Duration.ofDays(3),
                false,
                0,
                200));
    assertThat(parse("enabled = off").addresses()).isEmpty();
  }

  @Test
  void parsesUpstreamsWithAndWithoutPort() {
    assertThat(
            parse("forwards = [{ zone = \".\", to = [\"10.0.0.1\", \"[fd00::1]:5353\"] }]")
                .server()
                .resolve()
                .forwards())
        .containsExactly(
            Map.entry(
                DomainName.ROOT,
                List.of(
                    new InetSocketAddress("10.0.0.1", 53),
                    new InetSocketAddress("fd00::1", 5353))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
"""
addresses = ["127.0.0.1"]                                       | dns.addresses: pods cannot send DNS queries to 127.0.0.1
domain = "a..b"                                                 | dns.domain: invalid domain name 'a..b'
domain = global                                                 | dns.domain: invalid cluster domain 'global.'
ttl = 2h                                                        | dns.ttl must be from 0 to 3600
forwards = [{ zone = corp, to = [] }]                           | dns.forwards: the zone corp. must be listed only once
forwards = [{ zone = corp, to = [dns.corp] }]                   | dns.forwards: 'dns.corp' is not an IP address
forwards = [{ zone = svc.cluster.local, to = ["10.0.0.1"] }]    | dns.forwards: the zone svc.cluster.local. cannot be forwarded
fallback = peer                                                 | dns.fallback: 'peer' is not supported
global.port = 70000                                             | dns.global.port must be from 0 to 65535
""")
  void reportsInvalidSetting(String setting, String expectedMessage) {
    assertThatThrownBy(() -> parse(setting))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("selvedge.node." + expectedMessage);
  }

  private static DnsSettings parse(String overrides) {
    return DnsSettings.of(
        ConfigFactory.load(
                ConfigFactory.parseString("selvedge.node.dns { %s }".formatted(overrides)))
            .getConfig("selvedge.node"));
  }
}
