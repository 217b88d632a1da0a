// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the name servers from the host's resolv.conf(5), and parses and formats name server
 * addresses. The file is never modified.
 */
public final class ResolvConfReader {
    public static final int PORT = 53;
    private static final int SIZE_MAX = 64 << 10;

    private ResolvConfReader() {}

    /**
     * Returns the name servers listed in the file, or null if it cannot be read, for example while
     * it is being replaced.
     */
    static @Nullable List<InetSocketAddress> read(Path file) {
        try (var in = Files.newInputStream(file)) {
            var servers = new ArrayList<InetSocketAddress>();
            for (var line :
                    new String(in.readNBytes(SIZE_MAX), StandardCharsets.ISO_8859_1)
                            .lines()
                            .toList()) {
                var words = line.strip().split("[\\s;#]+", -1);
                if (words.length > 1 && words[0].equals("nameserver")) {
                    try {
                        servers.add(new InetSocketAddress(InetAddress.ofLiteral(words[1]), PORT));
                    } catch (
                            IllegalArgumentException
                                    noAddress) { // libc also ignores an invalid address
                    }
                }
            }
            return servers;
        } catch (IOException unreadable) {
            return null;
        }
    }

    /**
     * Parses an address such as {@code 10.0.0.1}, {@code 10.0.0.1:5353} or {@code [fd00::1]:5353}.
     * The default port is 53.
     *
     * @throws IllegalArgumentException if the text is not a valid address
     */
    public static InetSocketAddress parse(String text) {
        var withPort = Pattern.compile("([^:]+|\\[.+]):([0-9]{1,5})").matcher(text);
        return withPort.matches()
                ? new InetSocketAddress(
                        IpAddress.parse(withPort.group(1)).toInetAddress(),
                        Integer.parseInt(withPort.group(2)))
                : new InetSocketAddress(IpAddress.parse(text).toInetAddress(), PORT);
    }

    /** Formats an address in the syntax that {@link #parse} accepts. */
    public static String text(InetSocketAddress server) {
        var host = server.getAddress().getHostAddress();
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + server.getPort();
    }
}
