// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.Commands;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * This machine's TCP connections to one port that have sent in vain for seconds. Each time TCP
 * waits twice as long to try again, up to two minutes (RFC 6298), also when the way is back; and
 * Java has no option against that.
 */
public record StalledConnections(Commands commands, int port) {
    /** After so many tries the next is more than three seconds away. */
    private static final int TRIES = 4;

    /** The own port, the other's address and the tries, in a line of ss(8). */
    private static final Pattern LINE =
            Pattern.compile(
                    ":(\\d+) +\\[?(?:::ffff:)?([0-9a-f.:]+?)]?:\\d+ +timer:\\(on,[^,]*,(\\d+)\\)");

    /**
     * Aborts those to these addresses, so that whoever has them connects anew. A kernel without
     * CONFIG_INET_DIAG_DESTROY leaves them to their time.
     */
    public void end(Set<IpAddress> peers) throws IOException {
        var all = commands.run("", "ss", "-HtnoO", "state", "established", "dport = :" + port);
        for (var line : LINE.matcher(all).results().toList()) {
            if (Integer.parseInt(line.group(3)) >= TRIES
                    && peers.contains(IpAddress.parse(line.group(2)))) {
                commands.run(
                        "",
                        "ss",
                        "-Htn",
                        "--kill",
                        "sport = :%s and dport = :%d and dst [%s]"
                                .formatted(line.group(1), port, line.group(2)));
            }
        }
    }
}
