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
 * Sends requests to a {@link LineServer}, using a new connection for each request. Thread-safe.
 * @param timeout the longest time to wait for each connect, write or read operation
 */
public record LineClient(Path socket, Duration patience) {
    /**
     * The maximum size in bytes of a response that is buffered in memory.
     */
    public static final int ANSWER_MAX = 64 << 20;

    private static final int CHUNK = 64 * 1024;

    /**
     * Sends a request line and returns the complete response.
     * @throws ConnectException if no server is listening on the socket
     */
    public byte[] ask(String line) throws IOException {
        var answer = new ByteArrayOutputStream();
        ask(line, answer, ANSWER_MAX);
        return answer.toByteArray();
    }

    /**
     * Sends a request line and streams the response to the given output.
     */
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
                            "the response from %s exceeds %d bytes; request less data"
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
