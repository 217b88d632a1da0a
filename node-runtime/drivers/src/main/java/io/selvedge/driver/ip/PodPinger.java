// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Pings an address with fping(8) from the probe pod, so that the packets take the same path as pod
 * traffic.
 */
public record PodPinger(CommandRunner host, ProbeNamespace probe) {
    private static final int MAX_EXPECTED_EXIT_CODE = 2;
    private static final Pattern RTT = Pattern.compile("-|\\d+(?:\\.\\d+)?");

    /**
     * Sends five ICMP echo requests per second and waits for the replies.
     *
     * @param source the fabric address to send from on a node without pods, or null to send from
     *     the probe pod
     * @return the round-trip time of each request in milliseconds, which is negative if there was
     *     no reply
     */
    public List<Double> send(@Nullable IpAddress source, IpAddress to, int count)
            throws IOException {
        var command =
                new ArrayList<>(List.of("fping", "--quiet", "--vcount=" + count, "--period=200"));
        if (source != null) {
            command.add("--src=" + source);
        }
        command.add(to.toString());
        var commands = source == null ? probe.inside() : host;
        var output = commands.attempt(Map.of(), "", command);
        int colon = output.stderr().lastIndexOf(" : ");
        if (output.exit() > MAX_EXPECTED_EXIT_CODE || colon < 0) {
            throw commands.failed(command, output);
        }
        return RTT.matcher(output.stderr().substring(colon + 3))
                .results()
                .map(time -> time.group().equals("-") ? -1.0 : Double.parseDouble(time.group()))
                .toList();
    }
}
