// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.hostport;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Problem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the restoration of hostPorts with the real portmap plugin. */
@Tag("kernel")
class HostPortRestorerNetnsIT {

  private static final Path PLUGINS = Path.of("/usr/lib/cni");

  private static final String RESULT =
      """
      {"cniVersion": "0.4.0", "interfaces": [{"name": "veth1"}, {"name": "eth0", "sandbox": "/pod"}],
       "ips": [{"version": "4", "interface": 1, "address": "10.244.1.2/24"}]}
      """;

  /** The mappings as containerd writes them. */
  private static final String MAPPINGS =
      """
      {"portMappings": [{"HostPort": 8088, "ContainerPort": 80, "Protocol": "tcp", "HostIP": ""},
        {"HostPort": 5300, "ContainerPort": 53, "Protocol": "udp", "HostIP": "192.0.2.1"}]}
      """;

  private final NetworkNamespace node = NetworkNamespace.create("hostport");
  @TempDir private Path directory = Path.of("");

  @BeforeEach
  void setUp() throws IOException {
    node.exec("ip link add veth1 up type veth peer name peer1");
    node.exec("ip address add 10.244.1.1/24 dev veth1");
    portmap("ADD");
    Files.createDirectory(directory.resolve("run"));
    Files.createFile(Files.createDirectory(directory.resolve("sbin")).resolve("iptables"));
  }

  @AfterEach
  void tearDown() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"nft flush ruleset", "iptables -t nat -F", "iptables -t nat -F PREROUTING"})
  void restoresCachedMappingsAndRemovesThemWithThePod(String reload) throws IOException {
    var before = rules();
    var restorer = restorer(MAPPINGS);
    assertThat(restore(restorer)).isNull();
    node.exec(reload);
    assertThat(restore(restorer)).isNull();
    assertThat(rules()).isEqualTo(before);

    node.exec("ip link del veth1");
    assertThat(restore(restorer)).isNull();
    assertThat(rules()).noneMatch(rule -> rule.contains("10.244.1.2"));
  }

  @Test
  void restoresUncachedMappingsUnlessPortmapDeletedThem() throws IOException {
    var before = rules();
    var restorer = restorer("{}");
    var events = new AtomicInteger();
    try (var socket = node.inside(HostPortRestorerNetnsIT::subscribe)) {
      node.exec("nft flush ruleset");
      deliverDeletedRules(socket, restorer, events);
      assertThat(restore(restorer)).isNull();
      assertThat(rules()).isEqualTo(before);

      portmap("DEL");
      deliverDeletedRules(socket, restorer, events);
      assertThat(restore(restorer)).isNull();
      assertThat(rules()).noneMatch(rule -> rule.contains("10.244.1.2"));
    }
  }

  @Test
  void restoresWithIptablesLegacyAndUsesGivenLockFile() throws IOException {
    node.exec("nft flush ruleset");
    node.exec("iptables-legacy -t nat -N CNI-HOSTPORT-DNAT");
    assertThat(restore(restorer(MAPPINGS))).isNull();
    assertThat(node.exec("iptables-legacy -t nat -S")).contains("10.244.1.2:80");
    assertThat(directory.resolve("run/xtables.lock")).exists();
  }

  @Test
  void reportsPodsIfRulesWereNeverSeen() throws IOException {
    node.exec("nft flush ruleset");
    assertThat(restore(restorer(MAPPINGS)))
        .contains("shop/web (hostPort 5300/udp, 8088/tcp)", "delete these pods");
    assertThat(node.exec("nft list ruleset")).isEmpty();
  }

  /** The installed portmap may be too old for that backend, so a script takes its place. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoresWithNftablesBackendIfItWasSeenOrHostLacksIptables(boolean seen) throws IOException {
    var script =
        """
        #!/bin/sh
        grep -q '"backend":"nftables"' &&
          nft 'table ip cni_hostport { chain hostports { counter comment "abc"; }; }'
        """;
    assertThat(Files.writeString(directory.resolve("portmap"), script).toFile().setExecutable(true))
        .isTrue();
    var restorer = restorer(MAPPINGS);
    node.exec("nft flush ruleset");
    if (seen) {
      node.exec(directory + "/portmap", "\"backend\":\"nftables\"");
      assertThat(restore(restorer)).isNull();
      node.exec("nft flush ruleset");
    } else {
      Files.delete(directory.resolve("sbin/iptables"));
    }
    assertThat(restore(restorer)).isNull();
    assertThat(node.exec("nft list tables")).contains("cni_hostport");
  }

  @Test
  void warnsIfHostHasNeitherIptablesNorNft() throws IOException {
    var restorer = restorer(MAPPINGS);
    assertThat(restorer.missingPrograms()).isNull();
    Files.delete(directory.resolve("sbin/iptables"));
    assertThat(restorer.missingPrograms()).asString().contains("install the package nftables");
    Files.createSymbolicLink(directory.resolve("sbin/nft"), Path.of("/only/on/the/host"));
    assertThat(restorer.missingPrograms()).isNull();
  }

  private static Netlink subscribe() {
    try {
      return new Netlink(Netlink.NFTABLES_GROUP);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Delivers the notifications up to the creation of a marker table. */
  private void deliverDeletedRules(
      Netlink socket, HostPortRestorer restorer, AtomicInteger markers) {
    var marker = "marker" + markers.incrementAndGet();
    node.exec("nft add table ip " + marker);
    for (boolean done = false; !done; ) {
      for (var message : NetlinkMessage.all(Objects.requireNonNull(socket.next()))) {
        done |= message.get(1).text().equals(marker);
        if ((message.type() & 0xff) == 8) { // NFT_MSG_DELRULE
          restorer.onRuleDeleted(message);
        }
      }
    }
  }

  private HostPortRestorer restorer(String capabilityArgs) throws IOException {
    Files.writeString(
        directory.resolve("selvedge-abc-eth0"),
        """
        {"containerId": "abc", "cniArgs": [["K8S_POD_NAMESPACE", "shop"], ["K8S_POD_NAME", "web"]],
         "capabilityArgs": %s, "result": %s}
        """
            .formatted(capabilityArgs, RESULT));
    return new HostPortRestorer(
        node.commands(),
        directory,
        List.of(directory, PLUGINS),
        directory.resolve("links"),
        directory);
  }

  private @Nullable String restore(HostPortRestorer restorer) {
    return node.inside(
            () -> {
              try {
                return Optional.ofNullable(restorer.restore()).map(Problem::toString);
              } catch (IOException failed) {
                throw new UncheckedIOException(failed);
              }
            })
        .orElse(null);
  }

  private List<String> rules() {
    return node.exec("iptables -t nat -S").lines().sorted().toList();
  }

  private void portmap(String verb) throws IOException {
    var environment =
        Map.of(
            "CNI_COMMAND", verb,
            "CNI_CONTAINERID", "abc",
            "CNI_NETNS", "/pod",
            "CNI_IFNAME", "eth0",
            "CNI_PATH", PLUGINS.toString());
    var config =
        """
        {"cniVersion": "0.4.0", "name": "selvedge", "type": "portmap", "prevResult": %s, "runtimeConfig": %s}
        """
            .formatted(RESULT, MAPPINGS);
    var output = node.commands().attempt(environment, config, List.of(PLUGINS + "/portmap"));
    assertThat(output.exit()).as("%s", output).isZero();
  }
}
