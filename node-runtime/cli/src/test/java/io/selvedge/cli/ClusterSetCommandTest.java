// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.authority.clusterset.ClusterSetMembershipVersion;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.JoinedHostCluster;
import io.selvedge.authority.clusterset.JoinedMemberCluster;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.authority.files.ClusterSetStore;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.DirectoryLock;
import io.selvedge.model.Cidr;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.replication.record.RecordVerifier;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the output and the exit codes of {@code selvedge cluster} with a directory of manifests.
 */
class ClusterSetCommandTest {
  @TempDir private Path temp;

  @Test
  void invitesListsAndRemovesWithClearErrors() throws IOException {
    var host = createCluster("beijing");
    var member = createCluster("shanghai");
    String token;
    try (var _ =
        DirectoryLock.tryAcquire(
            Files.createDirectories(temp.resolve("beijing/authority/invitations")))) {
      var json = run(ExitCode.DONE, "cluster invite shanghai --address 127.0.0.1:1 -o json" + host);
      assertThat(JsonSchemas.violations("cluster-token.schema.json", json)).isEmpty();
      token = json.replaceFirst("(?s).*(selvedge-cluster-[-\\w]+).*", "$1");
      assertThat(run(ExitCode.DONE, "cluster invite shanghai --address 127.0.0.1:1" + host))
          .contains("selvedge cluster join " + token);
    }
    assertThat(temp.resolve("beijing/intent/cluster-shanghai.yaml"))
        .content()
        .contains("kind: Cluster");
    assertThat(run(ExitCode.DONE, "cluster list" + host))
        .containsPattern("shanghai .*invited")
        .contains("the token is valid until");
    assertThat(
            JsonSchemas.violations(
                "clusters.schema.json", run(ExitCode.DONE, "cluster list -o json" + host)))
        .isEmpty();

    assertThat(run(ExitCode.USAGE, "cluster invite beijing" + host))
        .contains("the name of this cluster");
    assertThat(run(ExitCode.USAGE, "cluster invite ../Suzhou" + host))
        .contains("invalid cluster name");
    assertThat(run(ExitCode.USAGE, "cluster invite suzhou --valid 31d" + host))
        .contains("at most 30 days");
    assertThat(temp.resolve("beijing/intent/cluster-suzhou.yaml")).doesNotExist();
    assertThat(run(ExitCode.USAGE, "cluster join nonsense" + member))
        .contains("incomplete or invalid")
        .hasLineCount(1);
    assertThat(run(ExitCode.REFUSED, "cluster join " + token + host))
        .contains("use the token on the invited cluster");
    assertThat(run(ExitCode.UNREACHABLE, "cluster join " + token + member))
        .contains("cannot reach host cluster beijing")
        .hasLineCount(1);
    assertThat(run(ExitCode.NOT_FOUND, "cluster leave" + member)).contains("is not a member");
    assertThat(run(ExitCode.NOT_FOUND, "cluster release" + member)).contains("retains no CIDRs");
    assertThat(run(ExitCode.NOT_FOUND, "cluster release shanghai" + host))
        .contains("has never joined");
    assertThat(run(ExitCode.DONE, "cluster list" + member))
        .containsPattern("shanghai .*standalone");

    assertThat(
            JsonSchemas.violations(
                "cluster-membership.schema.json",
                run(ExitCode.DONE, "cluster remove shanghai -o json" + host)))
        .isEmpty();
    assertThat(run(ExitCode.NOT_FOUND, "cluster remove shanghai" + host))
        .contains("neither a member nor invited");
  }

  @Test
  void inviteSetsTranslationOnlyInItsOwnManifestAndKeepsTheToken() throws IOException {
    var invite = "cluster invite shanghai --address 127.0.0.1:1" + createCluster("beijing");
    var manifest = temp.resolve("beijing/intent/cluster-shanghai.yaml");
    try (var _ =
        DirectoryLock.tryAcquire(
            Files.createDirectories(temp.resolve("beijing/authority/invitations")))) {
      var first = run(ExitCode.DONE, invite);
      var generated = Files.readString(manifest);
      Files.writeString(manifest, generated + "spec: { exportNamespaces: [shop] }\n");
      assertThat(run(ExitCode.REFUSED, invite + " --translate-cidrs"))
          .contains("declared without spec.translateCIDRs");

      Files.writeString(manifest, generated);
      assertThat(run(ExitCode.DONE, invite + " --translate-cidrs")).isEqualTo(first);
    }
    assertThat(manifest).content().contains("translateCIDRs: true");
  }

  @Test
  void doesNotReuseTheTokenOfADeletedCluster() throws IOException {
    var invite = "cluster invite shanghai --address 127.0.0.1:1" + createCluster("beijing");
    try (var _ =
        DirectoryLock.tryAcquire(
            Files.createDirectories(temp.resolve("beijing/authority/invitations")))) {
      var first = run(ExitCode.DONE, invite);
      Files.delete(temp.resolve("beijing/intent/cluster-shanghai.yaml"));

      assertThat(run(ExitCode.DONE, invite)).isNotEqualTo(first);
    }
  }

