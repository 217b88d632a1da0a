// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LineServerTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofSeconds(1);

    @TempDir private Path folder;
    private Path path;
    private LineServer server;

    @BeforeEach
    void open() throws IOException {
        path = folder.resolve("test.sock");
        server = LineServer.open(path, LineServer.Answers.of(line -> "<" + line + ">"));
    }

    @AfterEach
    void close() {
        server.close();
        assertThat(path).doesNotExist();
    }

    @Test
    void aLineHasItsAnswer() throws IOException {
        assertThat(ask("status")).isEqualTo("<status>");
        assertThat(ask("  so spät \r\n")).isEqualTo("<so spät>");
        assertThat(ask("")).isEqualTo("<>");
        assertThat(Files.getPosixFilePermissions(path))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void aLineWithoutItsEndCountsOnceTheClientHasNoMoreToSay() throws IOException {
        try (var client = connect()) {
            client.write(UTF_8.encode("status"));
            client.shutdownOutput();
            assertThat(read(client)).isEqualTo("<status>");
        }
    }

    @Test
    void whatIsNoLineIsSaidToBeNone() throws IOException {
        try (var client = connect()) {
            client.write(UTF_8.encode("x".repeat(LineServer.LINE_MAX + 1)));
            assertThat(read(client)).contains("\"error\"", "longer than 16384 bytes");
        }
        try (var client = connect()) {
            client.write(ByteBuffer.wrap(new byte[] {(byte) 0xff, '\n'}));
            assertThat(read(client)).contains("\"error\"", "not UTF-8");
        }
        assertThat(ask("x".repeat(LineServer.LINE_MAX))).hasSize(LineServer.LINE_MAX + 2);
    }

    /**
     * The remaining headers may arrive late. The server must read them, because closing a socket with unread data would discard the response.
     */
    @Test
    void ofAnHttpRequestTheFirstLineAsks() throws IOException {
        try (var client = connect()) {
            client.write(UTF_8.encode("GET / HTTP/1.1\r\nHost: a\r\n"));
            client.write(UTF_8.encode("Long: " + "x".repeat(8_000) + "\r\n\r\n"));
            assertThat(read(client)).isEqualTo("<GET / HTTP/1.1>");
        }
    }

    @Test
    void aPortIsOfThisMachineAlone() throws IOException {
        try (var local = LineServer.open(0, LineServer.Answers.of(line -> "<" + line + ">"));
                var client = SocketChannel.open(local.address())) {
            var address = (InetSocketAddress) local.address();
            assertThat(address.getAddress().isLoopbackAddress()).isTrue();
            client.write(UTF_8.encode("GET / HTTP/1.1\r\n" + "a: b\r\n".repeat(1_000) + "\r\n"));
            assertThat(read(client)).isEqualTo("<GET / HTTP/1.1>");
            assertThatThrownBy(() ->
                            LineServer.open(address.getPort(), LineServer.Answers.of(_ -> "")))
                    .hasMessageContaining("127.0.0.1:" + address.getPort())
                    .hasMessageContaining("name a free port");
        }
    }

    /**
     * Idle clients occupy all connection slots. The next client is served after they time out.
     */
    @Test
    void clientsThatSayNothingAreCutOff() throws IOException {
        server.close();
        server = LineServer.open(path, SHORT, LineServer.Answers.of(_ -> "at last"));
        var mute = new ArrayList<SocketChannel>();
        for (int i = 0; i < LineServer.CLIENTS_MAX; i++) {
            mute.add(connect());
        }
        assertThat(ask("status")).isEqualTo("at last");
        for (var client : mute) {
            assertThat(read(client)).isEmpty();
            client.close();
        }
    }

    @Test
    void aClientThatDoesNotReadIsCutOff() throws IOException, InterruptedException {
        var cut = new CountDownLatch(1);
        server.close();
        server =
                LineServer.open(
                        path,
                        SHORT,
                        (line, out) -> {
                            try {
                                while (true) {
                                    out.write(new byte[1 << 16]);
                                }
                            } finally {
                                cut.countDown();
                            }
                        });
        try (var client = connect()) {
            client.write(UTF_8.encode("all\n"));
            cut.await();
        }
    }

    @Test
    void anAnswerThatFailsIsTheEndOfNothingElse() throws IOException {
        server.close();
        server =
                LineServer.open(
                        path,
                        LineServer.Answers.of(line -> Integer.toString(Integer.parseInt(line))));
        assertThat(ask("one")).isEmpty();
        assertThat(ask("1")).isEqualTo("1");
    }

    @Test
    void aHandlersErrorTakesNoPlace() throws IOException {
        server.close();
        server =
                LineServer.open(
                        path,
                        LineServer.Answers.of(line -> {
                            if (line.equals("deep")) {
                                throw new StackOverflowError("simulated failure");
                            }
                            return line;
                        }));
        for (int i = 0; i <= LineServer.CLIENTS_MAX; i++) {
            assertThat(ask("deep")).isEmpty();
        }
        assertThat(ask("1")).isEqualTo("1");
    }

    @Test
    void aDoorThatFailsOpensAgain() throws IOException {
        server.close();
        var real = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        real.bind(UnixDomainSocketAddress.of(path));
        var failures =
                List.of(
                        new IOException("Too many open files"),
                        new OutOfMemoryError("unable to create native thread"));
        server =
                LineServer.serve(
                        new FailingDoor(real, failures),
                        path,
                        PATIENCE,
                        LineServer.Answers.of(_ -> "at last"));
        assertThat(ask("status")).isEqualTo("at last");
    }

    @Test
    void whoeverAsksTakesNoAnswerWithoutEnd() throws IOException {
        server.close();
        server =
                LineServer.open(
                        path,
                        (_, out) -> {
                            for (var chunk = new byte[1 << 20]; ; ) {
                                out.write(chunk);
                            }
                        });
        var client = new LineClient(path, Duration.ofSeconds(10));
        assertThatThrownBy(() -> client.ask("all")).hasMessageContaining("ask for less");
    }

    @Test
    void whoeverAsksWaitsSoLongAndNoLonger() throws IOException {
        var end = new CountDownLatch(1);
        server.close();
        server =
                LineServer.open(
                        path,
                        (line, out) -> {
                            try {
                                end.await();
                            } catch (InterruptedException stopped) {
                                Thread.currentThread().interrupt();
                            }
                        });
        assertThatThrownBy(() -> new LineClient(path, SHORT).ask("status"))
                .isInstanceOf(SocketTimeoutException.class)
                .hasMessageContaining("no answer");
        end.countDown();
        server.close();
        assertThatThrownBy(() -> ask("status")).isInstanceOf(ConnectException.class);
    }

    /**
     * A killed process does not remove its socket file.
     */
    @Test
    void aSocketThatIsLeftOverIsTakenOver() throws IOException {
        try (var _ = LineServer.open(path, LineServer.Answers.of(_ -> "second"))) {
            assertThat(ask("who")).isEqualTo("second");
        }
    }

    @Test
    void aPathThatIsTooLongSaysWhatToDo() {
        var deep = folder.resolve("x".repeat(100));
        assertThatThrownBy(() -> LineServer.open(deep, LineServer.Answers.of(_ -> "")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(deep.toString())
                .hasMessageContaining("less than 90 bytes");
    }

    private String ask(String line) throws IOException {
        return new String(new LineClient(path, PATIENCE).ask(line), UTF_8);
    }

    private SocketChannel connect() throws IOException {
        var client = SocketChannel.open(StandardProtocolFamily.UNIX);
        client.connect(UnixDomainSocketAddress.of(path));
        return client;
    }

    /**
     * Reads the first bytes of a response. The responses in these tests are short enough to arrive in one read.
     */
    private static String read(SocketChannel client) throws IOException {
        var buffer = ByteBuffer.allocate(4096);
        client.read(buffer);
        return UTF_8.decode(buffer.flip()).toString();
    }
}
