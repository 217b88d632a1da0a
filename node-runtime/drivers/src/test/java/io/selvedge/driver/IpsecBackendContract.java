// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.ipsec.LocalIkeKeyPair;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.LocalPrivateKey;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;

/**
 * Contract tests that every {@link IpsecBackend} must pass. The tests connect two nodes, {@code
 * left} and {@code right}.
 */
public abstract class IpsecBackendContract {
  protected static final LocalIkeKeyPair LEFT_KEY = newKey();
  protected static final LocalIkeKeyPair RIGHT_KEY = newKey();
  private static final IkeKey UNKNOWN_KEY = newKey().publicKey();
  protected static final SortedSet<Cidr> LEFT = cidrs("10.50.1.0/24", "100.71.0.1/32");
  protected static final SortedSet<Cidr> RIGHT = cidrs("10.50.2.0/24", "100.71.0.2/32");

  /**
   * Returns the backend of the left node. Each node must have the first address of each of its
   * local traffic selectors.
   */
  protected abstract IpsecBackend left();

  protected abstract IpsecBackend right();

  /** Returns a new backend for the left node's running IKE daemon, as after a JVM restart. */
  protected abstract IpsecBackend leftReopened() throws IOException;

  protected abstract void loadForeignConnection(String name) throws IOException;

  protected abstract List<String> foreignConnections() throws IOException;

  protected abstract void killLeftDaemon() throws IOException;

  protected abstract void cutLink() throws IOException;

  protected abstract void restoreLink() throws IOException;

  protected abstract IpAddress rightAddress();

  @Test
  void observesAppliedResources() throws IOException {
    apply(left(), LEFT_KEY.publicKey(), leftToRight());

    assertThat(HostNetworkResource.keys(left().observe()))
        .containsExactly(leftToRight().key(), new LocalPrivateKey(LEFT_KEY.publicKey()).key());
    assertThat(diff(left(), LEFT_KEY.publicKey(), leftToRight()).isEmpty()).isTrue();

    apply(left(), LEFT_KEY.publicKey());
    assertThat(HostNetworkResource.keys(left().observe()))
        .containsExactly(new LocalPrivateKey(LEFT_KEY.publicKey()).key());

    left().apply(HostResourceDiff.between(left().observe(), new TreeMap<>()));
    assertThat(left().observe()).isEmpty();
  }

  @Test
  void keepsForeignConnections() throws IOException {
    loadForeignConnection("office");
    apply(left(), LEFT_KEY.publicKey(), leftToRight());
    left().apply(HostResourceDiff.between(left().observe(), new TreeMap<>()));

    assertThat(left().observe()).isEmpty();
    assertThat(foreignConnections()).containsExactly("office");
  }

  @Test
  void appliesRemainingResourcesWhenOneIsRejected() {
    var unknownKey = new LocalPrivateKey(UNKNOWN_KEY);

    assertThatThrownBy(
            () -> {
              var desired = desired(LEFT_KEY.publicKey(), leftToRight());
              desired.put(unknownKey.key(), planned(unknownKey));
              left().apply(HostResourceDiff.between(left().observe(), desired));
            })
        .isInstanceOf(IOException.class)
        .hasMessageContaining(unknownKey.key());
    untilAsserted(() -> assertThat(left().observe()).hasSize(2));
  }

  @Test
  void establishesSaOnBothEndsAfterOneInitiates() throws IOException {
    var leftChanges = new AtomicInteger();
    var rightChanges = new AtomicInteger();
    left().onChange(leftChanges::incrementAndGet);
    right().onChange(rightChanges::incrementAndGet);

    connect();

    var left = left().listSas().getFirst();
    var right = right().listSas().getFirst();
    assertThat(left.connection()).isEqualTo(leftToRight().name());
    assertThat(right.connection()).isEqualTo(rightToLeft(LEFT_KEY.publicKey()).name());
    assertThat(left.remoteId()).isEqualTo("right");
    assertThat(left.initiator()).isTrue();
    assertThat(right.initiator()).isFalse();
    assertThat(left.remoteAddress()).isEqualTo(rightAddress());
    assertThat(left.children().getFirst().remote()).isEqualTo(leftToRight().remoteSelectors());
    assertThat(left.children().getFirst().spiIn()).isEqualTo(right.children().getFirst().spiOut());
    untilAsserted(() -> assertThat(leftChanges).hasPositiveValue());
    untilAsserted(() -> assertThat(rightChanges).hasPositiveValue());

    left().initiate(leftToRight());
    untilAsserted(() -> assertEstablished(right()));
    assertThat(left().listSas()).hasSize(1);
  }