  @Test
  void releasesOnlyTheCidrsOfMembershipsThatHaveEnded() throws IOException {
    var config = createCluster("beijing");
    var store = ClusterSetStore.in(temp.resolve("beijing/authority"));
    var key = RecordPublicKey.ofHex("11".repeat(32));
    var pods = new TreeSet<>(List.of(Cidr.parse("10.101.0.0/16")));
    var member =
        new JoinedMemberCluster(
            new MemberClusterRanges("shanghai", pods, new TreeSet<>()),
            key,
            1,
            new TreeSet<>(),
            null,
            false,
            false,
            new TreeSet<>(),
            false,
            new ClusterSetMembershipVersion(1, false));
    store.update(_ ->
        new ClusterSetState(
                new TreeMap<>(),
                new JoinedHostCluster("wuhan", key, List.of(), true),
                pods,
                false,
                new TreeSet<>())
            .with(member));

    assertThat(run(ExitCode.REFUSED, "cluster release shanghai" + config))
        .contains("is still a member");
    run(ExitCode.DONE, "cluster remove shanghai" + config);
    run(ExitCode.DONE, "cluster release shanghai" + config);
    assertThat(store.read().state().members().values())
        .singleElement()
        .matches(each -> each.ranges().podCidrs().isEmpty());
    assertThat(store.read().state().retainedCidrs()).isEqualTo(pods);

    assertThat(
            JsonSchemas.violations(
                "cluster-membership.schema.json",
                run(ExitCode.DONE, "cluster release -o json" + config)))
        .isEmpty();
    assertThat(store.read().state().retainedCidrs()).isEmpty();
  }

  @Test
  void releasesTheCidrsThatAMemberOrTheHostHasGivenUp() throws IOException {
    var config = createCluster("beijing");
    var store = ClusterSetStore.in(temp.resolve("beijing/authority"));
    var pods = new TreeSet<>(List.of(Cidr.parse("10.101.0.0/16")));
    var earlier = Cidr.parse("10.102.0.0/16");
    var member =
        new JoinedMemberCluster(
            new MemberClusterRanges("shanghai", pods, new TreeSet<>()),
            RecordPublicKey.ofHex("11".repeat(32)),
            1,
            new TreeSet<>(),
            null,
            false,
            false,
            new TreeSet<>(List.of(earlier)),
            false,
            new ClusterSetMembershipVersion(1, false));
    store.update(state -> state.with(member).withHostedCidrs(member.retainedCidrs()));

    run(ExitCode.DONE, "cluster release shanghai" + config);
    assertThat(store.read().state().activeMembers())
        .singleElement()
        .matches(each -> each.retainedCidrs().isEmpty())
        .matches(each -> each.ranges().podCidrs().equals(pods));

    run(ExitCode.DONE, "cluster release beijing" + config);
    assertThat(store.read().state().hostedCidrs()).isNotEmpty().doesNotContain(earlier);
    assertThat(run(ExitCode.NOT_FOUND, "cluster release beijing" + config))
        .contains("has given up no pod CIDRs");
  }

  /** Enrolls a cloud node, and returns the option that selects it. */
  private String createCluster(String name) throws IOException {
    var directory = temp.resolve(name);
    var manifests = Files.createDirectories(directory.resolve("intent"));
    for (var file : List.of("fabric.yaml", "nodes.yaml")) {
      Files.writeString(
          manifests.resolve(file),
          Files.readString(Path.of("../../examples/demo", file)).replace("beijing", name));
    }
    run(ExitCode.DONE, "enroll root --to %s/root".formatted(directory));
    run(
        ExitCode.DONE,
        "enroll authority --fabric %2$s --root %1$s/root --to %1$s/authority"
            .formatted(directory, name));
    run(
        ExitCode.DONE,
        "enroll node cloud1 --authority %1$s/authority --manifests %1$s/intent --to %1$s"
            .formatted(directory));
    try (var store =
        FileRecordStore.open(
            directory.resolve("data/records"), new SecureRandom(), new RecordVerifier())) {
      store.append(NodeIdentity.load(directory.resolve("cloud1")).records());
    }
    Files.writeString(
        directory.resolve("node.conf"),
        """
        selvedge.node {
          name = cloud1, data-dir = "%1$s/data", enrollment = "%1$s/cloud1"
          intent { folder = "%1$s/intent", state = "%1$s/authority", registrations = "%1$s/authority/registrations" }
          authority.journal = h2
        }
        """
            .formatted(directory));
    return " --config " + directory.resolve("node.conf");
  }

  private static String run(ExitCode expected, String line) {
    var output = new StringWriter();
    var out = new PrintWriter(output);
    var arguments = line.split(" ", -1);
    assertThat(Selvedge.commandLine(arguments).setOut(out).setErr(out).execute(arguments))
        .as("%s: %s", line, output)
        .isEqualTo(expected.code());
    return output.toString();
  }
}
