// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.lab.Netns;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;

/** The data that the receiver of one iperf3 transfer got, and the duration of the transfer. */
record IperfResult(double bytes, double seconds) {

  /** Runs one TCP stream to an iperf3 server, with further options for the client. */
  static IperfResult run(Netns client, String server, String... options) throws IOException {
    var command = Stream.of("iperf3", "--json", "--client", server);
    var output =
        client.runOrThrow(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
    if (JSON.std.mapFrom(output).get("end") instanceof Map<?, ?> end
        && end.get("sum_received") instanceof Map<?, ?> sum
        && sum.get("bytes") instanceof Number bytes
        && sum.get("seconds") instanceof Number seconds) {
      return new IperfResult(bytes.doubleValue(), seconds.doubleValue());
    }
    throw new IOException("unexpected iperf3 output: " + output);
  }

  double bytesPerSecond() {
    return bytes / seconds;
  }
}
