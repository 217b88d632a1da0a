// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeProbe;
import io.selvedge.socket.DatagramListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knocks by a request in a version of IKE that does not exist. Every daemon answers it with {@code
 * INVALID_MAJOR_VERSION} and remembers nothing of it (RFC 7296, 2.5), so it costs both ends one
 * small datagram. The channel lives from the first knock to {@link #close}.
 */
public final class UdpIkeProber implements IkeProber {
    private static final Logger LOG = LoggerFactory.getLogger(UdpIkeProber.class);

    /** RFC 7296, 3.1: the header, which is all of a knock. */
    static final int HEADER_LENGTH = 28;

    private static final int IKE_PORT = 500;
    private static final int NON_ESP_MARKER_LENGTH = 4;
    private static final byte VERSION_3_0 = 0x30;
    private static final byte IKE_SA_INIT = 34;
    private static final byte FLAG_INITIATOR = 0x08;
    private static final byte FLAG_RESPONSE = 0x20;
    private static final int VERSION_AT = 17;
    private static final int EXCHANGE_AT = 18;
    private static final int FLAGS_AT = 19;
    private static final int LENGTH_AT = 24;

    /** More than an answer has that is looked at. */
    private static final int ANSWER_MAX = 256;

    /** How many answers are awaited; those to older knocks count no more. */
    private static final int AWAITED_MAX = 1_024;

    private final @Nullable IpAddress source;
    private final Consumer<IkeProbe> answered;
    private final SecureRandom random = new SecureRandom();

    /** Whose answer is awaited, by the SPI that it will carry; the oldest first. */
    private final Map<Long, IkeProbe> awaited =
            Collections.synchronizedMap(
                    new LinkedHashMap<>() {
                        @Override
                        protected boolean removeEldestEntry(Map.Entry<Long, IkeProbe> eldest) {
                            return size() > AWAITED_MAX;
                        }
                    });

    private @Nullable DatagramChannel channel;

    /** Any thread calls {@code answered}. */
    public UdpIkeProber(Consumer<IkeProbe> answered) {
        this(null, answered);
    }

    /** One that knocks from an address of this host; from any, for null. */
    public UdpIkeProber(@Nullable IpAddress source, Consumer<IkeProbe> answered) {
        this.source = source;
        this.answered = answered;
    }

    @Override
    public synchronized void knock(IkeProbe door) {
        long spi = random.nextLong() | 1;
        awaited.put(spi, door);
        try {
            var message = message(spi, door.port());
            var to = new InetSocketAddress(door.address().toInetAddress(), door.port());
            channel().send(message, to);
        } catch (IOException cut) {
            LOG.atDebug().setCause(cut).log("no knock at {}", door);
        }
    }

    @Override
    public synchronized void close() {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException unclean) {
            LOG.atDebug().setCause(unclean).log("closed all the same");
        }
        channel = null;
    }

    /** Any port but that of plain IKE tells IKE from ESP by four zero bytes (RFC 3948, 2.2). */
    private static ByteBuffer message(long spi, int port) {
        int marker = port == IKE_PORT ? 0 : NON_ESP_MARKER_LENGTH;
        return ByteBuffer.allocate(marker + HEADER_LENGTH)
                .putLong(marker, spi)
                .put(marker + VERSION_AT, VERSION_3_0)
                .put(marker + EXCHANGE_AT, IKE_SA_INIT)
                .put(marker + FLAGS_AT, FLAG_INITIATOR)
                .putInt(marker + LENGTH_AT, HEADER_LENGTH);
    }

    /** An interrupted thread that knocks closes it. */
    private DatagramChannel channel() throws IOException {
        var open = channel;
        if (open == null || !open.isOpen()) {
            open =
                    UdpChannels.bound(
                            source == null
                                    ? new InetSocketAddress(0)
                                    : UdpChannels.of(new IkeProbe(source, 0)));
            channel = open;
            DatagramListener.start(open, "knocker", ANSWER_MAX, this::receive);
        }
        return open;
    }

    private void receive(InetSocketAddress from, Bytes datagram) {
        int marker = from.getPort() == IKE_PORT ? 0 : NON_ESP_MARKER_LENGTH;
        if (datagram.size() < marker + HEADER_LENGTH) {
            return;
        }
        var message = ByteBuffer.wrap(datagram.toArray());
        var door = awaited.get(message.getLong(marker));
        if (door != null
                && (message.get(marker + FLAGS_AT) & FLAG_RESPONSE) != 0
                && door.port() == from.getPort()
                && door.address().equals(IpAddress.of(from.getAddress().getAddress()))) {
            awaited.remove(message.getLong(marker));
            answered.accept(door);
        }
    }
}
