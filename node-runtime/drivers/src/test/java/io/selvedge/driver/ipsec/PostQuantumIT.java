// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static io.selvedge.driver.IpsecBackendContract.cidrs;
import static io.selvedge.driver.IpsecBackendContract.desired;
import static io.selvedge.driver.IpsecBackendContract.newKey;
import static io.selvedge.driver.IpsecBackendContract.untilAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.jvici.ViciClient;
import io.selvedge.jvici.ViciMessage;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Connects real IKE daemons with and without ML-KEM, over a link with an MTU of 1,200 that drops IP
 * fragments. The first run downloads the packages of the images.
 */
@Tag("slow")
class PostQuantumIT {
  @TempDir static Path programs;
  @TempDir Path dir;
  private End left;
  private End right;

  enum Daemon {
    /** The host's strongSwan: 5.9.8 on Debian 12, which cannot parse the hybrid proposal. */
    HOST,
    /** Debian 13's 6.0.1, which parses the hybrid proposal but lacks the algorithm. */
    WITHOUT_PLUGIN,
    /** The daemon of the images. */
    IMAGE;

    Path binary() {
      return this == HOST ? Path.of("/usr/sbin/charon-systemd") : programs.resolve(name() + ".sh");
    }
  }

  @BeforeAll
  static void unpackDaemons() throws IOException, InterruptedException {
    var root = programs.resolve("root");
    var log = programs.resolve("build.log");
    var build =
        new ProcessBuilder("../../deploy/images/build", "--ike-daemon", root.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    assertThat(build.waitFor()).as(Files.readString(log)).isZero();
    for (var daemon : List.of(Daemon.WITHOUT_PLUGIN, Daemon.IMAGE)) {
      Files.writeString(
          daemon.binary(),
          """
          #!/bin/sh
          cd %s
          exec unshare --mount sh -ec 'mount --bind usr/lib/ipsec /usr/lib/ipsec; %s
            exec lib*/ld-linux* --library-path "/usr/lib/ipsec:$(echo "$PWD"/usr/lib/*-linux-gnu)" /usr/lib/ipsec/charon-systemd'
          """
              .formatted(
                  root,
                  daemon == Daemon.IMAGE
                      ? ""
                      : "mount --bind /dev/null /usr/lib/ipsec/plugins/libstrongswan-ml.so"));
      Files.setPosixFilePermissions(daemon.binary(), PosixFilePermissions.fromString("rwx------"));
    }
  }

  @BeforeEach
  void createLink() throws IOException {
    left = new End(1);
    right = new End(2);
    CharonNamespace.connect(left.namespace, right.namespace);
    left.configureLink();
    right.configureLink();
  }

  @AfterEach
  void stop() throws IOException {
    try (var _ = left.namespace;
        var _ = right.namespace) {
      left.stop();
      right.stop();
    }
  }

  static Stream<Arguments> pairs() {
    return Stream.of(Daemon.values())
        .flatMap(one -> Stream.of(Daemon.values()).map(other -> Arguments.of(one, other)));
  }

  @ParameterizedTest
  @MethodSource("pairs")
  void connectsAllPairsAndUsesMlKemIfBothHaveIt(Daemon initiator, Daemon responder)
      throws IOException {
    left.start(initiator);
    right.start(responder);
    boolean hybrid = initiator == Daemon.IMAGE && responder == Daemon.IMAGE;

    right.plan(left, false);
    left.backend.initiate(left.plan(right, false));
    assertTunnel(hybrid);

    for (var end : List.of(left, right)) {
      long before = end.sa().id();
      try (var vici = new ViciClient(end.charon.socket(), Duration.ofSeconds(5))) {
        vici.call("rekey", ViciMessage.builder().put("ike-id", Long.toString(before)).build());
      }
      untilAsserted(() -> assertThat(end.sa().id()).isGreaterThan(before));
      assertTunnel(hybrid);
      long child = end.sa().newestChildId();
      end.backend.rekey(child);
      untilAsserted(() -> assertThat(end.sa().newestChildId()).isGreaterThan(child));
      assertTunnel(hybrid);
    }
  }

  @Test
  void connectsEdgeToIkeWorkerWhenRequired() throws IOException {
    var worker = IkeWorkerDaemon.ALL.getFirst();
    left.start(Daemon.IMAGE, 0, 0);
    right.start(Daemon.IMAGE, 0, worker.port());

    right.plan(left, true);
    left.backend.initiate(left.plan(right, true));

    assertTunnel(true);
    assertThat(left.backend.findConflict()).isNull();
    assertThat(right.backend.findConflict()).isNull();
  }

  @ParameterizedTest
  @EnumSource(names = {"HOST", "WITHOUT_PLUGIN"})
  void connectorRejectsEdgeWithoutMlKemUntilRequirementEnds(Daemon edge) throws IOException {
    left.start(edge, 0, 0);
    right.start(Daemon.IMAGE);
    right.plan(left, false);
    right.plan(left, true);
    var connection = left.plan(right, true);

    left.backend.initiate(connection);
    assertRejected();
    assertThat(left.backend.findConflict())
        .asString()
        .contains("spec.requirePostQuantum", "lacks ML-KEM");

    right.plan(left, false);
    left.backend.initiate(connection);
    assertTunnel(false);
    left.plan(right, false);
    assertThat(left.backend.findConflict()).isNull();
  }

  @Test
  void initiatorWithRequirementRejectsPeerWithoutMlKem() throws IOException {
    left.start(Daemon.IMAGE);
    right.start(Daemon.HOST);

    right.plan(left, false);
    left.backend.initiate(left.plan(right, true));

    assertRejected();
  }

  @ParameterizedTest
  @EnumSource(names = {"HOST", "WITHOUT_PLUGIN"})
  void daemonsWithoutMlKemFailClosedUntilTheyAreUpgraded(Daemon old) throws IOException {
    left.start(old);
    right.start(old);
    right.plan(left, false);
    right.plan(left, true);
    left.backend.initiate(left.plan(right, true));
    assertThat(left.backend.listSas()).isEmpty();
    assertThat(right.backend.findConflict()).isNotNull();

    left.backend.initiate(left.plan(right, false));
    assertRejected();

    left.replace(Daemon.IMAGE);
    right.replace(Daemon.IMAGE);
    right.plan(left, true);
    left.backend.initiate(left.plan(right, true));
    assertTunnel(true);
    assertThat(right.backend.findConflict()).isNull();
  }

  private void assertTunnel(boolean hybrid) {
    untilAsserted(() -> {
      for (var end : List.of(left, right)) {
        assertThat(end.sa()).matches(IkeSaQueries::isUsable).returns(hybrid, IkeSa::postQuantum);
      }
      assertThat(left.namespace.exec("ping -c1 -W1 -I 10.50.1.1 10.50.2.1 || true", "sh"))
          .contains("1 received");
    });
  }

  private void assertRejected() {
    untilAsserted(() -> {
      assertThat(left.charon.settings().log()).content().contains("received NO_PROPOSAL_CHOSEN");
      assertThat(left.backend.listSas()).isEmpty();
      assertThat(right.backend.listSas()).isEmpty();
    });
  }

  /** One end of the link. End 1 is the initiator. */
  @SuppressWarnings("NullAway.Init") // each test calls start first
  private final class End {
    final int number;
    final CharonNamespace namespace;
    final LocalIkeKeyPair key = newKey();
    final Path binary;
    CharonSupervisor charon;
    CharonIpsecBackend backend;

    End(int number) throws IOException {
      this.number = number;
      namespace = CharonNamespace.create("kem" + number);
      binary = dir.resolve("charon" + number);
    }

    void configureLink() throws IOException {
      namespace.exec(
          """
          ip address add 10.9.0.%1$d/24 dev wan
          ip link set wan mtu 1200 up
          ip address add 10.50.%1$d.1/32 dev lo
          nft 'table ip link { chain input { type filter hook prerouting priority -450; ip frag-off & 0x3fff != 0 drop; }; }'
          """
              .formatted(number),
          "sh",
          "-e");
    }

    void start(Daemon daemon) throws IOException {
      start(daemon, 500, 4500);
    }

    void start(Daemon daemon, int port, int natPort) throws IOException {
      Files.createSymbolicLink(binary, daemon.binary());
      charon =
          new CharonSupervisor(
              new CharonSettings(
                  dir.resolve("end" + number),
                  binary,
                  namespace.prefix(),
                  port,
                  natPort,
                  220,
                  220,
                  "ipsec0",
                  false),
              EspBackend.USERSPACE);
      charon.ensureRunning();
      backend = new CharonIpsecBackend(charon, List.of(key));
    }

    /** Restarts the daemon with another program, and retains the client. */
    void replace(Daemon daemon) throws IOException {
      charon.stop();
      Files.delete(binary);
      Files.createSymbolicLink(binary, daemon.binary());
    }

    Connection plan(End peer, boolean required) throws IOException {
      var connection =
          new Connection(
                  "end" + number,
                  key.publicKey(),
                  "end" + peer.number,
                  peer.key.publicKey(),
                  number == 1 ? List.of(IpAddress.parse("10.9.0.2")) : List.of(),
                  peer.charon.settings().port() == 0 ? peer.charon.settings().natPort() : 500,
                  number == 1,
                  cidrs("10.50." + number + ".0/24"),
                  cidrs("10.50." + peer.number + ".0/24"))
              .requiringPostQuantum(required);
      var desired = desired(key.publicKey(), connection);
      backend.apply(backend.diff(desired));
      assertThat(backend.diff(desired).isEmpty()).isTrue();
      return connection;
    }

    IkeSa sa() throws IOException {
      var sas = backend.listSas();
      assertThat(sas).hasSize(1);
      return sas.getFirst();
    }

    void stop() throws IOException {
      if (charon != null) {
        charon.stop();
      }
      if (backend != null) {
        backend.close();
      }
    }
  }
}
