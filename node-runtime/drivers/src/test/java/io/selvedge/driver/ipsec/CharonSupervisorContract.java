// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.driver.IpsecBackendContract;
import io.selvedge.jvici.ViciClient;
import io.selvedge.jvici.ViciMessage;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the IPsec backend contract against real charon daemons in network namespaces that are joined
 * by a veth pair, and sends packets through the tunnel.
 */
@ExtendWith(FixtureResetExtension.class)
abstract class CharonSupervisorContract extends IpsecBackendContract {
  private static final Path BINARY = Path.of("/usr/sbin/charon-systemd");
  static CharonNamespace leftNamespace;
  private static CharonNamespace rightNamespace;

  @TempDir Path dir;
  CharonSupervisor leftCharon;
  private CharonSupervisor rightCharon;
  private CharonIpsecBackend left;
  private CharonIpsecBackend right;
  private String rightAddress = "10.9.0.2";

  /** Returns the ESP backend under test, which the left node uses. */
  abstract EspBackend esp();

  /** Returns the ESP backend of the other nodes. */
  EspBackend peerEsp() {
    return esp();
  }

  @BeforeAll
  static void createNamespaces() throws IOException {
    leftNamespace = CharonNamespace.create("left");
    rightNamespace = CharonNamespace.create("right");
    CharonNamespace.connect(leftNamespace, rightNamespace);
    address(leftNamespace, 1);
    address(rightNamespace, 2);
  }

  private static void address(CharonNamespace namespace, int number) throws IOException {
    namespace.ip("address", "add", "10.9.0." + number + "/24", "dev", "wan");
    namespace.ip("address", "add", "fd09::" + number + "/64", "dev", "wan", "nodad");
    namespace.ip("link", "set", "wan", "up");
    namespace.ip("link", "add", "selvedge0", "type", "bridge");
    namespace.ip("link", "set", "selvedge0", "up");
    namespace.ip("address", "add", "10.50." + number + ".1/32", "dev", "selvedge0");
    namespace.ip("address", "add", "100.71.0." + number + "/32", "dev", "selvedge0");
    namespace.ip("address", "add", "fd50:" + number + "::1/128", "dev", "selvedge0", "nodad");
  }

  @AfterAll
  static void deleteNamespaces() throws IOException {
    for (var namespace : new CharonNamespace[] {leftNamespace, rightNamespace}) {
      if (namespace != null) {
        namespace.close();
      }
    }
  }

  @BeforeEach
  void start() throws IOException {
    leftCharon = charon("left", leftNamespace);
    rightCharon = charon("right", rightNamespace);
    leftCharon.ensureRunning();
    rightCharon.ensureRunning();
    assertThat(leftCharon.selection()).isEqualTo(new ActiveEspBackend(esp(), null));
    assertThat(rightCharon.selection()).isEqualTo(new ActiveEspBackend(peerEsp(), null));
    left = new CharonIpsecBackend(leftCharon, List.of(LEFT_KEY));
    right = new CharonIpsecBackend(rightCharon, List.of(RIGHT_KEY));
  }

  @Test
  void startsOnDemandDaemonOnlyForConnectionAndAdoptsItLater() throws IOException {
    leftCharon.stop();
    var onDemand = new OnDemandCharon(leftCharon, LEFT_KEY);
    var client = onDemand.newClient();
    var keyOnly = desired(LEFT_KEY.publicKey());
    var planned = desired(LEFT_KEY.publicKey(), leftToRight());

    assertThat(onDemand.required(keyOnly)).isEmpty();
    assertThat(client.observe()).isEmpty();
    assertThat(client.listSas()).isEmpty();
    assertThat(leftCharon.process()).isNull();

    client.apply(HostResourceDiff.between(client.observe(), onDemand.required(planned)));
    assertThat(HostNetworkResource.keys(client.observe())).isEqualTo(planned.keySet());

    var restarted = new OnDemandCharon(leftCharon, LEFT_KEY);
    assertThat(HostNetworkResource.keys(restarted.newClient().observe()))
        .isEqualTo(planned.keySet());
    assertThat(restarted.required(keyOnly)).isEqualTo(keyOnly);
  }

