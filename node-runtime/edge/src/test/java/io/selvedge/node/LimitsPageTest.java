// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.ratelimit.TokenBucketRate;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.service.ServiceExportLimitCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that the values in {@code docs/contributing/rate-limits.md} equal the values in the code.
 */
class LimitsPageTest {
  private static final Path PAGE = Path.of("../../docs/contributing/rate-limits.md");

  /** Matches a number with an optional binary unit, or a period without a number. */
  private static final Pattern QUANTITY =
      Pattern.compile("(\\d[\\d,]*)(?: (KiB|MiB))?|per (second|minute)");

  private static final Map<String, Long> UNITS =
      Map.of("KiB", 1L << 10, "MiB", 1L << 20, "second", 1L, "minute", 60L);

  @Test
  void listsExactlyTheConstantsWithTheirValues() throws Exception {
    var expected = new TreeMap<String, List<Long>>();
    for (var field : FloodLimits.class.getFields()) {
      expected.put(
          "`" + field.getName() + "`",
          field.get(null) instanceof TokenBucketRate rate
              ? numbers(rate)
              : List.of((long) field.getInt(null)));
    }
    var documented = rows();
    documented.keySet().removeIf(name -> !name.matches("`[A-Z_]+`"));

    assertThat(documented).isEqualTo(expected);
  }

  @Test
  void listsGossipBudgets() throws IOException {
    var settings = GossipSettings.DEFAULT;
    long tick = settings.tick().toMillis();
    assertThat(rows())
        .containsEntry("Neighbour budget", List.of((long) settings.budgetBytes(), tick))
        .containsEntry("Total budget", List.of((long) settings.totalBytes(), tick))
        .containsEntry("Receive budget", numbers(settings.receiveRate()))
        .containsEntry("Record store", List.of(settings.maxStoredBytes()));
  }

  @Test
  void listsWriterQuotas() throws IOException {
    assertThat(rows())
        .containsEntry("Unknown writer", numbers(RecordQuota.UNKNOWN_WRITER))
        .containsEntry("Edge or cloud agent", numbers(RecordQuota.NODE))
        .containsEntry("Cloud node", numbers(RecordQuota.forCloudNode(1_024)))
        .containsEntry("Connector, on a cloud node", numbers(RecordQuota.betweenCloudNodes(1_024)))
        .containsEntry("Admissions", numbers(RecordQuota.ADMISSIONS))
        .containsEntry("Cluster profile", numbers(RecordQuota.PROFILES))
        .containsEntry("Own exports", numbers(RecordQuota.OWN_EXPORTS))
        .containsEntry("Remote exports", numbers(RecordQuota.remoteExports(1)))
        .containsEntry("Imported backends", List.of((long) ServiceExportLimitCheck.MAX_BACKENDS))
        .containsEntry("Admitted pod CIDRs", List.of((long) ClusterSetAdmission.MAX_POD_CIDRS))
        .containsEntry("Blocked CIDRs", List.of((long) ClusterSetAdmission.MAX_BLOCKED_CIDRS))
        .containsEntry("Processed admissions", List.of((long) ClusterSetAdmission.MAX_CLUSTERS))
        .containsEntry(
            "Profile prefixes",
            List.of(
                (long) MemberClusterProfile.MAX_CLOUD_PREFIXES,
                (long) MemberClusterProfile.MAX_EDGE_PREFIXES))
        .containsEntry("Authority key", numbers(RecordQuota.AUTHORITY));
  }

  @Test
  void listsDefaultDnsRates() throws IOException {
    var rates = ConfigFactory.defaultReference().getConfig("selvedge.node.dns.rate");

    assertThat(rows())
        .containsEntry("Pod responses", List.of(rates.getLong("pod"), 1L))
        .containsEntry("External responses", List.of(rates.getLong("external"), 1L));
  }

  /** Returns the quantities in the second cell of each table row, by the row's first cell. */
  private static Map<String, List<Long>> rows() throws IOException {
    var rows = new TreeMap<String, List<Long>>();
    for (var line : Files.readAllLines(PAGE)) {
      if (line.startsWith("| ")) {
        var cells = line.split("\\|", -1);
        rows.put(cells[1].strip(), quantities(cells[2]));
      }
    }
    return rows;
  }

  private static List<Long> quantities(String cell) {
    var quantities = new ArrayList<Long>();
    for (var match = QUANTITY.matcher(cell); match.find(); ) {
      var digits = match.group(1);
      var unit = digits == null ? match.group(3) : match.group(2);
      long number = digits == null ? 1 : Long.parseLong(digits.replace(",", ""));
      quantities.add(unit == null ? number : number * UNITS.getOrDefault(unit, 1L));
    }
    return quantities;
  }

  private static List<Long> numbers(TokenBucketRate rate) {
    return List.of((long) rate.tokens(), (long) rate.seconds(), (long) rate.burst());
  }

  private static List<Long> numbers(RecordQuota quota) {
    var numbers = new ArrayList<>(numbers(quota.rate()));
    numbers.addAll(List.of((long) quota.recordsMax(), quota.bytesMax()));
    return numbers;
  }
}
