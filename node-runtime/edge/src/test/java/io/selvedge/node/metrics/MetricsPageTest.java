// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.replication.gossip.RejectionReason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code docs/reference/metrics.md} lists exactly the metric families that the code
 * defines, with the same types, labels and help texts.
 */
class MetricsPageTest {
    private static final Path PAGE = Path.of("../../docs/reference/metrics.md");

    @Test
    void tableMatchesDefinedMetrics() throws IOException {
        assertThat(Files.readAllLines(PAGE))
                .filteredOn(line -> line.startsWith("| `selvedge_"))
                .containsExactlyElementsOf(
                        Arrays.stream(Metric.values()).map(MetricsPageTest::row).toList());
    }

    @Test
    void mentionsOnlyDefinedMetrics() throws IOException {
        var names = Arrays.stream(Metric.values()).map(Metric::toString).toList();
        assertThat(Pattern.compile("selvedge_\\w+").matcher(Files.readString(PAGE)).results())
                .extracting(name -> name.group().replaceFirst("_bucket$", ""))
                .isSubsetOf(names);
    }

    @Test
    void listsAllGossipRejectionReasons() throws IOException {
        assertThat(
                        Files.readAllLines(PAGE).stream()
                                .filter(line -> line.matches("\\| `[a-z-]+` \\| .*"))
                                .map(line -> line.split("`", -1)[1]))
                .containsExactlyElementsOf(
                        Arrays.stream(RejectionReason.values())
                                .map(each -> each.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                                .toList());
    }

    private static String row(Metric metric) {
        var labels =
                metric.labels().stream()
                        .map(label -> "`" + label + "`")
                        .collect(Collectors.joining(", "));
        return "| `%s` | %s | %s | %s |".formatted(metric, metric.type(), labels, metric.help());
    }
}