  @Test
  void listsTheTunnelThroughoutRekeysOfItsIkeSa() throws IOException {
    connect();
    try (var vici = new ViciClient(leftCharon.socket(), Duration.ofSeconds(10))) {
      for (int i = 0; i < 100; i++) {
        long old = left.listSas().getFirst().id();
        vici.call("rekey", ViciMessage.builder().put("ike-id", Long.toString(old)).build());
        await()
            .pollInSameThread()
            .pollInterval(Duration.ZERO)
            .until(() -> {
              var sas = Stream.concat(left.listSas().stream(), right.listSas().stream()).toList();
              assertThat(sas.stream().filter(IkeSaQueries::isUsable).map(sa -> sa.initiator()))
                  .contains(true, false);
              return sas.size() == 2 && sas.getFirst().id() > old;
            });
      }
    }
  }

  @Test
  void loadsTheConnectionsOfALargeFleetOnCallAndRemembersTheCallers() throws IOException {
    var caller = connection("right", RIGHT_KEY, "left", LEFT_KEY.publicKey(), false, RIGHT, LEFT);
    var offline =
        IntStream.range(0, CharonIpsecBackend.MAX_PRELOADED)
            .mapToObj(i ->
                connection(
                    "right", RIGHT_KEY, "edge" + i, RIGHT_KEY.publicKey(), false, RIGHT, LEFT));
    var fleet =
        desired(
            RIGHT_KEY.publicKey(),
            Stream.concat(Stream.of(caller), offline).toArray(IpsecResource.Connection[]::new));
    right.apply(right.diff(fleet));
    assertThat(right.observe()).as("the key and one connection").hasSize(2);

    apply(left, LEFT_KEY.publicKey(), leftToRight());
    untilAsserted(() -> {
      left.initiate(leftToRight());
      assertThat(HostNetworkResource.keys(right.observe())).hasSize(3).contains(caller.key());
      assertThat(right.listSas()).anyMatch(each -> !each.children().isEmpty());
    });

    rightCharon.stop();
    try (var restarted = new CharonIpsecBackend(rightCharon, List.of(RIGHT_KEY))) {
      restarted.apply(restarted.diff(fleet));
      assertThat(HostNetworkResource.keys(restarted.observe())).hasSize(3).contains(caller.key());
    }
  }

  private CharonSupervisor charon(String name, CharonNamespace namespace) {
    return new CharonSupervisor(settings(name, namespace), name.equals("left") ? esp() : peerEsp());
  }

  CharonSettings settings(String name, CharonNamespace namespace) {
    return new CharonSettings(dir.resolve(name), BINARY, namespace.prefix());
  }

  @AfterEach
  void stop() throws IOException {
    leftCharon.stop();
    rightCharon.stop();
    left.close();
    right.close();
    TosObserver.remove(rightNamespace);
  }

  @Override
  protected IpsecBackend left() {
    return left;
  }

  @Override
  protected IpsecBackend right() {
    return right;
  }

  @Override
  protected IpsecBackend leftReopened() throws IOException {
    left.close();
    leftCharon = charon("left", leftNamespace);
    left = new CharonIpsecBackend(leftCharon, List.of(LEFT_KEY));
    return left;
  }

  @Override
  protected void loadForeignConnection(String name) throws IOException {
    try (var vici = new ViciClient(leftCharon.socket(), Duration.ofSeconds(5))) {
      vici.call("load-conn", responderConnection(name));
    }
  }

  @Test
  void acceptsAnInitiatorThatKnowsThisNodeByAnEarlierName() throws IOException {
    var stale = connection("left", LEFT_KEY, "earlier", RIGHT_KEY.publicKey(), true, LEFT, RIGHT);
    apply(left, LEFT_KEY.publicKey(), stale);
    apply(
        right,
        RIGHT_KEY.publicKey(),
        connection("right", RIGHT_KEY, "left", LEFT_KEY.publicKey(), false, RIGHT, LEFT));
    left.initiate(stale);
    untilAsserted(() -> assertThat(right.listSas()).anyMatch(sa -> !sa.children().isEmpty()));
  }

  private static ViciMessage responderConnection(String name) {
    var auth = ViciMessage.builder().put("auth", "pubkey").put("id", name).build();
    var connection =
        ViciMessage.builder()
            .put("version", "2")
            .section("local", auth)
            .section("remote", auth)
            .build();
    return ViciMessage.builder().section(name, connection).build();
  }

  @Override
  protected List<String> foreignConnections() throws IOException {
    try (var vici = new ViciClient(leftCharon.socket(), Duration.ofSeconds(5))) {
      return vici.call("get-conns").texts("conns");
    }
  }

  @Override
  protected void killLeftDaemon() {
    var process = Objects.requireNonNull(leftCharon.process());
    process.destroyForcibly();
    await().until(() -> !process.isAlive());
  }

