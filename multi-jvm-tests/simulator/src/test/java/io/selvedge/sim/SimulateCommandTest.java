// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.node.testing.JsonSchemas;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

@Tag("slow")
class SimulateCommandTest {
  private static final String SMALL = "--nodes 60 --sites 12 --community 20 --duration 5s";
  private static final String TINY = "--nodes 12 --sites 4 --community 4 --duration 2s";

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @Test
  void smallFabricConvergesAndResultsMatchSchema() throws IOException {
    var results = measure(SMALL + " --loss 5% --partition-hours 0.02 -o json");
    assertThat(JsonSchemas.violations("scale.schema.json", out.toString())).isEmpty();
    assertThat(results).containsEntry("nodes", 60).containsEntry("loss", 0.05);
    for (var section : new String[] {"convergence", "fabricWide"}) {
      assertThat(number(results, section, "p50Seconds")).isPositive();
      assertThat(number(results, section, "p99Seconds"))
          .isBetween(number(results, section, "p50Seconds"), 10.0);
      assertThat(number(results, section, "incomplete")).isZero();
      assertThat(number(results, section, "bytesPerChange")).isPositive();
    }
    assertThat(number(results, "convergence", "nodes")).isBetween(20.0, 59.0);
    assertThat(number(results, "fabricWide", "nodes")).isEqualTo(60);
    assertThat(number(results, "idleBytesPerSecond")).isBetween(1.0, 10_000.0);
    assertThat(number(results, "heapBytesPerNode")).isBetween(10_000.0, 4e6);
    assertThat(number(results, "plan", "fullMillis")).isPositive();
    assertThat(number(results, "heal", "seconds")).isBetween(0.1, 10.0);
    assertThat(err.toString()).contains("building 60 nodes");
  }

  @Test
  void resultsAreDeterminedBySeed() throws IOException {
    var first = withoutTimings(measure(TINY + " --seed 7 -o json"));
    var second = withoutTimings(measure(TINY + " --seed 7 -o json"));
    assertThat(second).isEqualTo(first);
    assertThat(withoutTimings(measure(TINY + " --seed 8 -o json")).get("convergence"))
        .isNotEqualTo(first.get("convergence"));
  }

  @Test
  void printsTableByDefault() {
    assertThat(run(SMALL + " --naive --partition-hours 0.01")).isZero();
    assertThat(out.toString())
        .startsWith("60 nodes at 12 sites, 20 members per Community, 1% loss, seed 1, naive")
        .contains(
            "endpoint change", "to 60 nodes each", "heap per edge", " after the partition ended")
        .doesNotContain("NOT", "NaN", "Infinity");
  }

  @Test
  void chaosChecksNetworkPolicies(@TempDir Path directory) {
    var report = directory.resolve("report.md");
    assertThat(run("chaos --network-policy --seed 1 --report " + report))
        .as("%s%s", out, err)
        .isZero();
    assertThat(out.toString()).isNotBlank();
    assertThat(report).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "--nodes 2, --nodes 2: must be from 3 to 20000",
    "--nodes 10 --sites 10, '--sites 10: must be from 1 to 9 (less than --nodes)'",
    "--nodes 50 --sites 5 --community 50, '--community 50: must be from 2 to 49'",
    "--loss 95%, '--loss 0.95: must be from 0 to 0.9, given as a fraction such as 0.01 or a"
        + " percentage'",
    "--loss some, 'is not a valid rate; use a fraction such as 0.01 or a percentage such as 1%'",
    "--duration 1d, 'is not a valid duration; use a value such as 90s, 5m or 1h'",
    "chaos --network-policy --cluster-set, cannot be combined",
    "--duration 0, --duration PT0S: must be from 1s to 24h",
    "--partition-hours -1, --partition-hours -1.0: must be from 0 to 24"
  })
  void rejectsInvalidOptionAndSuggestsFix(String options, String expectedError) {
    assertThat(run(options)).isEqualTo(2);
    assertThat(err.toString()).contains(expectedError);
    assertThat(out.toString()).isEmpty();
  }

  private Map<String, Object> measure(String options) throws IOException {
    out.getBuffer().setLength(0);
    assertThat(run(options)).as(err.toString()).isZero();
    return JSON.std.mapFrom(out.toString());
  }

  private int run(String options) {
    return new CommandLine(new SimulateCommand())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(options.split(" "));
  }

  private static Map<String, Object> withoutTimings(Map<String, Object> results) {
    assertThat(results.remove("plan")).isNotNull();
    assertThat(results.remove("heapBytesPerNode")).isNotNull();
    assertThat(part(results, "run").remove("wallSeconds")).isNotNull();
    assertThat(part(results, "run").remove("peakHeapBytes")).isNotNull();
    return results;
  }

  private static double number(Map<String, Object> results, String key) {
    return ((Number) Objects.requireNonNull(results.get(key))).doubleValue();
  }

  private static double number(Map<String, Object> results, String part, String key) {
    return number(part(results, part), key);
  }

  @SuppressWarnings("unchecked") // a JSON object is a map with string keys
  private static Map<String, Object> part(Map<String, Object> results, String key) {
    return (Map<String, Object>) Objects.requireNonNull(results.get(key));
  }
}
