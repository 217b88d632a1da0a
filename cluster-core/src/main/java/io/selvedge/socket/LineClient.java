// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Asks a {@link LineServer}, each time over a connection of its own. Thread-safe.
 *
 * @param patience how long the server may be silent
 */
public record LineClient(Path socket, Duration patience) {
    /** More than any answer has that is taken whole, in bytes. */
    public static final int ANSWER_MAX = 64 << 20;

    private static final int CHUNK = 64 * 1024;

    /** The answer, whole; a {@link ConnectException} when nobody listens. */
    public byte[] ask(String line) throws IOException {
        var answer = new ByteArrayOutputStream();
        ask(line, answer, ANSWER_MAX);
        return answer.toByteArray();
    }

    /** Passes the answer on as it comes. */
    public void ask(String line, OutputStream answer) throws IOException {
        ask(line, answer, Long.MAX_VALUE);
    }

    private void ask(String line, OutputStream answer, long longest) throws IOException {
        try (var server =
                new Connection(SocketChannel.open(StandardProtocolFamily.UNIX), patience)) {
            connect(server);
            server.write(StandardCharsets.UTF_8.encode(line.strip() + "\n"));
            var buffer = ByteBuffer.allocate(CHUNK);
            long left = longest;
            while (server.read(buffer.clear()) >= 0) {
                left -= buffer.position();
                if (left < 0) {
                    throw new IOException(
                            "%s answers with more than %d bytes: ask for less"
                                    .formatted(socket, longest));
                }
                answer.write(buffer.array(), 0, buffer.position());
            }
        }
    }

    private void connect(Connection server) throws IOException {
        try {
            server.within(() -> server.channel().connect(UnixDomainSocketAddress.of(socket)));
        } catch (SocketException nobody) {
            var refused = new ConnectException(nobody.getMessage());
            refused.initCause(nobody);
            throw refused;
        }
    }
}
