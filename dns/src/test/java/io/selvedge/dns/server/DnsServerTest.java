// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.resolve.DnsCounters;
import io.selvedge.dns.resolve.DnsJava;
import io.selvedge.dns.resolve.DnsResponseSource;
import io.selvedge.dns.resolve.ResolverSettings;
import io.selvedge.dns.zone.DnsFixtures;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.ServiceFixture;
import io.selvedge.ratelimit.FloodLimits;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;

/**
 * Tests the DNS server over real loopback sockets, with both the epoll transport and the JDK
 * transport.
 */
@ParameterizedClass
@ValueSource(booleans = {true, false})
class DnsServerTest {
  private static final String TILL = "till.shop.svc.cluster.local";
  private static final String LARGE_SERVICE = "crowd.shop.svc.cluster.local";
  private static final int TIMEOUT_MILLIS = 20_000;

  private final boolean batching;
  private final ServiceFixture plant = new ServiceFixture();
  private final InetSocketAddress serverAddress = freeAddress();
  private final List<AutoCloseable> opened = new ArrayList<>();
  private final BlockingQueue<DnsServer.Status> conditions = new LinkedBlockingQueue<>();

  private Duration resync = Duration.ofHours(1);
  @TempDir private Path directory = Path.of("");

  DnsServerTest(boolean batching) {
    this.batching = batching;
    plant.putService(DnsFixtures.service("till", List.of("10.96.0.5")));
    plant.putService(DnsFixtures.largeService("crowd", 2_000));
  }

  @AfterEach
  void close() throws Exception {
    for (var each : opened) {
      each.close();
    }
  }

  @Test
  void answersEveryQueryInBurstWithMalformedDatagrams() throws Exception {
    assertThat(start(Map.of(), Duration.ofMinutes(1)).batching()).isEqualTo(batching);
    var socket = udp("127.0.0.1");
    var ids = IntStream.range(0, 100).boxed().toList();
    for (int id : ids) {
      var query = DnsJava.query(TILL, DnsType.A);
      query.getHeader().setID(id);
      send(socket, query.toWire());
      send(socket, new byte[id % 12]);
    }
    var answered = new ArrayList<Integer>();
    while (answered.size() < ids.size()) {
      var response = receive(socket);
      assertThat(DnsJava.summary(response)).isEqualTo("NOERROR, 30 10.96.0.5");
      answered.add(response.getHeader().getID());
    }
    assertThat(answered).isEqualTo(ids);
    send(socket, new byte[9_000]);
    assertThat(DnsJava.summary(receive(socket))).isEqualTo("FORMERR");
  }

