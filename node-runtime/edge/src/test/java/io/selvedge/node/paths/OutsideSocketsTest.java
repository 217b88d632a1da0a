// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.StunResult;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests STUN and the TCP encapsulation of IKE over the loopback interface.
 */
class OutsideSocketsTest {
    private static final IpAddress HERE = IpAddress.parse("127.0.0.1");

    private static int freePort() throws IOException {
        try (var socket = new DatagramSocket(0)) {
            return socket.getLocalPort();
        }
    }

    @Test
    void n5_aPeerIsToldFromWhereItComesAndAStrangerNothing() throws Exception {
        int own = freePort();
        int stun = freePort();
        var told = new LinkedBlockingQueue<StunResult>();
        try (var server = new StunServer(stun);
                var port = new SharedPort(own, told::add)) {
            server.answer(Map.of(IpAddress.parse("192.0.2.1"), HERE));
            port.ask(List.of(HERE), stun);
            assertThat(told.poll(300, TimeUnit.MILLISECONDS)).isNull();

            server.answer(Map.of(HERE, HERE));
            port.ask(List.of(HERE), stun);
            assertThat(told.poll(10, TimeUnit.SECONDS)).isEqualTo(new StunResult(HERE, HERE, own));
        }
    }

    @Test
    void n5_anAnswerThatIsCutOffOrAnothersSaysNothing() {
        var id = new byte[StunMessage.ID_SIZE];
        var answer =
                Objects.requireNonNull(
                                StunMessage.answer(
                                        StunMessage.request(id).array(),
                                        new InetSocketAddress(HERE.toInetAddress(), 32_853)))
                        .array();
        assertThat(HexFormat.of().formatHex(answer)).endsWith("002000080001a1475e12a443");
        for (int length = 0; length < answer.length; length++) {
            assertThat(StunMessage.read(Arrays.copyOf(answer, length), id, HERE)).isNull();
        }
        assertThat(StunMessage.answer(answer, new InetSocketAddress(HERE.toInetAddress(), 1)))
                .isNull();
        id[0] = 1;
        assertThat(StunMessage.read(answer, id, HERE)).isNull();
    }

    @Test
    void n17_datagramsKeepTheirBoundsThereAndBackAndKeepalivesStayBehind() throws IOException {
        var at = new IkeProbe(HERE, freePort());
        try (var daemon = new DatagramSocket(0);
                var entrance = new TcpEncapServer(0, daemon.getLocalPort());
                var _ = new TcpEncapClient(at, new IkeProbe(HERE, entrance.port()));
                var sender = new DatagramSocket()) {
            daemon.setSoTimeout(10_000);
            sender.setSoTimeout(10_000);
            for (int size : new int[] {1, 28, 1_464}) {
                sender.send(new DatagramPacket(new byte[size], size, UdpChannels.of(at)));
            }
            for (int size : new int[] {28, 1_464}) {
                var packet = new DatagramPacket(new byte[4_096], 4_096);
                daemon.receive(packet);
                daemon.send(packet);
                var back = new DatagramPacket(new byte[4_096], 4_096);
                sender.receive(back);
                assertThat(back.getLength()).isEqualTo(size);
            }
        }
    }

    @Test
    void n17_whoSpeaksSomethingElseIsSentAway() throws IOException {
        try (var entrance = new TcpEncapServer(0, freePort());
                var socket = new Socket(HERE.toInetAddress(), entrance.port())) {
            socket.setSoTimeout(5_000);
            socket.getOutputStream().write("GET / ".getBytes(StandardCharsets.US_ASCII));
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void n17_whoHasProvenNothingMakesRoomForWhoComesLater() throws IOException {
        var sockets = new ArrayList<Socket>();
        try (var entrance = new TcpEncapServer(0, freePort())) {
            for (int i = 0; i <= TcpEncapServer.UNPROVEN_OF_ONE_MAX; i++) {
                sockets.add(new Socket(HERE.toInetAddress(), entrance.port()));
            }
            sockets.getFirst().setSoTimeout(5_000);
            sockets.getLast().setSoTimeout(100);
            assertThat(sockets.getFirst().getInputStream().read()).isEqualTo(-1);
            assertThatThrownBy(sockets.getLast().getInputStream()::read)
                    .isInstanceOf(SocketTimeoutException.class);
        } finally {
            sockets.forEach(UdpChannels::close);
        }
    }
}
