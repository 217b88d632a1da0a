// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.testing.NetworkNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the IKE rate limits that a cloud node applies to nodes that share one NAT address.
 */
@ParameterizedClass
@ValueSource(strings = {"127.0.0.1", "::1"})
@Timeout(60)
@Tag("kernel")
class IkeLimitNetnsIT {
    private static final int HASTY = 40_001;
    private static final int NEIGHBOUR = 40_002;
    private static final int REQUEST = 0x08;
    private static final int RESPONSE = 0x20;
    private static final int SIGNED = 250;
    private static final int REFUSED = 69;

    private final NetworkNamespace hub = NetworkNamespace.create("machine-i");
    private final String address;

    IkeLimitNetnsIT(String address) {
        this.address = address;
    }

    @BeforeEach
    void build() {
        hub.exec("ip link set lo up");
        hub.exec("nft -f -", NftScript.replaceTable(NftContract.SKELETON, List.of()));
    }

    @AfterEach
    void delete() {
        hub.close();
    }

    @ParameterizedTest
    @CsvSource({"AUTH, 35, 4500", "CHILD, 36, 4518", "INFORMATIONAL, 37, 4500"})
    void whoIsAnsweredTooOftenWaitsAndNobodyElse(IkeLimit limit, int exchange, int port)
            throws IOException {
        var answers = ike(exchange, RESPONSE, SIGNED);
        var requests = ike(exchange, REQUEST, SIGNED);
        heard(port, NEIGHBOUR, limit.rate.burst(), answers);
        assertThat(heard(port, HASTY, 3 * limit.rate.burst(), answers))
                .isEqualTo(3 * limit.rate.burst());

        assertThat(heard(HASTY, port, 5, requests)).isZero();
        assertThat(heard(NEIGHBOUR, port, 5, requests)).isEqualTo(5);
        assertThat(heard(HASTY, port, 5, answers)).isEqualTo(5);
        assertThat(heard(HASTY, port, 5, ike(exchange + 1, REQUEST, SIGNED))).isEqualTo(5);
        assertThat(heard(HASTY, port, 5, i -> requests.apply(i).putInt(0, 7)))
                .as("ESP")
                .isEqualTo(5);
    }

    @Test
    void whatIsRepeatedComesThroughWhileAllElseWaits() throws IOException {
        var requests = ike(35, REQUEST, SIGNED);
        await().until(() -> {
            heard(4500, HASTY, 20, ike(35, RESPONSE, SIGNED));
            return heard(HASTY, 4500, 5, requests) == 5;
        });
        assertThat(heard(HASTY, 4500, 9, requests)).isEqualTo(5);

        hub.exec("nft -f -", "flush ruleset\n" + hub.exec("nft list ruleset"));
        assertThat(heard(HASTY, 4500, 1, _ -> requests.apply(10)))
                .as("after the ruleset was saved and restored")
                .isZero();
    }

    @Test
    void whoHasNoKeyMakesNobodyWait() throws IOException {
        heard(4500, HASTY, 100, ike(35, RESPONSE, REFUSED));
        assertThat(heard(HASTY, 4500, 100, ike(35, REQUEST, SIGNED))).isEqualTo(100);
    }

    /**
     * Returns a factory for IKE packets. Each packet has the non-ESP marker, an IKE header, and the given number at the offset of a fragment's first encrypted bytes.
     */
    private static IntFunction<ByteBuffer> ike(int exchange, int flags, int size) {
        return number ->
                ByteBuffer.allocate(size)
                        .put(22, (byte) exchange)
                        .put(23, (byte) flags)
                        .putInt(4 + 28 + 8 + 8, number);
    }

    /**
     * Sends packets between two ports and returns how many were delivered. Each packet is followed by an empty datagram, so that the receiver can detect a drop without a timeout.
     */
    private int heard(int from, int to, int times, IntFunction<ByteBuffer> message)
            throws IOException {
        try (var sender = bound(from);
                var receiver = bound(to)) {
            int heard = 0;
            for (int i = 0; i < times; i++) {
                sender.send(message.apply(i), receiver.getLocalAddress());
                sender.send(ByteBuffer.allocate(0), receiver.getLocalAddress());
                var got = ByteBuffer.allocate(1);
                do {
                    receiver.receive(got.clear());
                    heard += got.position();
                } while (got.position() > 0);
            }
            return heard;
        }
    }

    private DatagramChannel bound(int port) {
        return hub.inside(() -> {
            try {
                return DatagramChannel.open().bind(new InetSocketAddress(address, port));
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        });
    }
}
