// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * IKE and ESP in one TCP connection (RFC 9329, 3 and 4): after a prefix from who connects, each
 * datagram with its length before it. One thread may read while another writes.
 */
final class IkeStream implements Closeable {
    /** More than a tunnel's datagram has; larger ones are dropped, or end the stream. */
    static final int DATAGRAM_MAX = 2_048;

    /** Daemons ask each other every four seconds: a stream that is silent for longer is dead. */
    private static final int SILENT_MILLIS = 10_000;

    private static final int CONNECT_MILLIS = 3_000;
    private static final byte[] PREFIX = "IKETCP".getBytes(StandardCharsets.US_ASCII);

    /** A stream that holds more only delays what the tunnel's own TCP would rather see lost. */
    private static final int UNSENT_MAX = 256 * 1024;

    private final Socket socket;
    private final DataInputStream in;
    private final OutputStream out;

    private IkeStream(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(SILENT_MILLIS);
        socket.setSendBufferSize(UNSENT_MAX);
        this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        this.out = socket.getOutputStream();
    }

    static IkeStream connect(InetSocketAddress to) throws IOException {
        var socket = new Socket(Proxy.NO_PROXY);
        try {
            socket.connect(to, CONNECT_MILLIS);
            var stream = new IkeStream(socket);
            stream.out.write(PREFIX);
            return stream;
        } catch (IOException cut) {
            socket.close();
            throw cut;
        }
    }

    static IkeStream accepted(Socket socket) throws IOException {
        var stream = new IkeStream(socket);
        if (!Arrays.equals(stream.in.readNBytes(PREFIX.length), PREFIX)) {
            throw new IOException("it does not begin as IKE in TCP does");
        }
        return stream;
    }

    /** A keepalive, of one byte, is for NATs of UDP and left out. */
    void write(byte[] datagram, int length) throws IOException {
        if (length > 1 && length < DATAGRAM_MAX) {
            out.write(
                    ByteBuffer.allocate(Short.BYTES + length)
                            .putShort((short) (Short.BYTES + length))
                            .put(datagram, 0, length)
                            .array());
        }
    }

    /** The next datagram; throws at the end. */
    ByteBuffer read() throws IOException {
        int length = in.readUnsignedShort() - Short.BYTES;
        if (length < 0 || length >= DATAGRAM_MAX) {
            throw new IOException("no datagram has " + length + " bytes");
        }
        var datagram = new byte[length];
        in.readFully(datagram);
        return ByteBuffer.wrap(datagram);
    }

    @Override
    public void close() {
        UdpChannels.close(socket);
    }
}