  @Test
  void repeatsTaskThatHasFailed() throws Exception {
    start(Map.of(), Duration.ofMinutes(1));
    var runs = new CountDownLatch(2);

    ((DnsServer) opened.getFirst())
        .repeat(
            Duration.ofMillis(1),
            () -> {
              runs.countDown();
              if (runs.getCount() > 0) {
                throw new IllegalStateException("injected failure");
              }
            });

    assertThat(runs.await(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
  }

  @Test
  void opensIpv6ListenerAndClosesRemovedListener() throws Exception {
    start(Map.of(), Duration.ofMinutes(1));
    var socket = udp("::1");
    var ipv6Address = new InetSocketAddress(socket.getLocalAddress(), serverAddress.getPort());
    var server = (DnsServer) opened.getFirst();
    server.serve(plant.facts(), Set.of(new DnsServer.ListenEndpoint(ipv6Address, true)));
    assertThat(conditions.take().bindErrors()).isEmpty();
    var query = DnsJava.query(TILL, DnsType.A).toWire();
    socket.send(new DatagramPacket(query, query.length, ipv6Address));

    assertThat(DnsJava.summary(receive(socket))).isEqualTo("REFUSED");
    await().ignoreExceptions().untilAsserted(() -> new DatagramSocket(serverAddress).close());
  }

  @Test
  void dropsExternalClientsOnPodListener() throws Exception {
    start(Map.of(), Duration.ofMinutes(1));
    var externalClient = udp("127.0.0.2");
    send(externalClient, DnsJava.query(TILL, DnsType.A).toWire());
    try (var connection =
        new Socket(
            serverAddress.getAddress(),
            serverAddress.getPort(),
            externalClient.getLocalAddress(),
            0)) {
      assertThat(connection.getInputStream().read()).isEqualTo(-1);
    }
    await()
        .until(() ->
            ((DnsServer) opened.getFirst()).counts().of(DnsCounters.DropReason.EXTERNAL) == 2);
  }

  @Test
  void answersPipelinedQueriesOutOfOrderAfterHalfClose() throws Exception {
    var upstream = udp("127.0.0.1");
    start(
        Map.of(DomainName.ROOT, List.of((InetSocketAddress) upstream.getLocalSocketAddress())),
        Duration.ofMinutes(1));
    var connection = tcp();
    write(connection, DnsJava.query("example.org", DnsType.A), DnsJava.query(TILL, DnsType.A));
    connection.shutdownOutput();
    assertThat(DnsJava.summary(read(connection))).contains("10.96.0.5");

    reply(upstream, query -> DnsJava.response(query, 0, "example.org. 9 IN A 192.0.2.1"));
    assertThat(DnsJava.summary(read(connection))).isEqualTo("NOERROR, 9 192.0.2.1");
    assertThat(connection.getInputStream().read()).isEqualTo(-1);
  }

  @Test
  void appliesBackpressureWhenTcpClientDoesNotRead() throws Exception {
    start(Map.of(), Duration.ofMinutes(1));
    var connection = tcp();
    int queries = 1_000;
    write(
        connection,
        Stream.generate(() -> DnsJava.query(LARGE_SERVICE, DnsType.A))
            .limit(queries)
            .toArray(Message[]::new));
    var counts = ((DnsServer) opened.getFirst()).counts();
    await().until(() -> counts.of(DnsResponseSource.ZONE, Rcode.NOERROR) > 0);
    await()
        .during(Duration.ofMillis(300))
        .until(() -> counts.of(DnsResponseSource.ZONE, Rcode.NOERROR) < queries / 2);

    var in = new DataInputStream(connection.getInputStream());
    for (int i = 0; i < queries; i++) {
      assertThat(in.readNBytes(in.readUnsignedShort()).length).isGreaterThan(2_000 * 16);
    }
  }

  @Test
  void limitsTcpConnectionCountAndQuerySize() throws Exception {
    start(Map.of(), Duration.ofMinutes(1));
    var first = tcp();
    for (int i = 1; i < FloodLimits.MAX_DNS_CLIENT_CONNECTIONS; i++) {
      tcp();
    }
    assertThat(tcp().getInputStream().read()).isEqualTo(-1);

    first.getOutputStream().write(new byte[] {127, 0});
    assertThat(first.getInputStream().read()).isEqualTo(-1);
    var next = tcp();
    write(next, DnsJava.query(TILL, DnsType.A));
    assertThat(DnsJava.summary(read(next))).contains("10.96.0.5");
  }

  @Test
  void closesIdleConnectionWithIncompleteQuery() throws Exception {
    start(Map.of(), Duration.ofMillis(200));
    var connection = tcp();
    connection.getOutputStream().write(new byte[] {0, 40, 1});
    assertThat(connection.getInputStream().read()).isEqualTo(-1);
  }

  @Test
  void skipsUnreachableUpstreamAndRetriesOverTcp() throws Exception {
    var address = freeAddress();
    try (var datagrams = new DatagramSocket(address);
        var streams = new ServerSocket(address.getPort(), 1, address.getAddress())) {
      start(Map.of(DomainName.ROOT, List.of(freeAddress(), address)), Duration.ofMinutes(1));
      var socket = udp("127.0.0.1");
      send(socket, DnsJava.query("example.org", DnsType.A).toWire());
      reply(
          datagrams,
          query -> {
            var truncated = DnsJava.response(query, 0);
            truncated.getHeader().setFlag(Flags.TC);
            return truncated;
          });
      try (var connection = streams.accept()) {
        write(connection, DnsJava.response(read(connection), 0, "example.org. 9 IN A 192.0.2.1"));
      }
      assertThat(DnsJava.summary(receive(socket))).isEqualTo("NOERROR, 9 192.0.2.1");
    }
  }

  @Test
  void reportsPortInUseAndReadsUpstreamsFromResolvConf() throws Exception {
    Files.writeString(
        directory.resolve("resolv.conf"),
        """
        # nameserver 192.0.2.9
        search a
        nameserver 127.0.0.77 # first
        nameserver x
         nameserver\t::1
        """);
    resync = Duration.ofMillis(100);
    try (var _ = new ServerSocket(serverAddress.getPort(), 1, serverAddress.getAddress())) {
      start(Map.of(), Duration.ofMinutes(1));
      var condition = await().until(conditions::take, each -> !each.bindErrors().isEmpty());
      assertThat(condition.bindErrors().values()).singleElement().asString().contains("in use");
      assertThat(condition.upstreams().keySet())
          .containsExactly(
              ResolvConfReader.parse("127.0.0.77"), ResolvConfReader.parse("[::1]:53"));
    }
    var socket = udp("127.0.0.1");
    send(socket, DnsJava.query(TILL, DnsType.A).toWire());
    assertThat(DnsJava.summary(receive(socket))).contains("10.96.0.5");
    await().until(conditions::take, each -> each.bindErrors().isEmpty());
  }

  @Test
  void answersOnlyAdmittedNodesAsFallbackServer() throws Exception {
    start(Map.of(), Duration.ofMinutes(1));
    var server = (DnsServer) opened.getFirst();
    var pod = IpAddress.parse("127.0.0.9");
    var node = IpAddress.parse("100.64.0.9");
    server.admitNodes(source -> source.equals(pod) ? node : null);
    server.log(0).get();

    send(udp("127.0.0.1"), DnsJava.query(TILL, DnsType.A).toWire());
    var admitted = udp("127.0.0.9");
    send(admitted, DnsJava.query(TILL, DnsType.A).toWire());

    assertThat(DnsJava.summary(receive(admitted))).contains("10.96.0.5");
    assertThat(server.counts().of(DnsCounters.DropReason.EXTERNAL)).isEqualTo(1);
  }

  private DnsServer.Status start(Map<DomainName, List<InetSocketAddress>> forwards, Duration idle)
      throws InterruptedException {
    var resolve = new ResolverSettings(DnsFixtures.ZONES, forwards, Duration.ZERO, false, 0, 0);
    var server =
        new DnsServer(
            new DnsServer.Settings(
                resolve, directory, Path.of("/resolv.conf"), batching, idle, resync),
            plant.facts(),
            (_, condition) -> conditions.add(condition));
    opened.addFirst(server);
    server.serve(plant.facts(), Set.of(new DnsServer.ListenEndpoint(serverAddress, false)));
    return conditions.take();
  }

  /**
   * Returns a free port on a dedicated loopback address, so that the clients of other tests cannot
   * take the port before it is used.
   */
  private static InetSocketAddress freeAddress() {
    try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.53.1"))) {
      return (InetSocketAddress) socket.getLocalSocketAddress();
    } catch (IOException none) {
      throw new UncheckedIOException(none);
    }
  }

  private DatagramSocket udp(String from) throws IOException {
    var socket = new DatagramSocket(new InetSocketAddress(from, 0));
    socket.setSoTimeout(TIMEOUT_MILLIS);
    opened.add(socket);
    return socket;
  }

  private Socket tcp() throws IOException {
    var socket =
        new Socket(
            serverAddress.getAddress(),
            serverAddress.getPort(),
            InetAddress.getLoopbackAddress(),
            0);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    opened.add(socket);
    return socket;
  }

  private void send(DatagramSocket socket, byte[] bytes) throws IOException {
    socket.send(new DatagramPacket(bytes, bytes.length, serverAddress));
  }

  private static Message receive(DatagramSocket socket) throws IOException {
    var packet = new DatagramPacket(new byte[DnsQuery.UDP_MAX], DnsQuery.UDP_MAX);
    socket.receive(packet);
    return DnsJava.read(packet.getData());
  }

  private static void reply(DatagramSocket upstream, UnaryOperator<Message> answer)
      throws IOException {
    var packet = new DatagramPacket(new byte[DnsQuery.UDP_MAX], DnsQuery.UDP_MAX);
    upstream.setSoTimeout(TIMEOUT_MILLIS);
    upstream.receive(packet);
    packet.setData(answer.apply(DnsJava.read(packet.getData())).toWire());
    upstream.send(packet);
  }

  private static void write(Socket connection, Message... messages) throws IOException {
    var out = new DataOutputStream(new BufferedOutputStream(connection.getOutputStream()));
    for (var message : messages) {
      var bytes = message.toWire();
      out.writeShort(bytes.length);
      out.write(bytes);
    }
    out.flush();
  }

  private static Message read(Socket connection) throws IOException {
    var in = new DataInputStream(connection.getInputStream());
    return DnsJava.read(in.readNBytes(in.readUnsignedShort()));
  }
}
