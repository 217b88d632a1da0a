// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

/** Tests the resource measurements for lab nodes by applying them to the test's own process. */
class FootprintBenchmarkTest {
  private static final ProcessStats SELF =
      new ProcessStats(Path.of("/proc", Long.toString(ProcessHandle.current().pid())));

  @Test
  void selectsEdgeWithMostPeers() {
    assertThat(
            FootprintBenchmark.edge(
                """
                {"nodes": [
                  {"node": "cloud1", "roles": ["cloud", "connector"], "tunnels": [{}, {}, {}]},
                  {"node": "edge1", "roles": ["edge"], "tunnels": [{}]},
                  {"node": "edge2", "roles": ["edge"], "tunnels": [{}, {}]},
                  {"node": "edge3", "roles": ["edge"], "down": true}]}
                """))
        .isEqualTo("edge2");
  }

  @Test
  void findsProcessesOfNetworkNamespaceWithCpuTime() throws IOException {
    var here = new NetnsProcesses(SELF.link("ns/net"));
    assertThat(here.all()).contains(SELF);
    assertThat(here.jvm().link("exe")).endsWith("/java");
    assertThat(here.cpuTime()).isGreaterThanOrEqualTo(SELF.cpuTime());
    assertThat(SELF.cpuTime()).isPositive();
    var ownCpuTime = SELF.cpuTime();
    assertThat(NetnsProcesses.cpuTimes().get(here)).isGreaterThanOrEqualTo(ownCpuTime);
    assertThat(here.residentBytes()).isGreaterThan(SELF.bytes("RssAnon"));
    assertThat(new NetnsProcesses("net:[0]").all()).isEmpty();
    assertThat(new ProcessStats(Path.of("/proc/0")).cpuTime()).isEqualTo(Duration.ZERO);
  }

  @Test
  void readsMemoryAndThreadsFromProcStatus() {
    assertThat(SELF.bytes("VmRSS")).isBetween(SELF.bytes("RssAnon"), SELF.bytes("VmSize"));
    assertThat(SELF.number("Threads")).isGreaterThan(5);
  }

  @Test
  void separatesProjectJarsFromThirdPartyJars() throws IOException {
    var slf4j = jarOf(Logger.class);
    var jackson = jarOf(JSON.class);
    var jars = JarSizes.of(List.of(slf4j, jackson));
    assertThat(jars).isEqualTo(new JarSizes(0, Files.size(slf4j) + Files.size(jackson)));
    assertThat(JarSizes.of(SELF.id()).libraries()).isGreaterThanOrEqualTo(jars.libraries());
  }

  private static Path jarOf(Class<?> type) {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().getPath());
  }
}
