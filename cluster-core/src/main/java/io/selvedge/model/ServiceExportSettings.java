// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Marks a Service that has a ServiceExport (Multi-Cluster Services API, KEP-1645) and is therefore
 * published in {@code clusterset.local}. It contains the properties of the two objects that a
 * ServiceImport needs and that an {@link ExportedService} does not otherwise have.
 *
 * @param createdAt the creation time of the ServiceExport in seconds since 1970, or 0 if its
 *     manifest has none
 * @param labels the value of {@code exportedLabels}
 * @param annotations the value of {@code exportedAnnotations}
 * @param appProtocols the application protocol of each port that has one, by port name
 * @param families the IP families of the Service, the primary family first
 * @param internalLocal whether the {@code internalTrafficPolicy} is {@code Local}
 * @param trafficDistribution one of {@link #TRAFFIC_DISTRIBUTIONS}, or empty
 */
public record ServiceExportSettings(
    long createdAt,
    SortedMap<String, String> labels,
    SortedMap<String, String> annotations,
    SortedMap<String, String> appProtocols,
    List<IpFamily> families,
    boolean internalLocal,
    String trafficDistribution) {

  /** The limit on the {@link #size} of the labels and annotations together, in bytes. */
  public static final int MAX_METADATA_BYTES = 4_096;

  /** The limit on the {@link #size} of the application protocols, in bytes. */
  public static final int MAX_APP_PROTOCOL_BYTES = 3_072;

  /** The last second of the year 9999, which is the latest time that RFC 3339 can express. */
  public static final long MAX_CREATED_AT = 253_402_300_799L;

  public static final String PREFER_SAME_NODE = "PreferSameNode";
  public static final Set<String> TRAFFIC_DISTRIBUTIONS =
      Set.of("PreferClose", "PreferSameZone", PREFER_SAME_NODE);

  private static final int ENTRY_OVERHEAD = 8;
  private static final int MAX_PREFIX_LENGTH = 253;
  private static final Pattern NAME =
      Pattern.compile("[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?");
  private static final Pattern PREFIX =
      Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*");

  public ServiceExportSettings {
    labels = ImmutableCopies.sortedMap(labels);
    annotations = ImmutableCopies.sortedMap(annotations);
    appProtocols = ImmutableCopies.sortedMap(appProtocols);
    families = families.stream().distinct().toList();
    if (createdAt < 0 || createdAt > MAX_CREATED_AT) {
      throw new IllegalArgumentException("the creation time must be from 1970 to 9999");
    }
  }

  /** Returns an upper bound of the encoded size: the bytes of the texts, and 8 for each entry. */
  public static int size(Map<String, String> entries) {
    int size = 0;
    for (var entry : entries.entrySet()) {
      var text = entry.getKey() + entry.getValue();
      size += ENTRY_OVERHEAD + text.getBytes(StandardCharsets.UTF_8).length;
    }
    return size;
  }

  /** Returns whether Kubernetes accepts a text as a key of a label or as an appProtocol. */
  public static boolean isQualifiedName(String text) {
    int slash = text.indexOf('/');
    return NAME.matcher(text.substring(slash + 1)).matches()
        && (slash < 0
            || (slash <= MAX_PREFIX_LENGTH && PREFIX.matcher(text.substring(0, slash)).matches()));
  }

  /**
   * Returns the reason why an API server or a record could not store these values, or null if they
   * are valid. The reason repeats none of the values.
   */
  public @Nullable String violation() {
    if (size(labels) + size(annotations) > MAX_METADATA_BYTES) {
      return "the exported labels and annotations have more than %d bytes"
          .formatted(MAX_METADATA_BYTES);
    }
    if (size(appProtocols) > MAX_APP_PROTOCOL_BYTES
        || !appProtocols.values().stream().allMatch(ServiceExportSettings::isQualifiedName)) {
      return "the appProtocol values are invalid or have more than %d bytes"
          .formatted(MAX_APP_PROTOCOL_BYTES);
    }
    if (!labels.keySet().stream().allMatch(ServiceExportSettings::isQualifiedName)
        || !annotations.keySet().stream().allMatch(ServiceExportSettings::isQualifiedName)
        || !labels.values().stream()
            .allMatch(value -> value.isEmpty() || NAME.matcher(value).matches())) {
      return "an exported label or annotation is invalid";
    }
    return trafficDistribution.isEmpty() || TRAFFIC_DISTRIBUTIONS.contains(trafficDistribution)
        ? null
        : "the traffic distribution is unknown";
  }
}
