// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.bench.PodTrafficGenerator.Bulk;
import io.selvedge.bench.ThroughputBenchmark.Candidate;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ThroughputBenchmarkTest {
  private final Map<Candidate, Bulk> bulk =
      new EnumMap<>(
          Map.of(Candidate.SELVEDGE, new Bulk(6, 1, 1), Candidate.WIREGUARD, new Bulk(12, 1, 1)));
  private final Map<Candidate, Double> packets =
      new EnumMap<>(
          Map.of(
              Candidate.SELVEDGE,
              10.0,
              Candidate.WIREGUARD,
              40.0,
              Candidate.PLAIN,
              5.0,
              Candidate.RULES,
              14.0));

  @Test
  void dividesCostOfSelvedgeByCostOfOtherCandidates() {
    bulk.put(Candidate.LIBIPSEC, new Bulk(60, 1, 1));
    bulk.put(Candidate.RELAYED, new Bulk(15, 1, 1));
    packets.putAll(Map.of(Candidate.TWO_TUNNELS, 10.0, Candidate.MANY_TUNNELS, 11.0));
    assertThat(values())
        .containsEntry("cpuPerGiBRatioToWireguard", 0.5)
        .containsEntry("cpuPerGiBRatioToLibipsec", 0.1)
        .containsEntry("cpuPerPacketRatioToWireguard", 0.25)
        .containsEntry("cpuPerInterleavedPacketRatioToWireguard", 0.75)
        .containsEntry("cpuPerGiBRatioOfRelayed", 2.5)
        .containsEntry("cpuPerPacketRatioOfManyTunnels", 1.1)
        .containsEntry("rulesCpuPerMillionPackets", 4.5);
  }

  @Test
  void omitsRatiosOfMissingCandidates() {
    assertThat(values())
        .doesNotContainKeys("cpuPerGiBRatioToLibipsec", "cpuPerPacketRatioOfManyTunnels");
  }

  @Test
  void readsMedianRoundTripFromPingOutput() {
    var output =
        """
        PING 10.244.2.2 (10.244.2.2) 56(84) bytes of data.
        64 bytes from 10.244.2.2: icmp_seq=1 ttl=62 time=0.412 ms
        64 bytes from 10.244.2.2: icmp_seq=2 ttl=62 time=131 ms
        64 bytes from 10.244.2.2: icmp_seq=4 ttl=62 time=7.80 ms
        """;
    assertThat(PodTrafficGenerator.medianRoundTrip(output)).isEqualTo(7.8);
    assertThatThrownBy(() -> PodTrafficGenerator.medianRoundTrip(""))
        .hasMessageContaining("no ping");
  }

  private Map<String, Double> values() {
    var interleaved = Map.of(Candidate.SELVEDGE, 30.0, Candidate.WIREGUARD, 40.0);
    return ThroughputBenchmark.measurements(bulk, packets, interleaved).stream()
        .collect(Collectors.toMap(BenchmarkMeasurement::name, BenchmarkMeasurement::value));
  }
}
