// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.jvici.ViciMessage;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.Digests;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.testkit.TestRunSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ViciLoadConnRequestTest {
  private static final int PEERS = TestRunSettings.isFull() ? 20_000 : 4_000;
  private static final IkeKey OWN = new IkeKey(Bytes.of(new byte[91]));
  private static final IkeKey PEER = IkeKey.ofHex("01".repeat(91));

  @Test
  void initiatorHasRemoteAddressesAndRestartsOnDpd() {
    var connection = connection(true, IpAddress.parse("10.99.1.2"), IpAddress.parse("fd00::2"));
    var message = settings(connection);

    assertThat(message.texts("remote_addrs")).containsExactly("10.99.1.2", "fd00:0:0:0:0:0:0:2");
    assertThat(message.text("remote_port")).isEqualTo("1027");
    assertThat(message.text("unique")).isEqualTo("never");
    assertThat(message.section("local").text("id")).isEqualTo(Digests.shortHex("00".repeat(91)));
    assertThat(message.section("remote").text("id")).isEqualTo(Digests.shortHex("01".repeat(91)));
    var child = message.section("children").section(connection.child());
    assertThat(child.text("dpd_action")).isEqualTo("restart");
    assertThat(child.text("close_action")).isEqualTo("none");
    assertThat(child.text("start_action")).isEqualTo("none");
    assertThat(child.texts("local_ts")).containsExactly("10.244.1.0/24", "100.71.0.11/32");
    assertThat(child.texts("remote_ts")).containsExactly("10.244.0.0/16");
  }

  @Test
  void responderAcceptsAnyRemoteAddress() {
    var connection = connection(false);
    var message = settings(connection);

    assertThat(message.texts("remote_addrs")).containsExactly("%any");
    assertThat(message.text("remote_port")).isNull();
    assertThat(message.section("children").section(connection.child()).text("dpd_action"))
        .isEqualTo("clear");
  }

  @Test
  void differentConnectionsGetDifferentRekeyTimes() {
    assertThat(settings(connection(true)).text("rekey_time"))
        .isNotEqualTo(settings(connection(false)).text("rekey_time"));
    assertThat(ViciLoadConnRequest.rekeySeconds("x")).isBetween(4 * 3600, 4 * 3600 + 1800);
  }

  @Test
  void assignsUniqueReqidsToRemoteConnectorsWithEqualOffsets() {
    var own = new TreeSet<>(List.of(Cidr.parse("244.0.0.10/32")));
    for (var esp : List.of(EspBackend.USERSPACE, EspBackend.KERNEL)) {
      var reqids = new TreeSet<String>();
      for (int cluster = 0; cluster < 1_024; cluster++) {
        var address = ClusterSetAdmission.CONTROL_RANGE.block(16, cluster).address(10);
        var connection =
            new Connection(
                "cloud1@own",
                OWN,
                "cloud1@remote",
                PEER,
                List.of(),
                500,
                false,
                own,
                new TreeSet<>(List.of(address.asCidr())));
        reqids.add(
            ViciLoadConnRequest.of(
                    connection,
                    CharonSettings.relay(Path.of("/run/x"), Path.of("/no/charon")),
                    esp,
                    0,
                    List.of("aes256gcm16-prfsha256-ecp256"))
                .section(connection.name())
                .section("children")
                .section(connection.child())
                .text("reqid", ""));
      }
      assertThat(reqids).hasSize(1_024);
    }
  }

  @Test
  void assignsUniqueReqidsToRemoteEdges() {
    var own = new TreeSet<>(List.of(Cidr.parse("10.244.1.0/24")));
    var daemon = CharonSettings.direct(Path.of("/run/x"), Path.of("/no/charon"));
    for (var esp : List.of(EspBackend.USERSPACE, EspBackend.KERNEL)) {
      var reqids = new TreeSet<String>();
      for (int edge = 0; edge < 1_024; edge++) {
        var pods = new TreeSet<>(List.of(Cidr.parse("10.0.0.0/12").block(24, edge)));
        var connection =
            new Connection(
                "edge1@own", OWN, "edge1@remote", PEER, List.of(), 500, false, own, pods);
        reqids.add(
            ViciLoadConnRequest.of(
                    connection, daemon, esp, 0, List.of("aes256gcm16-prfsha256-ecp256"))
                .section(connection.name())
                .section("children")
                .section(connection.child())
                .text("reqid", ""));
      }
      assertThat(reqids).hasSize(1_024);
    }
  }

  private static ViciMessage settings(Connection connection) {
    return ViciLoadConnRequest.of(
            connection,
            CharonSettings.relay(Path.of("/run/x"), Path.of("/no/charon")),
            EspBackend.USERSPACE,
            0,
            List.of("aes256gcm16-prfsha256-ecp256"))
        .section(connection.name());
  }

  private static Connection connection(boolean initiator, IpAddress... remote) {
    return new Connection(
        "edge1",
        OWN,
        "cloud1",
        PEER,
        List.of(remote),
        1027,
        initiator,
        new TreeSet<>(List.of(Cidr.parse("10.244.1.0/24"), Cidr.parse("100.71.0.11/32"))),
        new TreeSet<>(List.of(Cidr.parse("10.244.0.0/16"))));
  }

  @Test
  void assignsUniqueReqidPerPeerWithKernelEsp() {
    var key = new IkeKey(Bytes.of(new byte[91]));
    var selectors = new TreeSet<>(List.of(Cidr.parse("100.71.0.1/32")));
    var daemon = CharonSettings.connector(Path.of("/run/x"), Path.of("/no/charon"));

    assertThat(
            IntStream.range(0, PEERS / 2)
                .mapToObj(number ->
                    new Connection(
                        "cloud1",
                        key,
                        "edge" + number,
                        key,
                        List.of(),
                        500,
                        false,
                        selectors,
                        selectors))
                .map(each ->
                    ViciLoadConnRequest.of(
                            each,
                            daemon,
                            EspBackend.KERNEL,
                            0,
                            List.of("aes256gcm16-prfsha256-ecp256"))
                        .section(each.name())
                        .section("children")
                        .section(each.child())
                        .text("reqid", "")))
        .doesNotHaveDuplicates();
  }

  @Test
  void assignsUniqueReqidPerChildSaWithUserspaceEsp() {
    var own = Set.of(Cidr.parse("10.244.0.0/24"), Cidr.parse("100.71.0.1/32"));
    var all = Set.of(Cidr.parse("10.0.0.0/8"), Cidr.parse("100.71.0.0/16"));

    var reqids =
        IntStream.range(2, PEERS)
            .mapToObj(number -> "%d.%d".formatted(number / 256, number % 256))
            .map(octets ->
                Set.of(
                    Cidr.parse("10." + octets + ".0/24"), Cidr.parse("100.71." + octets + "/32")))
            .flatMap(edge -> Stream.of(reqid("edge", own, edge), reqid("edge", all, edge)));

    assertThat(reqids).doesNotHaveDuplicates().doesNotContain("", "0");
  }

  /**
   * Among CHILD_SAs with the same reqid, the newest CHILD_SA gets the packets, whichever policy the
   * packets match.
   */
  @Test
  void childSasWithEqualSelectorsShareReqid() {
    var own = Set.of(Cidr.parse("10.244.1.0/24"), Cidr.parse("100.71.0.11/32"));
    var all = Set.of(Cidr.parse("10.244.0.0/16"), Cidr.parse("100.71.0.0/16"));

    assertThat(reqid("cloud1", own, all)).isEqualTo(reqid("cloud2", own, all));
  }

  private static String reqid(String peer, Set<Cidr> local, Set<Cidr> remote) {
    var connection =
        new Connection(
            "here",
            OWN,
            peer,
            PEER,
            List.of(),
            500,
            false,
            new TreeSet<>(local),
            new TreeSet<>(remote));
    return settings(connection).section("children").section(connection.child()).text("reqid", "");
  }
}
