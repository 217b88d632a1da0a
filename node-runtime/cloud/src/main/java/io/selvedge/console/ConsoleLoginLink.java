// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import java.time.Instant;

/**
 * A one-time link to the web console, from {@code selvedge console}.
 *
 * @param node the node that serves the console
 * @param port the console's port on the loopback address of that node
 * @param path the path of the link, which contains the token
 * @param url the link on the host of the browser; only the command sets it
 */
public record ConsoleLoginLink(
    String node, int port, String path, long validSeconds, Instant expires, String url) {
  public ConsoleLoginLink withUrl(String other) {
    return new ConsoleLoginLink(node, port, path, validSeconds, expires, other);
  }
}