  @Test
  void acceptsOnePeerAmongHundredsThatAreOffline() throws IOException {
    var connections = new ArrayList<>(List.of(rightToLeft(LEFT_KEY.publicKey())));
    for (int i = 0; i < 300; i++) {
      // These names sort before that of the peer, which is therefore not among the preloaded.
      connections.add(
          connection(
              "right",
              RIGHT_KEY,
              "edge" + i,
              UNKNOWN_KEY,
              false,
              RIGHT,
              cidrs("10.51.%d.%d/32".formatted(i / 256, i % 256))));
    }
    right()
        .apply(
            right().diff(desired(RIGHT_KEY.publicKey(), connections.toArray(Connection[]::new))));
    apply(left(), LEFT_KEY.publicKey(), leftToRight());

    untilAsserted(() -> {
      if (left().listSas().isEmpty()) {
        left().initiate(leftToRight());
      }
      assertEstablished(right());
    });
  }

  @Test
  void rejectsPeerWithWrongKey() throws IOException {
    apply(left(), LEFT_KEY.publicKey(), leftToRight());
    apply(right(), RIGHT_KEY.publicKey(), rightToLeft(UNKNOWN_KEY));

    left().initiate(leftToRight());

    await()
        .during(Duration.ofMillis(300))
        .atMost(Duration.ofSeconds(5))
        .until(() -> noneEstablished(left()) && noneEstablished(right()));
    untilAsserted(() -> assertThat(left().listSas()).isEmpty());

    apply(right(), RIGHT_KEY.publicKey(), rightToLeft(LEFT_KEY.publicKey()));
    left().initiate(leftToRight());
    untilAsserted(() -> assertEstablished(left()));
  }

  @Test
  void keepsIkeSaWhenConnectionIsRemoved() throws IOException {
    connect();
    long id = left().listSas().getFirst().id();

    apply(left(), LEFT_KEY.publicKey());
    apply(right(), RIGHT_KEY.publicKey());

    assertEstablished(left());
    assertEstablished(right());
    assertThat(left().listSas().getFirst().id()).isEqualTo(id);
  }

