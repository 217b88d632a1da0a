// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import io.selvedge.lab.ProcessRunner;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/**
 * Runs dnsperf(1) against a DNS server, with the server pinned to the first CPU and dnsperf to the
 * second.
 *
 * @param queryFile the file that lists the DNS queries
 */
record DnsPerf(
    Netns netns, Path queryFile, String server, InetSocketAddress address, ProcessStats process) {
  private static final Pattern ANSWERED_PATTERN =
      Pattern.compile("Response codes: +NOERROR (\\d+) \\(100.00%\\)\n");
  private static final Pattern LOST_PATTERN = Pattern.compile("Queries lost: +(\\d+)");

  DnsPerf {
    ProcessRunner.runOrThrow(
        List.of("taskset", "-a", "-p", "-c", "0", String.valueOf(process.id())), "");
  }

  /**
   * Returns the number of answers per second of the server's CPU time, with 100 queries in flight.
   */
  double perCpuSecond(String mode, int seconds) {
    var before = process.cpuTime();
    var output = run("-m", mode, "-l", "" + seconds, "-q", "100");
    return answered(output) * 1e9 / (double) process.cpuTime().minus(before).toNanos();
  }

  /**
   * Returns the 99th percentile of DNS latency in seconds, at the given number of queries per
   * second. A lost query counts as five seconds.
   */
  double p99(int rate, int seconds) {
    var output = run("-v", "-l", "" + seconds, "-Q", "" + rate, "-q", "2000");
    var lost =
        LOST_PATTERN
            .matcher(output)
            .results()
            .mapToLong(found -> Long.parseLong(found.group(1)))
            .sum();
    var times =
        DoubleStream.concat(
                output
                    .lines()
                    .filter(line -> line.startsWith("> NOERROR"))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ')))),
                DoubleStream.generate(() -> 5).limit(lost))
            .sorted()
            .toArray();
    if (times.length < 0.95 * rate * seconds) {
      throw new LabException(
          "dnsperf sent fewer than 95 percent of the queries required for the requested rate");
    }
    return times[times.length * 99 / 100];
  }

  private long answered(String output) {
    var found = ANSWERED_PATTERN.matcher(output);
    if (!found.find()) {
      throw new LabException(
          "%s did not answer all queries with NOERROR:\n%s"
              .formatted(server, output.substring(Math.max(0, output.indexOf("Statistics")))));
    }
    return Long.parseLong(found.group(1));
  }

  private String run(String... options) {
    var command =
        new ArrayList<>(
            List.of(
                "taskset",
                "-c",
                "1",
                "dnsperf",
                "-c",
                "4",
                "-d",
                queryFile.toString(),
                "-s",
                address.getAddress().getHostAddress(),
                "-p",
                "" + address.getPort()));
    command.addAll(List.of(options));
    return ProcessRunner.runOrThrow(netns.command(command), "");
  }
}
