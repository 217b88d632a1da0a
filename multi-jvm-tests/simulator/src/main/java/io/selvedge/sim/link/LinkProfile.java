// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.link;

import io.selvedge.model.EnumNames;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The delay, loss and rate of a link, which apply to each direction separately. A profile is
 * written as an optional name followed by settings, such as {@code 4g loss=20%}. Immutable.
 */
public final class LinkProfile {
  private static final SortedMap<String, String> NAMED =
      new TreeMap<>(
          Map.of(
              "none", "",
              "4g", "delay=40ms jitter=25ms loss=1% rate=5mbit",
              "poor-4g", "delay=100ms jitter=80ms loss=5% rate=1mbit stall=2s",
              "satellite", "delay=320ms jitter=20ms loss=1% rate=2mbit",
              "congested", "delay=400ms jitter=300ms loss=10% rate=200kbit",
              "lossy", "delay=30ms jitter=10ms loss=20% rate=5mbit"));

  private static final Pattern SETTING = Pattern.compile("([a-z]+)=(\\d{1,9}(?:\\.\\d+)?)(.*)");
  private static final Map<String, Double> TIME_UNITS = Map.of("ms", 1.0, "s", 1_000.0);

  /** A link without impairments. */
  public static final LinkProfile NONE = parse("none");

  /** A property of a link. Times are milliseconds. */
  enum Setting {
    /** The one-way delay. */
    DELAY(TIME_UNITS, 0, 0, 60_000, "a time of up to 60s, such as 100ms"),
    /** The largest deviation from the delay. It does not reorder packets. */
    JITTER(TIME_UNITS, 0, 0, 60_000, "a time of up to 60s, such as 20ms"),
    /** The long-term fraction of packets that are lost. */
    LOSS(Map.of("%", 0.01), 0, 0, 1, "a percentage, such as 5%"),
    /** The mean number of packets that are lost in a row, or 1 for independent losses. */
    BURST(Map.of("", 1.0), 1, 1, 1_000, "a number of packets from 1 to 1000"),
    /** The rate in bits per millisecond. */
    RATE(
        Map.of("kbit", 1.0, "mbit", 1_000.0),
        Double.POSITIVE_INFINITY,
        1,
        1_000_000,
        "a rate from 1kbit to 1000mbit"),
    /** The longest time that a packet waits for its turn. Further packets are dropped. */
    QUEUE(TIME_UNITS, 1_000, 0, 60_000, "a time of up to 60s, such as 1s"),
    /** The time for which the link queues all packets, once in every 30 s. */
    STALL(TIME_UNITS, 0, 0, 20_000, "a time of up to 20s, such as 2s"),
    /** The fraction of packets that skip the delay, and so overtake others, as with netem. */
    REORDER(Map.of("%", 0.01), 0, 0, 1, "a percentage, such as 25%"),
    /** The fraction of packets that arrive twice. */
    DUPLICATE(Map.of("%", 0.01), 0, 0, 1, "a percentage, such as 1%");

    @SuppressWarnings("ImmutableEnumChecker") // created by Map.of
    private final Map<String, Double> units;

    private final double initial;
    private final double min;
    private final double max;
    private final String hint;

    Setting(Map<String, Double> units, double initial, double min, double max, String hint) {
      this.units = units;
      this.initial = initial;
      this.min = min;
      this.max = max;
      this.hint = hint;
    }
  }

  private final String text;
  private final Map<Setting, Double> values = new EnumMap<>(Setting.class);

  private LinkProfile(String text) {
    this.text = text;
  }

  /** Returns the names of the predefined profiles. */
  public static List<String> names() {
    return List.copyOf(NAMED.keySet());
  }

  /**
   * Parses a profile.
   *
   * @throws IllegalArgumentException if the text is invalid; the message contains the fix
   */
  public static LinkProfile parse(String text) {
    var words = List.of(text.strip().split("\\s+", -1));
    var profile = new LinkProfile(String.join(" ", words));
    if (!words.getFirst().contains("=")) {
      var named = NAMED.get(words.getFirst());
      if (named == null) {
        throw new IllegalArgumentException(
            "unknown link profile '%s'; use one of %s, or settings such as delay=100ms"
                .formatted(words.getFirst(), names()));
      }
      Pattern.compile("\\S+").matcher(named).results().forEach(m -> profile.set(m.group()));
      words = words.subList(1, words.size());
    }
    words.forEach(profile::set);
    double loss = profile.get(Setting.LOSS);
    double burst = profile.get(Setting.BURST);
    if (burst > 1 && loss > burst / (burst + 1)) {
      throw new IllegalArgumentException(
          "the bursts of '%s' are too short for its loss; raise or omit burst".formatted(profile));
    }
    return profile;
  }

  private void set(String word) {
    var setting =
        Arrays.stream(Setting.values())
            .filter(each -> word.startsWith(EnumNames.lower(each) + "="))
            .findFirst()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "unknown link setting '%s'; use NAME=VALUE with one of %s"
                        .formatted(
                            word, Arrays.stream(Setting.values()).map(EnumNames::lower).toList())));
    var parts = SETTING.matcher(word);
    var unit = parts.matches() ? setting.units.get(parts.group(3)) : null;
    double value = unit == null ? -1 : unit * Double.parseDouble(parts.group(2));
    if (value < setting.min || value > setting.max) {
      throw new IllegalArgumentException(
          "invalid link setting '%s'; use %s".formatted(word, setting.hint));
    }
    values.put(setting, value);
  }

  /** Returns the fraction of packets that are lost in each direction, from 0 to 1. */
  public double loss() {
    return get(Setting.LOSS);
  }

  double get(Setting setting) {
    return values.getOrDefault(setting, setting.initial);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof LinkProfile profile && values.equals(profile.values);
  }

  @Override
  public int hashCode() {
    return values.hashCode();
  }

  /** Returns a text that {@link #parse} accepts. */
  @Override
  public String toString() {
    return text;
  }
}