  /** Waiting for the peer would delay every attempt, whereas a busy host delays only some. */
  @Test
  void terminateDoesNotWaitForUnreachablePeer() {
    untilAsserted(() -> {
      connect();
      long id = left().listSas().getFirst().id();
      cutLink();
      try {
        long start = System.nanoTime();
        left().terminate(id);

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofMillis(500));
      } finally {
        right().terminate(right().listSas().getFirst().id());
        restoreLink();
      }
    });
  }

  @Test
  void terminatesIkeSaWhilePeerIsUnreachable() throws IOException {
    connect();
    long id = left().listSas().getFirst().id();
    cutLink();
    try {
      left().terminate(id);

      assertThat(left().listSas()).isEmpty();
      left().terminate(id);

      left().initiate(leftToRight());
      untilAsserted(() -> assertConnecting(left()));
      left().initiate(leftToRight());
      assertThat(left().listSas()).hasSize(1);
    } finally {
      restoreLink();
    }
    untilAsserted(() -> assertEstablished(left()));
  }

  @Test
  void notifiesPeerOnTerminate() throws IOException {
    connect();

    left().terminate(left().listSas().getFirst().id());

    untilAsserted(() -> assertThat(right().listSas()).isEmpty());
  }

  @Test
  void reopenedBackendFindsExistingState() throws IOException {
    connect();
    var before = left().listSas().getFirst();

    var reopened = leftReopened();

    assertThat(diff(reopened, LEFT_KEY.publicKey(), leftToRight()).isEmpty()).isTrue();
    var after = reopened.listSas().getFirst();
    assertThat(after.id()).isEqualTo(before.id());
    assertThat(after.children().getFirst().spiIn()).isEqualTo(before.children().getFirst().spiIn());
  }

  @Test
  void restartsKilledDaemonWithEmptyState() throws IOException {
    connect();

    killLeftDaemon();

    assertThat(left().observe()).isEmpty();
    assertThat(left().listSas()).isEmpty();
    apply(left(), LEFT_KEY.publicKey(), leftToRight());
    left().initiate(leftToRight());
    untilAsserted(() -> assertEstablished(left()));
  }

  @Test
  void narrowsChildSaToCommonSelectorsAndReplacesItLater() throws IOException {
    var part = cidrs("10.50.2.1/32");
    apply(left(), LEFT_KEY.publicKey(), leftToRight());
    apply(
        right(),
        RIGHT_KEY.publicKey(),
        connection("right", RIGHT_KEY, "left", LEFT_KEY.publicKey(), false, part, LEFT));
    left().initiate(leftToRight());
    untilAsserted(() -> assertThat(noneEstablished(left())).isFalse());
    assertThat(left().listSas().getFirst().children())
        .singleElement()
        .returns(part, IkeSa.ChildSa::remote);

    apply(right(), RIGHT_KEY.publicKey(), rightToLeft(LEFT_KEY.publicKey()));
    left().initiate(leftToRight());

    untilAsserted(() -> assertEstablished(left()));
    untilAsserted(() -> assertEstablished(right()));
  }

  @Test
  void connectsAfterDisjointSelectorsAreFixed() throws IOException {
    var other = cidrs("100.71.0.2/32");
    var localCidrs = cidrs("10.50.1.0/24");
    var remoteCidrs = cidrs("10.50.2.0/24");
    var out =
        connection("left", LEFT_KEY, "right", RIGHT_KEY.publicKey(), true, localCidrs, remoteCidrs);
    var old =
        connection("right", RIGHT_KEY, "left", LEFT_KEY.publicKey(), false, other, localCidrs);
    var in =
        connection(
            "right", RIGHT_KEY, "left", LEFT_KEY.publicKey(), false, remoteCidrs, localCidrs);
    apply(left(), LEFT_KEY.publicKey(), out);
    apply(right(), RIGHT_KEY.publicKey(), old);
    left().initiate(out);

    apply(right(), RIGHT_KEY.publicKey(), in);

    untilAsserted(() -> {
      left().initiate(out);
      assertEstablished(left());
      assertEstablished(right());
    });
  }

  @Test
  void establishesNewConnectionAlongsideOldConnection() throws IOException {
    connect();
    var wider = cidrs("10.50.0.0/16", "100.71.0.0/16");
    var out = connection("left", LEFT_KEY, "right", RIGHT_KEY.publicKey(), true, LEFT, wider);
    var in = connection("right", RIGHT_KEY, "left", LEFT_KEY.publicKey(), false, wider, LEFT);
    apply(left(), LEFT_KEY.publicKey(), out);
    apply(right(), RIGHT_KEY.publicKey(), in);

    left().initiate(out);

    untilAsserted(() ->
        assertThat(left().listSas())
            .filteredOn(ikeSa -> !ikeSa.children().isEmpty())
            .extracting(IkeSa::connection)
            .containsExactlyInAnyOrder(leftToRight().name(), out.name()));
    var old =
        left().listSas().stream()
            .filter(a -> a.connection().equals(leftToRight().name()))
            .findFirst()
            .orElseThrow();
    left().terminate(old.id());
    untilAsserted(() ->
        assertThat(right().listSas()).extracting(IkeSa::connection).containsExactly(in.name()));
    assertEstablished(left());
  }

  @Test
  void addsSecondChildSaToIkeSaAndRekeysIt() throws IOException {
    var all = cidrs("10.50.0.0/16", "100.71.0.0/16");
    var out = leftToRight().withTransit(new IpsecResource.TrafficSelectors(LEFT, all));
    apply(left(), LEFT_KEY.publicKey(), out);
    apply(
        right(),
        RIGHT_KEY.publicKey(),
        rightToLeft(LEFT_KEY.publicKey())
            .withTransit(new IpsecResource.TrafficSelectors(all, LEFT)));
    left().initiate(out);
    untilAsserted(() -> assertEstablished(left()));

    left().initiateTransit(out);
    untilAsserted(() ->
        assertThat(right().listSas())
            .singleElement()
            .satisfies(ikeSa -> assertThat(ikeSa.children()).hasSize(2)));
    untilAsserted(() -> assertThat(childSasTo(all)).hasSize(1));
    long first = childSasTo(all).getFirst();

    left().rekey(first);
    untilAsserted(
        () -> assertThat(childSasTo(all)).singleElement().matches(child -> child > first));
    assertThat(childSasTo(RIGHT)).hasSize(1);
    left().rekey(Integer.MAX_VALUE);
  }

  @Test
  void responderReplacesIkeSaByReauthentication() throws IOException {
    connect();
    long old = right().listSas().getFirst().id();

    right().reauthenticate(old);

    untilAsserted(() -> {
      assertEstablished(left());
      assertEstablished(right());
      assertThat(right().listSas()).allMatch(sa -> sa.id() > old && sa.initiator());
    });
    right().reauthenticate(old);
  }

  private List<Long> childSasTo(SortedSet<Cidr> remote) throws IOException {
    return left().listSas().stream()
        .flatMap(each -> each.children().stream())
        .filter(child -> child.remote().equals(remote))
        .map(IkeSa.ChildSa::id)
        .toList();
  }

  protected final void connect() throws IOException {
    apply(left(), LEFT_KEY.publicKey(), leftToRight());
    apply(right(), RIGHT_KEY.publicKey(), rightToLeft(LEFT_KEY.publicKey()));
    left().initiate(leftToRight());
    untilAsserted(() -> assertEstablished(left()));
    untilAsserted(() -> assertEstablished(right()));
  }

  private static void assertEstablished(IpsecBackend backend) throws IOException {
    assertThat(backend.listSas())
        .singleElement()
        .returns(IkeSa.State.ESTABLISHED, IkeSa::state)
        .satisfies(ikeSa -> assertThat(ikeSa.children()).hasSize(1));
  }

  private static void assertConnecting(IpsecBackend backend) throws IOException {
    assertThat(backend.listSas())
        .singleElement()
        .returns(IkeSa.State.CONNECTING, IkeSa::state)
        .returns(Duration.ZERO, IkeSa::age)
        .returns(List.of(), IkeSa::children);
  }

  private static boolean noneEstablished(IpsecBackend backend) throws IOException {
    return backend.listSas().stream().allMatch(ikeSa -> ikeSa.state() != IkeSa.State.ESTABLISHED);
  }

  public static void untilAsserted(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofSeconds(15))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(assertion);
  }

  protected final Connection leftToRight() {
    return connection("left", LEFT_KEY, "right", RIGHT_KEY.publicKey(), true, LEFT, RIGHT);
  }

  private Connection rightToLeft(IkeKey key) {
    return connection("right", RIGHT_KEY, "left", key, false, RIGHT, LEFT);
  }

  protected Connection connection(
      String localId,
      LocalIkeKeyPair localKey,
      String remoteId,
      IkeKey remoteKey,
      boolean initiator,
      SortedSet<Cidr> local,
      SortedSet<Cidr> remote) {
    return new Connection(
        localId,
        localKey.publicKey(),
        remoteId,
        remoteKey,
        initiator ? List.of(rightAddress()) : List.of(),
        500,
        initiator,
        local,
        remote);
  }

  private static HostResourceDiff<IpsecResource> diff(
      IpsecBackend backend, IkeKey key, Connection... connections) throws IOException {
    return HostResourceDiff.between(backend.observe(), desired(key, connections));
  }

  protected static void apply(IpsecBackend backend, IkeKey key, Connection... connections)
      throws IOException {
    backend.apply(diff(backend, key, connections));
    assertThat(diff(backend, key, connections).isEmpty()).isTrue();
  }

  public static SortedMap<String, PlannedHostResource<IpsecResource>> desired(
      IkeKey key, Connection... connections) {
    var desired = new TreeMap<String, PlannedHostResource<IpsecResource>>();
    desired.put(new LocalPrivateKey(key).key(), planned(new LocalPrivateKey(key)));
    for (var connection : connections) {
      desired.put(connection.key(), planned(connection));
    }
    return desired;
  }

  private static PlannedHostResource<IpsecResource> planned(IpsecResource resource) {
    return new PlannedHostResource<>(
        resource, new PlanEntryExplanation("required by the contract test", List.of()));
  }

  public static SortedSet<Cidr> cidrs(String... texts) {
    var cidrs = new TreeSet<Cidr>();
    for (String text : texts) {
      cidrs.add(Cidr.parse(text));
    }
    return cidrs;
  }

  public static LocalIkeKeyPair newKey() {
    try {
      var generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      var pair = generator.generateKeyPair();
      return new LocalIkeKeyPair(
          new IkeKey(Bytes.of(pair.getPublic().getEncoded())),
          Bytes.of(pair.getPrivate().getEncoded()));
    } catch (GeneralSecurityException impossible) {
      throw new AssertionError(impossible);
    }
  }
}
