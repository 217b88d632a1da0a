// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.ratelimit.FloodLimits;
import java.time.Duration;

/**
 * Sets the limits of the JDK's HTTP servers. The JDK reads them only once, when the process creates
 * its first server, so the code that creates any server must call {@link #apply} first.
 */
public final class JdkHttpServerLimits {
  /**
   * The timeout for receiving a request. It is short, because a slow client occupies a connection.
   */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

  private JdkHttpServerLimits() {}

  public static void apply() {
    System.setProperty(
        "jdk.httpserver.maxConnections", String.valueOf(FloodLimits.MAX_ENROLL_CONNECTIONS));
    System.setProperty(
        "sun.net.httpserver.maxReqTime", String.valueOf(REQUEST_TIMEOUT.toSeconds()));
    // Otherwise the body of a response waits for the acknowledgement of its headers.
    System.setProperty("sun.net.httpserver.nodelay", "true");
  }
}
