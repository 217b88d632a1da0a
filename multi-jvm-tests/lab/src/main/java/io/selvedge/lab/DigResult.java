// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The parsed result of a DNS query made with dig(1). Each record is a line in zone file format,
 * with fields separated by single spaces.
 *
 * @param status the response code, such as {@code NOERROR}; empty if no server responded
 * @param answers the records of the answer section
 */
public record DigResult(
    String status,
    Set<String> flags,
    List<String> answers,
    List<String> authority,
    List<String> additional) {
  private static final Pattern HEADER = Pattern.compile("status: (\\w+).*\n;; flags:([a-z ]*);");

  /**
   * Runs a DNS query in the network namespace of a pod or node. In a pod, dig uses the pod's
   * resolv.conf.
   */
  public static DigResult query(Netns netns, String... arguments) {
    var command = new ArrayList<>(List.of("dig", "+tries=1", "+time=4"));
    command.addAll(List.of(arguments));
    var output = ProcessRunner.run(netns.command(command), "").out();
    var header = HEADER.matcher(output);
    return header.find()
        ? new DigResult(
            header.group(1),
            Set.of(header.group(2).strip().split(" ", -1)),
            section(output, "ANSWER"),
            section(output, "AUTHORITY"),
            section(output, "ADDITIONAL"))
        : new DigResult("", Set.of(), List.of(), List.of(), List.of());
  }

  private static List<String> section(String output, String name) {
    return output
        .lines()
        .dropWhile(line -> !line.equals(";; " + name + " SECTION:"))
        .skip(1)
        .takeWhile(line -> !line.isEmpty())
        .map(line -> line.replaceAll("\\s+", " "))
        .toList();
  }

  /** Returns the data field of each answer record, in response order. */
  public List<String> values() {
    return answers.stream().map(line -> line.split(" ", 5)[4]).toList();
  }
}
