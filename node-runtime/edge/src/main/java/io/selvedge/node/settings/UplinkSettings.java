// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import com.typesafe.config.Config;
import io.selvedge.model.Cidr;
import io.selvedge.paths.MeteredUplinkBudget;
import io.selvedge.paths.UplinkRateEstimator;
import io.selvedge.plan.Nat64Prefix;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The settings for a node's uplinks, that is, the interfaces through which it reaches other sites.
 *
 * @param configured the configured uplinks, lowest cost first; if empty, the host's routes decide
 * @param nat64 the NAT64 prefix, or null to discover it automatically
 * @param rate the rate of an uplink that has none of its own
 */
public record UplinkSettings(
    List<ConfiguredUplink> configured, @Nullable Nat64Prefix nat64, long rate) {
  public static final long NO_SHAPING = 0;
  public static final long AUTO = -1;

  private static final Pattern RATE = Pattern.compile("(\\d+(?:\\.\\d+)?) ?([kmg])bit(/s)?");
  private static final Set<String> FIELDS = Set.of("device", "cost", "budget", "reset-day", "rate");
  private static final int LAST_DAY = 28;

  public UplinkSettings {
    configured = List.copyOf(configured);
  }

  /**
   * The settings of one uplink.
   *
   * @param budget the monthly data budget, or null if the uplink is not metered
   * @param rate bits per second, {@link #AUTO} or {@link #NO_SHAPING}
   */
  public record ConfiguredUplink(
      String device, int cost, @Nullable MeteredUplinkBudget budget, long rate) {}

  static UplinkSettings of(Config config) {
    long rate = rate(config.getString("uplink-rate"), "uplink-rate");
    var configured =
        config.getConfigList("uplinks").stream()
            .map(entry -> configured(entry, rate))
            .sorted(Comparator.comparingInt(ConfiguredUplink::cost))
            .toList();
    require(
        configured.stream().map(ConfiguredUplink::device).distinct().count() == configured.size(),
        "lists the same device more than once");
    var prefix = config.getString("nat64-prefix");
    try {
      return new UplinkSettings(
          configured, prefix.equals("auto") ? null : new Nat64Prefix(Cidr.parse(prefix)), rate);
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "selvedge.node.nat64-prefix must be auto or a prefix: " + invalid.getMessage(), invalid);
    }
  }

  private static ConfiguredUplink configured(Config entry, long rate) {
    entry
        .root()
        .keySet()
        .forEach(field ->
            require(
                FIELDS.contains(field),
                ("has the unknown field '%s'; the valid fields are"
                        + " device, cost, budget, reset-day and rate")
                    .formatted(field)));
    var device = entry.getString("device");
    require(
        device.matches("[A-Za-z0-9_.-]{1,15}"),
        "has the invalid device name '%s'".formatted(device));
    int day = entry.hasPath("reset-day") ? entry.getInt("reset-day") : 1;
    require(
        day >= 1 && day <= LAST_DAY,
        "entry for %s: reset-day must be a day from 1 to %d".formatted(device, LAST_DAY));
    return new ConfiguredUplink(
        device,
        entry.hasPath("cost") ? entry.getInt("cost") : 0,
        entry.hasPath("budget") ? new MeteredUplinkBudget(entry.getBytes("budget"), day) : null,
        entry.hasPath("rate")
            ? rate(entry.getString("rate"), "uplinks entry for " + device + ": rate")
            : rate);
  }

  private static long rate(String text, String setting) {
    var parts = RATE.matcher(text.toLowerCase(Locale.ROOT));
    long rate =
        parts.matches()
            ? Math.round(
                Double.parseDouble(parts.group(1))
                    * Math.pow(1_000, " kmg".indexOf(parts.group(2))))
            : 0;
    return switch (text) {
      case "auto" -> AUTO;
      case "off", "false" -> NO_SHAPING; // YAML reads "off" as a Boolean.
      case String _
          when rate >= UplinkRateEstimator.MIN_RATE && rate <= UplinkRateEstimator.MAX_RATE ->
          rate;
      default ->
          throw new IllegalArgumentException(
              "selvedge.node.%s must be off, auto or a rate from 64kbit to 10gbit, such as 9.5mbit, not '%s'"
                  .formatted(setting, text));
    };
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException("selvedge.node.uplinks " + problem);
    }
  }
}