  @Override
  protected void cutLink() throws IOException {
    leftNamespace.exec(
        """
        table inet cut {
          chain in { type filter hook input priority 0; udp dport { 500, 4500 } drop; }
          chain out { type filter hook output priority 0; udp dport { 500, 4500 } drop; }
        }
        """,
        "nft",
        "-f",
        "-");
  }

  @Override
  protected void restoreLink() throws IOException {
    leftNamespace.exec("delete table inet cut", "nft", "-f", "-");
  }

  @Override
  protected IpAddress rightAddress() {
    return IpAddress.parse(rightAddress);
  }

  @Test
  void skipsRemoteConnectorWithInvalidKeyAndUsesOwnKeyUnderTwoIdentities() throws IOException {
    var invalid =
        connection(
            "left@one",
            LEFT_KEY,
            "right@two",
            IkeKey.ofHex("01".repeat(91)),
            true,
            cidrs("244.0.0.1/32"),
            cidrs("244.1.0.1/32"));
    var here = cidrs("100.71.0.1/32");
    var there = cidrs("100.71.0.2/32");
    var second =
        connection("left@one", LEFT_KEY, "right@three", RIGHT_KEY.publicKey(), true, here, there);
    connect();

    apply(left, LEFT_KEY.publicKey(), leftToRight(), invalid, second);
    apply(
        right,
        RIGHT_KEY.publicKey(),
        connection("right@three", RIGHT_KEY, "left@one", LEFT_KEY.publicKey(), false, there, here));
    left.initiate(invalid);
    left.initiate(second);

    untilAsserted(() -> assertThat(left.listSas()).filteredOn(IkeSaQueries::isUsable).hasSize(2));
    apply(left, LEFT_KEY.publicKey());
  }

  /** The plan alone decides where IKE packets go, so redirects (RFC 5685) must be disabled. */
  @Test
  void peerCannotRedirectTheInitiator() throws IOException {
    connect();
    var id = Long.toString(right.listSas().getFirst().id());
    var request = ViciMessage.builder().put("ike-id", id).put("gateway", "10.9.0.3").build();
    try (var vici = new ViciClient(rightCharon.socket(), Duration.ofSeconds(3))) {
      vici.call("redirect", request);
    }
    untilAsserted(() ->
        assertThat(Files.readString(rightCharon.settings().log()))
            .contains("does not support IKE redirection"));
  }

  /** A profile can repeat the public key of another cluster's connector. */
  @Test
  void keepsAuthenticatingPeerWhoseKeyAnotherIdentityRepeats() throws IOException {
    var copy =
        connection(
            "left@one",
            LEFT_KEY,
            "copy@two",
            RIGHT_KEY.publicKey(),
            false,
            cidrs("244.0.0.1/32"),
            cidrs("244.1.0.1/32"));
    apply(left, LEFT_KEY.publicKey(), copy);
    connect();

    apply(left, LEFT_KEY.publicKey(), leftToRight(), copy);
    assertReconnects();
    apply(left, LEFT_KEY.publicKey(), leftToRight());
    assertReconnects();
  }

  private void assertReconnects() throws IOException {
    assertThat(left.listSas()).filteredOn(IkeSaQueries::isUsable).hasSize(1);
    left.terminate(left.listSas().getFirst().id());
    untilAsserted(() -> assertThat(left.listSas()).isEmpty());
    left.initiate(leftToRight());
    untilAsserted(() -> assertThat(left.listSas()).filteredOn(IkeSaQueries::isUsable).hasSize(1));
  }

  @Test
  void forwardsAndCountsPackets() throws IOException {
    connect();
    route(leftNamespace, "100.71.0.1");
    route(rightNamespace, "100.71.0.2");
    leftNamespace.exec("", "ping", "-c", "3", "-i", "0.05", "-I", "100.71.0.1", "10.50.2.1");

    assertThat(left.listSas().getFirst().children().getFirst().packetsOut())
        .isGreaterThanOrEqualTo(3);
  }

