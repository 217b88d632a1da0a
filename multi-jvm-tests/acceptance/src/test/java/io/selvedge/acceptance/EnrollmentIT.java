// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.join.NodeInvitation;
import io.selvedge.lab.Netns;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.replication.record.Sha256;
import io.selvedge.socket.LineProtocolClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests enrollment on three hosts using only {@code selvedge enroll} and {@code selvedge node},
 * without the lab. Requires root.
 */
@Tag("lab")
class EnrollmentIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(150);
  private static final int HOSTS = 3;

  /** The number of the namespace whose bridge connects the hosts. */
  private static final int SWITCH = 0;

  private static final String PREFIX = "selvenrol" + ProcessHandle.current().pid();
  private static final String FABRIC =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata: { name: harbour }
      spec:
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        connectors: [{ node: cloud1, publicAddresses: [10.88.0.1] }]
      """;
  private static final String PROXY = "http://10.88.0.3:3128";
  private static final Pattern TOKEN = Pattern.compile("selvedge join (\\S+)\\s");

  @TempDir private Path directory;

  @BeforeEach
  void createHosts() throws IOException, InterruptedException {
    run("ip netns add " + netns(SWITCH));
    run("ip -n %s link add lan up type bridge mcast_snooping 0".formatted(netns(SWITCH)));
    for (int i = 1; i <= HOSTS; i++) {
      run("ip netns add " + netns(i));
      run(
          "ip link add eth0 netns %s type veth peer port%d netns %s"
              .formatted(netns(i), i, netns(SWITCH)));
      run("ip -n %s link set port%d master lan up".formatted(netns(SWITCH), i));
      run("ip -n %s link set lo up".formatted(netns(i)));
      run("ip -n %s address add 10.88.0.%d/24 dev eth0".formatted(netns(i), i));
      run("ip -n %s link set eth0 up".formatted(netns(i)));
    }
    var intent = Files.createDirectory(directory.resolve("intent"));
    Files.writeString(intent.resolve("fabric.yaml"), FABRIC);
    declare("cloud1", "node-role.kubernetes.io/connector", 0);
    declare("edge1", "node-role.kubernetes.io/edge", 1);
  }

  /**
   * Kills all processes in the namespaces, including the IKE daemons that outlive their nodes, and
   * deletes the namespaces.
   */
  @AfterEach
  void deleteHosts() throws IOException, InterruptedException {
    for (int i = 1; i <= HOSTS; i++) {
      var host = new Netns(netns(i));
      // A node may restart its daemon before it is killed itself.
      for (var pids = host.pids(); !pids.isEmpty(); pids = host.pids()) {
        pids.forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
      }
      run("ip netns del " + netns(i));
    }
    for (var namespace : run("ip netns list").lines().toList()) {
      if (namespace.startsWith(PREFIX)) {
        run("ip netns del " + namespace.split(" ", -1)[0]);
      }
    }
  }

  @Test
  void startsNodesFromEnrollCommandOutputAlone() throws IOException, InterruptedException {
    selvedge("enroll root --to root");
    selvedge("enroll authority --fabric harbour --root root --to authority");
    assertThat(selvedge("enroll node --authority authority --manifests intent --to enrolled"))
        .contains("cloud1: ", "edge1: ");
    Files.move(directory.resolve("root"), directory.resolve("put-away"));

    start(1, "cloud1", authoritySettings());
    start(2, "edge1", "");

    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() ->
            assertThat(status("edge1"))
                .contains("\"peer\":\"cloud1\",\"state\":\"up\"", "\"health\":\"healthy\""));

    checkHostsJoinByInvitation();

    declare("edge2", "node-role.kubernetes.io/edge", 2);
    assertThat(
            selvedge(
                "enroll node edge2 --authority authority --manifests intent"
                    + " --from cloud1 --to enrolled"))
        .contains("edge2: ");
    assertThat(directory.resolve("enrolled/edge2/records")).isRegularFile();
  }

  @Test
  void replacesNodeWithSpareWhileTheCloudIsCut() throws IOException, InterruptedException {
    var edge = "selvedge.io/site: quay, node-role.kubernetes.io/edge";
    declare("edge1", edge, 1);
    declare("spare", "selvedge.io/spare: 'true', " + edge, 2);
    Files.writeString(
        directory.resolve("intent/community.yaml"),
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: quay }
        spec: { members: [harbour.edge1, harbour.spare] }
        """);
    selvedge("enroll root --to root");
    selvedge("enroll authority --fabric harbour --root root --to authority");
    selvedge("enroll node --authority authority --manifests intent --to enrolled");
    start(1, "cloud1", authoritySettings());
    start(2, "edge1", "");
    awaitStatus("edge1", "the peer is a spare");
    for (var node : List.of("edge1", "cloud1")) {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(selvedge("doctor --config %s.conf".formatted(node)))
                  .doesNotContain(" ! ", "tunnel to spare"));
    }
    assertThat(cloud("revoke", "edge1", "--prepare", "edge1.revocation"))
        .contains("is not revoked yet");

    run("ip -n %s link set port1 nomaster".formatted(netns(SWITCH)));
    start(3, "spare", "");
    awaitStatus("spare", "\"peer\":\"edge1\",\"state\":\"up\",\"path\":\"lan\"");
    assertThat(selvedge("revoke --yes --from edge1.revocation --config spare.conf"))
        .contains("of edge1");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(status("spare")).doesNotContain("\"peer\":\"edge1\""));
    assertThat(cloud("get", "enrollments")).doesNotContainPattern("edge1 +revoked");

    run("ip -n %s link set port1 master lan".formatted(netns(SWITCH)));
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          assertThat(new AuthorityDirectory(directory.resolve("authority")).deniedNodes())
              .as("the nodes whose tokens are rejected")
              .containsExactly("edge1");
          assertThat(cloud("get", "enrollments")).containsPattern("edge1 +revoked");
          assertThat(cloud("history", "edge1")).containsPattern("revo[kc]");
        });
  }

  @Test
  void joinsAndConnectsThroughOnlyAnHttpProxy() throws IOException, InterruptedException {
    var fabric = directory.resolve("intent/fabric.yaml");
    Files.writeString(fabric, FABRIC + "  connectorTCPPort: 443\n  joinOnTCPPort: true\n");
    selvedge("enroll root --to root");
    selvedge("enroll authority --fabric harbour --root root --to authority");
    selvedge("enroll node cloud1 --authority authority --manifests intent --to enrolled");
    start(1, "cloud1", authoritySettings());
    new Netns(netns(SWITCH))
        .nft(
            "table bridge site { chain forward { type filter hook forward priority 0;"
                + " iifname port2 oifname port1 drop; iifname port1 oifname port2 drop; }; }");
    startSquid(3, "shop", "correct-horse");
    awaitStatus("cloud1", "\"health\":\"healthy\"");

    var credentials = directory.resolve("credentials");
    var invitation = invitations(invite("edge1"), 1).getFirst();
    var environment =
        "JAVA_TOOL_OPTIONS=-Dselvedge.node.connector.proxy-credentials=" + credentials;
    var host = ImmutableCopies.concat(enterHost(2), List.of("env", environment));
    var folder = directory.resolve("enrolled/edge1").toString();
    for (var password : List.of("mistyped", "correct-horse")) {
      AtomicFile.writeSecret(credentials, "shop:" + password + "\n");
      var join =
          ForkedSelvedge.start(
              host,
              directory.resolve("joined.out"),
              "join",
              invitation,
              "--folder",
              folder,
              "--proxy",
              PROXY);
      boolean isWrong = password.equals("mistyped");
      assertThat(join.process().waitFor() != 0).as(join.readOutput()).isEqualTo(isWrong);
      assertThat(join.readOutput())
          .contains(isWrong ? "the proxy rejects the credentials" : "joined as node edge1")
          .doesNotContain(password);
    }
    assertThat(directory.resolve("enrolled/node.conf")).content().contains(PROXY);

    start(
        2,
        "edge1",
        "connector { proxy = \"%s\", proxy-credentials = \"%s\" }".formatted(PROXY, credentials));
    awaitStatus("edge1", "\"transport\":\"proxy\"");
    awaitStatus("edge1", "\"health\":\"healthy\"");

    selvedge("support-bundle --config edge1.conf --to bundle.zip");
    var written = new StringBuilder(Files.readString(directory.resolve("edge1.log")));
    try (var bundle = new ZipInputStream(Files.newInputStream(directory.resolve("bundle.zip")))) {
      while (bundle.getNextEntry() != null) {
        written.append(new String(bundle.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    assertThat(written.toString())
        .contains(PROXY)
        .doesNotContain("correct-horse", "c2hvcDpjb3JyZWN0LWhvcnNl");
  }

  /** Starts a proxy that allows one user to connect to port 443. */
  private void startSquid(int host, String user, String password) throws IOException {
    var config =
        """
        http_port 3128
        pid_filename none
        access_log none
        cache_log /dev/null
        pinger_enable off
        dns_nameservers 127.0.0.1
        auth_param basic program /usr/bin/sed -u -e s/^%s.%s$/OK/;t -e s/.*/ERR/
        acl user proxy_auth REQUIRED
        acl https port 443
        http_access allow CONNECT https user
        http_access deny !user
        http_access deny all
        """
            .formatted(user, password);
    var file = Files.writeString(directory.resolve("squid.conf"), config);
    new Netns(netns(host))
        .start(
            directory.resolve("squid.log"),
            "squid",
            "-N",
            "-d1",
            "-n",
            PREFIX,
            "-f",
            file.toString());
  }

  private void awaitStatus(String node, String text) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> assertThat(status(node)).contains(text));
  }

  /** Checks that the second host can join with invitations that the running cloud node issues. */
  private void checkHostsJoinByInvitation() throws IOException, InterruptedException {
    for (int i = 3; i <= 5; i++) {
      declare("edge" + i, "node-role.kubernetes.io/edge", i);
    }
    var shortLived = invite("edge5", "--valid", "1s");
    var expired = invitations(shortLived, 1).getFirst();
    assertThat(shortLived.process().waitFor())
        .as(shortLived.readOutput())
        .isEqualTo(ExitCode.FAILED.code());
    assertThat(shortLived.readOutput())
        .contains("edge5 did not join: its invitation expired or was revoked");

    var inviteCommand = invite("edge3", "edge4");
    var invitations = invitations(inviteCommand, 2);
    assertThat(join(expired, ExitCode.REFUSED)).contains("this invitation expired at");
    assertThat(join(withNodeName(invitations.getFirst(), "edge4"), ExitCode.REFUSED))
        .contains("no invitation for edge4 matches this secret");
    assertThat(join(invitations.getFirst(), ExitCode.DONE))
        .contains("this host joined as node edge3 of fabric harbour (roles: edge,");
    assertThat(join(invitations.getFirst(), ExitCode.REFUSED)).contains("was already used");

    assertThat(cloud("revoke", "--yes", "edge4")).contains("any pending invitation was canceled");
    assertThat(inviteCommand.process().waitFor())
        .as(inviteCommand.readOutput())
        .isEqualTo(ExitCode.FAILED.code());
    assertThat(inviteCommand.readOutput()).contains("edge3 joined with key", "edge4 did not join");
    var key = inviteCommand.readOutput().replaceAll("(?s).*joined with key (\\w+).*", "$1");
    assertThat(cloud("revoke", "--yes", key)).contains("revoked key %s of edge3".formatted(key));
    assertThat(cloud("get", "enrollments"))
        .containsPattern("edge3 +revoked")
        .containsPattern("edge4 +declared");
    assertThat(cloud("describe", "node", "edge3")).contains("the keys of edge3 were revoked");
  }

  private ForkedSelvedge invite(String... arguments) throws IOException {
    var command = new ArrayList<>(List.of("invite"));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--config", directory.resolve("cloud1.conf").toString()));
    return ForkedSelvedge.start(
        enterHost(1), directory.resolve("invited-" + arguments[0]), command.toArray(String[]::new));
  }

  /**
   * Waits until the {@code invite} command has printed the expected number of join tokens, and
   * returns them.
   */
  private static List<String> invitations(ForkedSelvedge invite, int count) {
    var found = new ArrayList<String>();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          found.clear();
          TOKEN.matcher(invite.readOutput()).results().forEach(match -> found.add(match.group(1)));
          assertThat(found).as(invite.readOutput()).hasSize(count);
        });
    return found;
  }

  /** Returns a copy of the invitation token with a different node name. */
  private static String withNodeName(String token, String node) {
    var real = NodeInvitation.parse(token);
    return new NodeInvitation(
            node,
            real.fabric(),
            real.addresses(),
            real.serverFingerprint(),
            real.expiresAt(),
            real.root(),
            real.authority(),
            real.ca(),
            real.secret())
        .token();
  }

  /** Runs {@code selvedge join} on the second host, with a new directory for each call. */
  private String join(String token, ExitCode expected) throws IOException, InterruptedException {
    var at = Files.createTempDirectory(directory, "joined").resolve("enrollment");
    var output = join(token, expected, at);
    if (expected == ExitCode.DONE) {
      assertThat(join(token, ExitCode.FAILED, at)).contains("is already enrolled");
      Files.delete(at.resolveSibling("node.conf"));
      var secretHash = Sha256.of(NodeInvitation.parse(token).secret()).hex();
      Files.writeString(at.resolve("invitation"), secretHash);
      assertThat(join(token, expected, at))
          .as("a join that was interrupted before writing node.conf is resumed")
          .isEqualTo(output);
      assertThat(join(token, ExitCode.FAILED, at)).contains("is already enrolled");
    }
    return output;
  }

  private String join(String token, ExitCode expected, Path at)
      throws IOException, InterruptedException {
    var joined =
        ForkedSelvedge.start(
            enterHost(2),
            directory.resolve("joined.out"),
            "join",
            token,
            "--folder",
            at.toString());
    assertThat(joined.process().waitFor()).as(joined.readOutput()).isEqualTo(expected.code());
    return joined.readOutput();
  }

  private String cloud(String... arguments) throws IOException, InterruptedException {
    return selvedge(String.join(" ", arguments) + " --config cloud1.conf");
  }

  private static List<String> enterHost(int host) {
    return List.of("nsenter", "--net=/run/netns/" + netns(host));
  }

  private void declare(String node, String label, int number) throws IOException {
    var file = directory.resolve("intent").resolve(node + ".yaml");
    Files.writeString(
        file,
        """
        apiVersion: v1
        kind: Node
        metadata: { name: %s, labels: { %s: "" } }
        spec: { podCIDRs: [10.244.%d.0/24] }
        """
            .formatted(node, label, number));
  }

  /**
   * Returns the settings that {@code enroll node} prescribes for the cloud node that runs the
   * authority.
   */
  private String authoritySettings() {
    return """
    intent { folder = "%1$s/intent", registrations = "%1$s/authority/registrations", state = "%1$s/authority" }
    authority.journal = "h2:%1$s/authority/journal"
    """
        .formatted(directory);
  }

  private void start(int number, String node, String extraSettings) throws IOException {
    var config = directory.resolve(node + ".conf");
    Files.writeString(
        config,
        """
        selvedge.node {
          name = %2$s, data-dir = "%1$s/%2$s", enrollment = "%1$s/enrolled/%2$s"
          cni { conf-dir = "%1$s/%2$s-cni", ipam-dir = "%1$s/%2$s-ipam" }
          cni.probe-namespace = %4$s-probe
          %3$s
        }
        """
            .formatted(directory, node, extraSettings, netns(number)));
    ForkedSelvedge.start(
        enterHost(number), directory.resolve(node + ".log"), "node", "--config", config.toString());
  }

  private String status(String node) throws IOException {
    var socket = directory.resolve(node).resolve("node.sock");
    var answer = new LineProtocolClient(socket, Duration.ofSeconds(3)).request("status");
    return new String(answer, StandardCharsets.UTF_8);
  }

  /**
   * Runs a {@code selvedge} command to completion and returns its output. Option values are
   * resolved against the test directory.
   */
  private String selvedge(String command) throws IOException, InterruptedException {
    var arguments = command.split(" ");
    for (int i = 1; i < arguments.length; i++) {
      if (arguments[i - 1].matches("--(?!fabric$|yes$).*")) {
        arguments[i] = directory.resolve(arguments[i]).toString();
      }
    }
    var forked = ForkedSelvedge.start(directory.resolve("selvedge.out"), arguments);
    assertThat(forked.process().waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(forked.process().exitValue()).as(forked.readOutput()).isZero();
    return forked.readOutput();
  }

  private static String netns(int number) {
    return PREFIX + "-" + number;
  }

  private static String run(String command) throws IOException, InterruptedException {
    var process = new ProcessBuilder(command.split(" ")).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s: %s", command, output).isZero();
    return output;
  }
}
