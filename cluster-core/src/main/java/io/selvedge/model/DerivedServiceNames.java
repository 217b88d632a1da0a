// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Names the derived Services, which provide the ClusterIPs of a global Service in an importing
 * cluster. A derived Service is in the namespace of the global Service and is named {@code
 * global-HASH-SERVICE}, or {@code global-HASH-SERVICE-CLUSTER} if it leads to only one cluster. The
 * derived Service that provides a ClusterSet IP is named {@code global-HASH-SERVICE--clusterset}.
 *
 * <p>Every name is a valid Service name (RFC 1035 label). The hash covers the full name of the
 * Service, so long names that are shortened to the same text do not collide.
 */
public final class DerivedServiceNames {
  private static final String PREFIX = "global-";
  private static final Pattern DERIVED = Pattern.compile(PREFIX + "([0-9a-f]{16})-(.+)");
  private static final int MAX_SERVICE_LENGTH = 22;

  /** Longer cluster names are replaced by a hash of 16 digits, which no shorter name equals. */
  private static final int MAX_CLUSTER_LENGTH = 15;

  private DerivedServiceNames() {}

  /** Returns the name of the derived Service that leads to the nearest endpoints. */
  public static String nearest(String service) {
    var shortened = TextFormatting.truncate(service, MAX_SERVICE_LENGTH);
    return PREFIX
        + Digests.shortHex(service)
        + "-"
        + (shortened.endsWith("-")
            ? shortened.substring(0, shortened.length() - 1) + "0"
            : shortened);
  }

  /** Returns the name of the derived Service that leads to the endpoints in one cluster. */
  public static String inCluster(String service, String cluster) {
    return nearest(service) + suffix(cluster);
  }

  /**
   * Returns the name of the derived Service that provides the ClusterSet IP. No {@link #inCluster}
   * name equals it, because no cluster name starts with a dash.
   */
  public static String clusterSet(String service) {
    return nearest(service) + "--clusterset";
  }

  /** Returns the text by which {@link #inCluster} is longer than {@link #nearest}. */
  public static String suffix(String cluster) {
    return "-" + (cluster.length() <= MAX_CLUSTER_LENGTH ? cluster : Digests.shortHex(cluster));
  }

  /**
   * Returns whether a Service name, without its namespace, is reserved for derived Services: its
   * hash is correct, or the name may be shortened, so that its hash cannot be checked.
   */
  public static boolean isDerived(String name) {
    if (!name.startsWith(PREFIX)) {
      return false;
    }
    var matcher = DERIVED.matcher(name);
    return matcher.matches()
        && (matcher.group(2).length() >= MAX_SERVICE_LENGTH
            || serviceOf(name, _ -> Stream.empty()) != null);
  }

  /**
   * Returns the name of the global Service to which a derived Service belongs, or null if it is
   * unknown.
   *
   * @param namesWithPrefix returns the names of the known Services that start with a prefix; it is
   *     called only if the name was shortened
   */
  public static @Nullable String serviceOf(
      String derived, Function<String, Stream<String>> namesWithPrefix) {
    var matcher = DERIVED.matcher(derived);
    if (!matcher.matches()) {
      return null;
    }
    var hash = matcher.group(1);
    var rest = matcher.group(2);
    for (int end = 1; end <= Math.min(rest.length(), MAX_SERVICE_LENGTH); end++) {
      if ((end == rest.length() || rest.charAt(end) == '-')
          && Digests.shortHex(rest.substring(0, end)).equals(hash)) {
        return rest.substring(0, end);
      }
    }
    return rest.length() < MAX_SERVICE_LENGTH
        ? null
        : namesWithPrefix
            .apply(rest.substring(0, MAX_SERVICE_LENGTH - 1))
            .filter(name -> Digests.shortHex(name).equals(hash))
            .findFirst()
            .orElse(null);
  }
}