  @Test
  void transfersDataIntactInBothDirections() throws IOException {
    connect();
    route(leftNamespace, "100.71.0.1");
    route(rightNamespace, "100.71.0.2");

    leftNamespace.assertEchoes(rightNamespace, "10.50.2.1", 3, dir);
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.9.0.2", "fd09::2"})
  void forwardsEcnAndAppliesEachChangeOfCopyDscp(String outerAddress) throws IOException {
    rightAddress = outerAddress;
    var observer = new TosObserver(leftNamespace, rightNamespace, outerAddress.contains(":"));
    for (boolean copy : List.of(true, false)) {
      var settings = settings("left", leftNamespace).withCopyDscp(copy);
      assertThat(new CharonSupervisor(settings, esp()).ensureRunning()).as("restarted").isTrue();
      leftCharon = new CharonSupervisor(settings, esp());
      assertThat(leftCharon.ensureRunning()).as("restarted without a change").isFalse();
      left.close();
      left = new CharonIpsecBackend(leftCharon, List.of(LEFT_KEY));
      connectBothFamilies();

      observer.sendEachCombination();

      var expected = TosObserver.expected(esp(), peerEsp(), copy);
      untilAsserted(
          () -> assertThat(observer.seen()).containsExactlyInAnyOrderElementsOf(expected));
    }
    if (peerEsp() == EspBackend.USERSPACE) {
      untilAsserted(() ->
          assertThat(EspDropCounters.read(List.of(rightCharon.settings())))
              .containsKey("congestion-experienced"));
    }
  }

  /** Unlike single pings, a transfer passes the offloads. */
  @Test
  void signalsCongestionToTcpUnlessAnEndUsesLibipsec() throws IOException {
    connectBothFamilies();
    var observer = new TosObserver(leftNamespace, rightNamespace, false);
    observer.congestTheLink();

    for (var server : List.of("10.50.2.1", "[fd50:2::1]")) {
      long before = observer.signalsToTcp();
      leftNamespace.assertEchoes(rightNamespace, server, 1, dir);
      assertThat(observer.signalsToTcp() > before)
          .isEqualTo(esp() != EspBackend.LIBIPSEC && peerEsp() != EspBackend.LIBIPSEC);
    }
  }

  private void connectBothFamilies() throws IOException {
    var here = cidrs("10.50.1.0/24", "fd50:1::/64");
    var there = cidrs("10.50.2.0/24", "fd50:2::/64");
    var initiator = connection("left", LEFT_KEY, "right", RIGHT_KEY.publicKey(), true, here, there);
    apply(left, LEFT_KEY.publicKey(), initiator);
    apply(
        right,
        RIGHT_KEY.publicKey(),
        connection("right", RIGHT_KEY, "left", LEFT_KEY.publicKey(), false, there, here));
    left.initiate(initiator);
    untilAsserted(() -> assertThat(left.listSas()).anyMatch(IkeSaQueries::isUsable));
    route(leftNamespace, "10.50.1.1");
    route(rightNamespace, "10.50.2.1");
    leftNamespace.ip("route", "replace", "fd50::/16", "dev", "ipsec0", "src", "fd50:1::1");
    rightNamespace.ip("route", "replace", "fd50::/16", "dev", "ipsec0", "src", "fd50:2::1");
  }

  @Test
  void matchesPeerToLastOfThousandsOfResponderConnections() throws IOException {
    int connectionCount = IkeWildcardAddresses.CONNECTIONS_PER_RANK * IkeWildcardAddresses.MAX_RANK;
    try (var vici = new ViciClient(rightCharon.socket(), Duration.ofSeconds(5))) {
      for (int i = 0; i < connectionCount; i++) {
        vici.call("load-conn", responderConnection("other" + i));
      }
      connect();

      assertThat(vici.stream("list-conns", "list-conn", ViciMessage.EMPTY).getLast().sections())
          .hasSize(1)
          .allSatisfy((_, last) ->
              assertThat(last.texts("remote_addrs"))
                  .contains("%any", "0.0.0.0/3", "e000:0:0:0:0:0:0:0/3"));
    }
  }

  /** Routes the test prefixes into the tunnel device, as the node agent does for its paths. */
  private static void route(CharonNamespace namespace, String source) throws IOException {
    for (var prefix : List.of("10.50.0.0/16", "100.71.0.0/16")) {
      namespace.ip("route", "replace", prefix, "dev", "ipsec0", "src", source);
    }
  }

  @Test
  void acceptsForwardedTrafficOnlyThroughTransitChildSa() throws IOException {
    var thirdKey = newKey();
    try (var namespace = CharonNamespace.create("third")) {
      rightNamespace.ip(
          "link", "add", "third", "type", "veth", "peer", "name", "wan", "netns", namespace.name());
      rightNamespace.ip("address", "add", "10.9.1.2/24", "dev", "third");
      rightNamespace.ip("link", "set", "third", "up");
      address(namespace, 3);
      namespace.ip("address", "flush", "dev", "wan");
      namespace.ip("address", "add", "10.9.1.3/24", "dev", "wan");
      namespace.ip("route", "add", "10.9.0.2", "via", "10.9.1.2");
      var charon = charon("third", namespace);
      try (var third = new CharonIpsecBackend(charon, List.of(thirdKey))) {
        var all = cidrs("10.50.0.0/16", "100.71.0.0/16");
        var leftCidrs = cidrs("10.50.1.0/24", "100.71.0.1/32");
        var rightCidrs = cidrs("10.50.2.0/24", "100.71.0.2/32");
        var thirdCidrs = cidrs("10.50.3.0/24", "100.71.0.3/32");
        var fromLeft = leftToRight().withTransit(new TrafficSelectors(all, rightCidrs));
        var fromThird =
            connection(
                    "third", thirdKey, "right", RIGHT_KEY.publicKey(), true, thirdCidrs, rightCidrs)
                .withTransit(new TrafficSelectors(all, rightCidrs));
        apply(left, LEFT_KEY.publicKey(), fromLeft);
        apply(third, thirdKey.publicKey(), fromThird);
        apply(
            right,
            RIGHT_KEY.publicKey(),
            connection(
                    "right", RIGHT_KEY, "left", LEFT_KEY.publicKey(), false, rightCidrs, leftCidrs)
                .withTransit(new TrafficSelectors(rightCidrs, all)),
            connection(
                    "right",
                    RIGHT_KEY,
                    "third",
                    thirdKey.publicKey(),
                    false,
                    rightCidrs,
                    thirdCidrs)
                .withTransit(new TrafficSelectors(rightCidrs, all)));
        route(leftNamespace, "100.71.0.1");
        route(rightNamespace, "100.71.0.2");
        route(namespace, "100.71.0.3");
        left.initiate(fromLeft);
        third.initiate(fromThird);
        untilAsserted(() ->
            assertThat(arrives(leftNamespace, "10.50.1.1") && arrives(namespace, "10.50.3.1"))
                .isTrue());
        assertThat(arrives(leftNamespace, "10.50.3.1"))
            .as("packet with another node's source address and no matching CHILD_SA")
            .isFalse();

        left.initiateTransit(fromLeft);
        untilAsserted(() -> assertThat(arrives(leftNamespace, "10.50.9.1")).isTrue());
        third.initiateTransit(fromThird);
        untilAsserted(() -> assertThat(arrives(namespace, "10.50.9.1")).isTrue());
        assertThat(arrives(leftNamespace, "10.50.9.1"))
            .as("packet through the older of two CHILD_SAs with equal selectors")
            .isTrue();
        assertThat(arrives(leftNamespace, "10.50.3.1"))
            .as("forwarded packet whose source node also has a direct tunnel")
            .isTrue();

        assertThat(pingSucceeds(namespace, "10.50.9.1"))
            .as("replies use the newest CHILD_SA")
            .isTrue();
        right.terminate(
            right.listSas().stream()
                .filter(each -> each.remoteId().equals("third"))
                .findFirst()
                .orElseThrow()
                .id());
        assertThat(pingSucceeds(leftNamespace, "10.50.9.1"))
            .as("replies fall back to the older CHILD_SA")
            .isTrue();
      } finally {
        charon.stop();
      }
    }
  }

  /** Returns whether the right node receives a ping that is sent with the given source address. */
  private static boolean arrives(CharonNamespace from, String source) throws IOException {
    var before = echoRequestCounter();
    var _ = pingSucceeds(from, source);
    return !echoRequestCounter().equals(before);
  }

  private static String echoRequestCounter() throws IOException {
    return rightNamespace.exec("", "nstat", "-asz", "IcmpInEchos");
  }

  private static boolean pingSucceeds(CharonNamespace from, String source) throws IOException {
    return from.exec(
            """
            ip address show dev selvedge0 | grep -q ' %1$s/' || ip address add %1$s/32 dev lo
            ping -c1 -W1 -I %1$s 10.50.2.1
            ip address del %1$s/32 dev lo || true
            """
                .formatted(source),
            "sh")
        .contains("1 received");
  }

  @Test
  void startsDaemonWithCleanEnvironmentInOwnSession() throws IOException {
    var process = Objects.requireNonNull(leftCharon.process());
    String environment = Files.readString(Path.of("/proc/" + process.pid() + "/environ"));

    assertThat(List.of(environment.split("\0", -1)))
        .filteredOn(variable -> !variable.isEmpty())
        .map(variable -> variable.substring(0, variable.indexOf('=')))
        .filteredOn(name -> esp() != EspBackend.USERSPACE || !name.equals("LD_PRELOAD"))
        .containsExactlyInAnyOrder("PATH", "STRONGSWAN_CONF");
    String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
    assertThat(stat)
        .as("the daemon is a session leader")
        .containsPattern("\\) \\S \\d+ \\d+ " + process.pid() + " ");
    assertThat(leftCharon.ensureRunning()).as("started a second daemon").isFalse();
  }

  @Test
  void reportsWhyDaemonWasReplaced() throws IOException {
    var messages = new ArrayList<String>();
    var watched = new CharonSupervisor(settings("left", leftNamespace), esp(), null, messages::add);
    watched.ensureRunning();
    var process = Objects.requireNonNull(leftCharon.process());
    leftNamespace.exec("", "kill", "-STOP", Long.toString(process.pid()));
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions() // The daemon may be considered busy at first.
        .until(watched::ensureRunning);
    assertThat(messages).singleElement().asString().contains("stopped responding");
    killLeftDaemon();
    watched.ensureRunning();
    assertThat(messages).hasSize(2).last().asString().contains("daemon exited");
  }

  @Test
  void keepsDaemonWhenReplacementBinaryIsMissing() throws IOException {
    var before =
        new CharonSupervisor(
            new CharonSettings(dir.resolve("x"), Path.of("/no/charon"), leftNamespace.prefix()),
            esp());
    var after = new CharonSupervisor(settings("left", leftNamespace), esp(), before, _ -> {});
    var process = Objects.requireNonNull(leftCharon.process());
    left.close();
    assertThat(after.ensureRunning()).as("replaced an intact daemon").isFalse();

    leftNamespace.ip("link", "delete", "ipsec0");

    assertThatThrownBy(after::ensureRunning)
        .hasMessageContaining("IKE daemon not found at /no/charon");
    assertThat(leftCharon.process()).isEqualTo(process);
  }

  /** The daemon responds over VICI until the thread that started it has checked its ports. */
  @Test
  void reportsBoundPortWhileAnotherThreadStartsDaemon() throws Exception {
    leftCharon.stop();
    Files.deleteIfExists(leftCharon.socket());
    var command = new ArrayList<>(leftNamespace.prefix());
    command.addAll(
        List.of(
            "perl",
            "-MIO::Socket::INET",
            "-e",
            "$s = IO::Socket::INET->new(Proto=>'udp', LocalPort=>4500) or die;"
                + " syswrite STDOUT, 'b'; sleep 600"));
    var portOwner = new ProcessBuilder(command).start();
    try {
      assertThat(portOwner.getInputStream().read()).isEqualTo('b');
      var start = new FutureTask<>(leftCharon::ensureRunning);
      Thread.ofPlatform().start(start);
      await().pollInterval(Duration.ofMillis(1)).until(() -> Files.exists(leftCharon.socket()));

      assertThatThrownBy(left::observe).hasMessageContaining("process " + portOwner.pid());
      assertThatThrownBy(start::get).hasMessageContaining("UDP port 4500");
      assertThat(leftCharon.process()).isNull();
    } finally {
      portOwner.destroyForcibly().waitFor();
    }
  }

  @Test
  void rejectsMismatchedPrivateKey() throws IOException {
    left.close();
    left =
        new CharonIpsecBackend(
            leftCharon, List.of(new LocalIkeKeyPair(LEFT_KEY.publicKey(), RIGHT_KEY.privateKey())));

    assertThatThrownBy(this::connect)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("ike.key does not match the public key");
    assertThat(HostNetworkResource.keys(left.observe())).containsExactly(leftToRight().key());
  }

  @Test
  void suggestsPackageWhenDaemonIsNotInstalled() {
    var missing =
        new CharonSupervisor(
            new CharonSettings(dir.resolve("x"), Path.of("/no/charon"), leftNamespace.prefix()),
            esp());

    assertThatThrownBy(missing::ensureRunning)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("install the package charon-systemd");
  }

  @Test
  void reportsDaemonThatExitsImmediately() {
    var broken =
        new CharonSupervisor(
            new CharonSettings(dir.resolve("x"), Path.of("/bin/false"), leftNamespace.prefix()),
            esp());

    assertThatThrownBy(broken::ensureRunning)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("exited during startup");
  }
}
