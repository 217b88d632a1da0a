// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.Backoff;
import java.time.Duration;

/** The timings of {@link AkkaClusterManager}, read from {@code selvedge.cluster}. */
public record AkkaClusterTimings(
    Duration pollInterval, Backoff restart, Duration formationDelay, Duration mergeInterval) {
  public AkkaClusterTimings {
    if (pollInterval.isNegative() || pollInterval.isZero()) {
      throw new IllegalArgumentException("selvedge.cluster.poll-interval must be positive");
    }
  }

  public static AkkaClusterTimings defaults() {
    return from(ConfigFactory.defaultReference());
  }

  public static AkkaClusterTimings from(Config config) {
    var cluster = config.getConfig("selvedge.cluster");
    return new AkkaClusterTimings(
        cluster.getDuration("poll-interval"),
        restart(cluster.getConfig("restart-backoff")),
        cluster.getDuration("formation-delay"),
        cluster.getDuration("merge-interval"));
  }

  private static Backoff restart(Config backoff) {
    try {
      return Backoff.between(backoff.getDuration("min"), backoff.getDuration("max"));
    } catch (IllegalArgumentException wrong) {
      throw new IllegalArgumentException(
          "selvedge.cluster.restart-backoff: " + wrong.getMessage(), wrong);
    }
  }
}
