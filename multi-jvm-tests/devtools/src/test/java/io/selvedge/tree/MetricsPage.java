// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.NetworkPolicyRuleTable;
import io.selvedge.node.metrics.MetricFamily;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.replication.gossip.GossipRejectionReason;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Generates the reference of the metrics from their definitions and the Javadoc of their labels.
 */
final class MetricsPage {

  private MetricsPage() {}

  static String render() throws IOException {
    return """
    # Metrics

    Each node serves these metrics at `/metrics`, with the labels in braces. [Monitor a fabric](../how-to/monitor.md) explains how to collect them.
    The same port serves `/healthz`, which fails if a component hangs, and `/readyz`, which fails if the node itself is not [healthy](../concepts/health.md).

    ## Gauges

    %s
    ## Counters

    %s
    ## Histograms

    %s
    ## Label values

    * `health` is one of %s.
    * The `state` of a tunnel is one of %s.
    * The `path` of a tunnel is one of %s.

    ### ESP drop reasons

    * `replayed`: The packet is a duplicate, or was overtaken by more than 1,024 packets (4,032 with the plugin).
    * `unknown-spi`, `no-sa`, `expired`: The packet has no usable security association.
    * `malformed`, `authentication-failed`, `outside-selectors`: The packet is corrupt or forged.
    * `congestion-experienced`: A router marked a packet that lacks ECN support.

    The remaining reasons are internal errors and full queues. The kernel's counts include other programs' tunnels, and `libipsec` has none.

    ### Firewall drop reasons

    %s
    ### Network policy drop reasons

    %s
    ### Gossip rejection reasons

    %s\
    """
        .formatted(
            families("gauge"),
            families("counter"),
            families("histogram"),
            values(PathHealth.values()),
            values(PeerPath.State.values()),
            values(PeerPath.PathType.values()),
            firewallReasons(),
            reasons(NetworkPolicyRuleTable.DropReason.class),
            reasons(GossipRejectionReason.class));
  }

  private static String families(String type) {
    return MetricFamily.all().stream()
        .filter(family -> family.type().equals(type))
        .map(family -> {
          var labels = "{" + String.join(",", family.labels()) + "}";
          return "| `%s%s` | %s |\n"
              .formatted(family.name(), labels.replace("{}", ""), family.help());
        })
        .collect(joining("", "| Metric | Description |\n|---|---|\n", ""));
  }

  private static String firewallReasons() throws IOException {
    return Pattern.compile("(?:// (.*)\\s+)?\"(\\w+)_dropped\"")
        .matcher(source("NftFilterTableBuilder"))
        .results()
        .map(counter -> item(counter.group(2), counter.group(1)))
        .collect(joining());
  }

  /** Lists the constants of an enum, each with the first sentence of its Javadoc. */
  private static String reasons(Class<? extends Enum<?>> type) throws IOException {
    var source = source(type.getNestHost().getSimpleName()).replaceAll("\\s*\n *\\*(?!/)", "");
    var text = new StringBuilder();
    for (var constant : type.getEnumConstants()) {
      var javadoc =
          Pattern.compile("/\\*\\* ([^.]*\\.)[^*]*\\*/\\s+" + constant.name() + "\\b")
              .matcher(source);
      text.append(item(label(constant), javadoc.find() ? javadoc.group(1) : null));
    }
    return text.toString();
  }

  private static String values(Enum<?>[] constants) {
    return Stream.of(constants).map(each -> "`" + label(each) + "`").collect(joining(", "));
  }

  private static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static String item(String reason, @Nullable String description) {
    assertThat(description).as("the comment of the reason %s", reason).isNotNull();
    return "* `%s`: %s\n".formatted(reason, description);
  }

  private static String source(String type) throws IOException {
    var file = SourceTree.types().stream().filter(each -> SourceTree.nameOf(each).equals(type));
    return Files.readString(file.findFirst().orElseThrow());
  }
}
