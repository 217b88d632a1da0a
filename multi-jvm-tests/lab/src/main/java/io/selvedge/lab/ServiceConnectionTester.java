// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.time.Instant;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Opens TCP connections from a lab pod or node to a service address, and reports which pod
 * responded.
 */
public record ServiceConnectionTester(Netns from, String address, int port) {
  /** The result of a call whose connection was refused. */
  public static final String REFUSED = "refused";

  /**
   * Connects once and returns the name of the responding pod, {@link #REFUSED}, or an empty string
   * if the connection times out after one second.
   */
  public String once() {
    return responder(connect());
  }

  /** Connects like {@link #once}, but returns the time and the reason if there is no response. */
  public String onceOrReason() {
    var result = connect();
    var responder = responder(result);
    if (!responder.isEmpty()) {
      return responder;
    }
    return "no response at %s: %s"
        .formatted(
            Instant.now(),
            result.code() == 0 ? "connected, but the server sent nothing" : result.err().strip());
  }

  private ProcessRunner.Result connect() {
    var host = address.contains(":") ? "[" + address + "]" : address;
    var target = "TCP:%s:%d,connect-timeout=1".formatted(host, port);
    return ProcessRunner.run(from.enter(List.of("socat", "-T2", "-u", target, "-")), "");
  }

  private static String responder(ProcessRunner.Result result) {
    return result.err().contains("refused") ? REFUSED : result.out().replaceFirst("(?s)\\s.*", "");
  }

  /**
   * Connects the given number of times and returns the distinct results, which are normally the
   * names of the responding pods.
   */
  public SortedSet<String> responders(int calls) {
    return Stream.generate(this::once).limit(calls).collect(Collectors.toCollection(TreeSet::new));
  }
}
