// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.json.Json;
import io.selvedge.node.testing.JsonSchemas;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

class BenchmarkBuildComparisonTest {
  private static final MeasurementSeries BASELINE = series("e24c6b9", 200, 100, 900);
  private static final MeasurementSeries CURRENT = series("0123456", 80, 70, 50);

  @Test
  void computesRatiosFromMedians() {
    var document = new BenchmarkBuildComparison(CURRENT, BASELINE).document();
    assertThat(document.get("ratios")).isEqualTo(Map.of("rss", 0.35, "cpu", 0.35));
    assertThat(document.get("baseline"))
        .asInstanceOf(InstanceOfAssertFactories.MAP)
        .containsEntry("build", "e24c6b9")
        .containsEntry("rss", 200L << 20)
        .containsEntry("cpu", 200.0);
  }

  @Test
  void formatsComparisonAsTable() {
    assertThat(new BenchmarkBuildComparison(CURRENT, BASELINE).table())
        .isEqualTo(
            """
                    e24c6b9     0123456    RATIO
            memory  200.0 MiB   70.0 MiB   0.35
            time    200.0 ms/s  70.0 ms/s  0.35
            """);
  }

  @Test
  void jsonOutputMatchesSchema() {
    for (var compared :
        List.of(
            new BenchmarkBuildComparison(CURRENT, BASELINE),
            new BenchmarkBuildComparison(CURRENT, null))) {
      assertThat(JsonSchemas.violations("bench.schema.json", Json.pretty(compared.document())))
          .isEmpty();
    }
  }

  @Test
  void reportsLargestSampleAsP99OfFewSamples() {
    var hundred = IntStream.rangeClosed(1, 100).mapToObj(i -> 101.0 - i).toList();
    assertThat(BenchmarkMeasurement.percentile(hundred, 99)).isEqualTo(99);
    assertThat(BenchmarkMeasurement.percentile(hundred, 50)).isEqualTo(50);
    assertThat(BenchmarkMeasurement.percentile(List.of(3.0, 1.0, 2.0), 99)).isEqualTo(3);
  }

  @Test
  void omitsRatioToZero() {
    var compared = new BenchmarkBuildComparison(CURRENT, series("e24c6b9", 0));
    assertThat(compared.document().get("ratios")).isEqualTo(Map.of());
    assertThat(compared.table().lines().skip(1)).hasSize(2).allMatch(row -> row.endsWith(" -"));
  }

  @Test
  void omitsRatioOfQuantityThatBaselineLacks() {
    var cpu = new BenchmarkMeasurement("cpu", "time", Unit.MILLISECONDS, 140);
    var compared =
        new BenchmarkBuildComparison(
            CURRENT, new MeasurementSeries("e24c6b9", List.of(List.of(cpu))));
    assertThat(compared.document().get("ratios")).isEqualTo(Map.of("cpu", 0.5));
    assertThat(compared.table()).containsPattern("memory +- +70.0 MiB +-");
  }

  @Test
  void omitsRatiosWithoutBaseline() {
    var alone = new BenchmarkBuildComparison(CURRENT, null);
    assertThat(alone.document()).containsOnlyKeys("current");
    assertThat(alone.table()).doesNotContain("RATIO").contains("70.0 MiB");
  }

  private static MeasurementSeries series(String build, double... values) {
    return new MeasurementSeries(
        build,
        DoubleStream.of(values)
            .mapToObj(value ->
                List.of(
                    new BenchmarkMeasurement("rss", "memory", Unit.BYTES, value * (1 << 20)),
                    new BenchmarkMeasurement("cpu", "time", Unit.MILLISECONDS, value)))
            .toList());
  }
}
