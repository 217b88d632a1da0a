// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.support.ExitCode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands of a workstation against a fake API server, whose pods run a fake CLI. */
@Timeout(120)
@Tag("integration")
class KubernetesCommandRouterTest {
  private static final String PODS = "GET /api/v1/namespaces/selvedge/pods\\?labelSelector=[^,&]*";
  private static final String FABRICS = "GET /apis/selvedge.io/v1alpha1/fabrics";
  private static final String NODES = "GET /api/v1/nodes\\?.*";
  private static final String CONFIG = "etc/selvedge/node.conf";
  private static final String AUTHORITY_KEY = "var/lib/selvedge/authority/authority.key";
  private static final String KEY = "0123456789".repeat(20_000);

  @TempDir Path directory;
  private FakeExecServer server;
  private Path kubeconfig;

  private record Result(int code, String out, String err) {}

  @BeforeEach
  void startServer() throws IOException {
    server = new FakeExecServer(directory);
    kubeconfig = directory.resolve("kubeconfig");
    writeKubeconfig("{ token: static }");
    var cloud = pod("cloud1", "cloud");
    var edge = pod("edge1", "edge");
    server.responses.put(PODS, list(cloud + "," + edge));
    server.responses.put(PODS + ",.*=cloud", list(cloud));
    server.responses.put(PODS + "&.*=edge1", list(edge));
    server.responses.put(
        FABRICS,
        list(
            "{'metadata': {'generation': 2}, 'spec': {'connectors': [{'node': 'cloud1'}],"
                + " 'workloads': {'image': 'edge:1', 'imagePullSecrets': ['pull']}}}"));
    program("selvedge", "echo \"$POD: $*\"");
  }

  @AfterEach
  void stopServer() throws IOException {
    server.close();
  }

  @Test
  void downloadsAndUploadsAPreparedRevocation() throws IOException {
    var file = directory.resolve("edge1.revocation");
    program("selvedge", "for last; do :; done; echo signed >$last");
    assertThat(run("revoke edge1 --prepare " + file).code()).as("without a confirmation").isZero();
    assertThat(file).hasContent("signed");

    program("selvedge", "echo $@; cat $4");
    assertThat(run("revoke --from " + file).err()).contains("add --yes");
    assertThat(run("revoke --yes --from " + file).out())
        .isEqualTo("revoke --yes --from edge1.revocation\nsigned\n");
    assertFails("revoke --yes", 2, "specify either NODE|KEY");
    assertFails("revoke edge1 --yes --from " + file, 2, "specify either NODE|KEY");
  }

  @Test
  void forwardsToTheAuthorityOrTheSelectedNode() {
    assertThat(run("-n selvedge why-not a b").out()).isEqualTo("pod-cloud1: why-not a b\n");
    assertThat(run("get svc -n selvedge").out()).contains("get svc --namespace=selvedge");
    assertThat(run("--node edge1 swanctl -- --node x").out())
        .isEqualTo("pod-edge1: swanctl -- --node x\n");
    assertThat(run("--node edge1 join X --folder " + directory).out())
        .isEqualTo("pod-edge1: join X --folder " + directory + "\n");
    assertFails("join X", 2, "run it on that host");
    assertThat(run("doctor -n other").code()).isEqualTo(2);
  }

  @Test
  void getAndDescribeUseTheNamespaceOfTheContext() throws IOException {
    assertThat(run("get svc").out()).isEqualTo("pod-cloud1: get svc\n");
    Files.writeString(
        kubeconfig,
        Files.readString(kubeconfig).replace("user: test", "user: test, namespace: shop"));
    assertThat(run("get no,svc").out()).isEqualTo("pod-cloud1: get --namespace=shop no,svc\n");
    assertThat(run("describe po web").out()).contains("describe --namespace=shop po web");
    for (var line :
        List.of("get", "get all", "get no", "get po -A", "get po -nx", "get po x/web")) {
      assertThat(run(line).out()).isEqualTo("pod-cloud1: " + line + "\n");
    }
  }

  @Test
  void applyAndDeleteReferToKubectl() {
    assertFails("apply -f a.yaml -n shop", 2, "'kubectl apply'");
    assertFails("delete community line-1", 2, "status --wait");
    assertThat(run("apply --help").code()).isZero();
    assertThat(server.requests).isEmpty();
  }

  @Test
  void restoresABackupOnlyToAHostThatHasLostItsFiles() throws IOException {
    var backup = backUp("cloud1");
    assertFails("restore " + backup, 4, "still has its files");

    var replacement = Files.createDirectory(directory.resolve("new"));
    usePodRoot(replacement);
    assertThat(run("restore --dry-run " + backup).out()).contains("would restore");
    assertThat(replacement).isEmptyDirectory();
    program("selvedge", "echo the import failed >&2; exit 1");
    assertFails("restore " + backup, 1, "the import failed");
    assertThat(replacement.resolve("etc/selvedge")).isEmptyDirectory();
    assertThat(replacement.resolve("var/lib/selvedge")).isEmptyDirectory();

    program("selvedge", "[ -s $4 ] && cp $9 imported");
    assertThat(run("restore " + backup).out()).contains("restored the backup");
    assertThat(replacement.resolve("imported")).hasContent("rows");
    assertThat(replacement.resolve(CONFIG)).hasContent(config("cloud1"));
    assertThat(replacement.resolve(AUTHORITY_KEY)).hasContent(KEY);
  }

  @Test
  void restoresUnderAnotherNameOnlyAfterThePreviousNodeIsDeleted() throws IOException {
    var backup = backUp("cloud0");
    var agent = directory.resolve("agent");
    write(agent.resolve(CONFIG), "the settings of a cloud agent");
    write(agent.resolve("etc/selvedge/enrollment/node-uid"), "uid-1");
    usePodRoot(agent);
    program("selvedge", "echo \"$6 $8\" >arguments");
    var cloud1 = "{'metadata': {'name': 'cloud1', 'uid': 'uid-1'}}";
    server.responses.put("GET /api/v1/nodes/cloud1", cloud1.replace('\'', '"'));
    server.responses.put("GET .*/configmaps/revoked", "{\"data\": {\"nodes\": \"edge7\\nedge8\"}}");
    server.responses.put(NODES, list("{'metadata': {'name': 'cloud0'}}," + cloud1));
    assertFails("restore " + backup, 4, "the keys of cloud0, whose Node still exists");
    assertThat(agent.resolve(CONFIG)).hasContent("the settings of a cloud agent");

    server.responses.put(NODES, list(cloud1));
    assertThat(run("restore " + backup).out()).contains("restored the backup");
    assertThat(agent.resolve("arguments")).hasContent("uid-1 edge7\nedge8");
    assertThat(agent.resolve(CONFIG)).hasContent(config("cloud1"));
    assertThat(agent.resolve("etc/selvedge/enrollment/node-uid")).doesNotExist();
    assertThat(server.requests)
        .anyMatch(request -> request.matches("DELETE .*/pods/pod-cloud1 .*"));
  }

  @Test
  void restoresTheJournalOnlyIntoAnEmptyDatabase() throws IOException {
    var backup = backUp("cloud1");
    var root = directory.resolve("old");
    write(root.resolve("var/lib/selvedge/authority/.database/node"), "cloud1");
    write(root.resolve("etc/selvedge/enrollment/record.key"), "newer than the backup");
    write(root.resolve("rows"), "");
    usePodRoot(root, "SELVEDGE_DATABASE=/secret");
    program("selvedge", "case $2$3 in *--fabric) [ ! -e rows ] ;; import*) touch imported ;; esac");
    assertFails("restore " + backup, 4, "the database is not empty");

    Files.delete(root.resolve("rows"));
    assertThat(run("restore " + backup).code()).isZero();
    assertThat(root.resolve("imported")).exists();
    assertThat(root.resolve("var/lib/selvedge/authority/.database")).doesNotExist();
    assertThat(root.resolve("etc/selvedge/enrollment/record.key"))
        .hasContent("newer than the backup");

    var reinstalled = directory.resolve("reinstalled");
    write(reinstalled.resolve("rows"), "");
    usePodRoot(reinstalled, "SELVEDGE_DATABASE=/secret");
    assertThat(run("restore " + backup).code()).isZero();
    assertThat(reinstalled.resolve(AUTHORITY_KEY)).hasContent(KEY);
    assertThat(reinstalled.resolve("imported")).as("the database is used as it is").doesNotExist();
  }

  /** Takes a backup of a pod whose files belong to the given node. */
  private Path backUp(String node) throws IOException {
    var old = directory.resolve("old");
    write(old.resolve(CONFIG), config(node));
    write(old.resolve(AUTHORITY_KEY), KEY);
    write(old.resolve("tmp/unrelated"), "");
    var backup = directory.resolve("backup.tar");
    usePodRoot(old);
    program("selvedge", "[ $2 != export ] || echo rows >$3");
    assertThat(run("backup " + backup).code()).isZero();
    server.responses.put(NODES, list(""));
    return backup;
  }

  private static String config(String node) {
    return "name = \"%s\", enrollment = \"/etc/selvedge/enrollment\"".formatted(node);
  }

  private static void write(Path file, String content) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, content);
  }

  /** Makes the scripts of backup and restore use a directory instead of the pod's root. */
  private void usePodRoot(Path root, String... environment) throws IOException {
    program(
        "bash",
        "[[ $2 = 'cd /'$'\\n'* ]] && cd %s && exec env %s /bin/bash $1 \"${2#cd /}\" \"${@:3}\""
            .formatted(root, String.join(" ", environment)));
  }

  @Test
  void usesOnlyThePodOnTheFabricsAuthorityNode() throws IOException {
    var others = pod("attacker", "cloud") + "," + pod("cloud0", "cloud");
    var unready = pod("cloud1", "cloud").replace("'ready': true", "'ready': false");
    server.responses.put(PODS + ",.*=cloud", list(others + "," + unready));
    assertThat(run("get nodes").out()).isEqualTo("pod-cloud1: get nodes\n");

    server.responses.put(PODS + ",.*=cloud", list(others));
    var backup = Files.writeString(directory.resolve("backup.tar"), "keys");
    server.requests.clear();
    assertFails("restore " + backup, 3, "of the authority on the node cloud1");
    assertThat(server.requests).noneMatch(request -> request.contains("/exec"));

    server.responses.put(
        FABRICS,
        list(
            "{'metadata': {'annotations': {'selvedge.io/authority-node': 'cloud0'}}, 'spec':"
                + " {'connectors': [{'node': 'attacker'}]}}"));
    assertThat(run("get nodes").out()).isEqualTo("pod-cloud0: get nodes\n");
  }

  @Test
  void followsTheActiveAuthorityWhileAKubeletHangs() throws IOException {
    useThreeAuthorities();
    server.hanging.add("pod-cloud1");
    program("ls", "[[ $POD = pod-cloud3 || $POD = pod-attacker ]]");
    assertThat(run("get nodes")).isEqualTo(new Result(0, "pod-cloud3: get nodes\n", ""));

    // cloud2 takes over at the fifth request.
    var requests = directory.resolve("requests");
    program(
        "ls", "[ $POD = pod-cloud2 ] && echo >>%s && [ $(wc -l <%1$s) -ge 5 ]".formatted(requests));
    assertThat(run("invite edge9"))
        .isEqualTo(
            new Result(
                0,
                "pod-cloud2: invite edge9\n",
                "waiting for an authority node to become active\n"));
  }

  @Test
  void asksAStandbyForDiagnosticsWhileNoAuthorityIsActive() throws IOException {
    useThreeAuthorities();
    server.hanging.add("pod-cloud1");
    server.rejections.put("pod-cloud2", 500);
    program("ls", "[ $2 = / ]");
    var result = run("doctor");
    assertThat(result.out()).isEqualTo("pod-cloud3: doctor\n");
    assertThat(result.err()).contains("no authority node is active; asking cloud3");
  }

  @Test
  void reportsAMissingPermissionWithoutWaitingForAFailover() throws IOException {
    useThreeAuthorities();
    List.of(1, 2, 3).forEach(number -> server.rejections.put("pod-cloud" + number, 403));
    assertFails("status", ExitCode.REFUSED.code(), "pods/exec");
  }

  private void useThreeAuthorities() {
    var pods = Stream.of("attacker", "cloud1", "cloud2", "cloud3").map(node -> pod(node, "cloud"));
    server.responses.put(PODS + ",.*=cloud", list(String.join(",", pods.toList())));
    server.responses.put(
        FABRICS,
        list(
            "{'metadata': {'annotations': {'selvedge.io/more-authority-nodes': 'cloud2,cloud3'}},"
                + " 'spec': {'connectors': [{'node': 'cloud1'}]}}"));
  }

  @Test
  void ignoresPodsThatAKubeletCreated() throws IOException {
    var mirror =
        pod("edge1", "cloud")
            .replace("'labels'", "'annotations': {'kubernetes.io/config.mirror': ''}, 'labels'");
    server.responses.put(PODS + "&.*=edge1", list(mirror));
    var backup = Files.writeString(directory.resolve("backup.tar"), "keys");
    assertFails("restore --node edge1 " + backup, 3, "no Selvedge pod on the node edge1");
  }

  @Test
  void passesInputExitCodeAndTerminalWidth() throws IOException {
    program("selvedge", "cat; echo $SELVEDGE_COLUMNS >&2; exit 4");
    var input = "a long line\n".repeat(200_000) + "no line break";
    System.setProperty("selvedge.columns", "77");
    try {
      assertThat(run("cluster join -", input).equals(new Result(4, input, "77\n"))).isTrue();
    } finally {
      System.clearProperty("selvedge.columns");
    }
  }

  @Test
  void sendsLocalManifestsAndRemovesThemAfterwards() throws IOException {
    program("selvedge", "pwd >&2; echo \"$*\"; cat -- \"${2#*=}\"/*");
    var manifests = Files.createDirectory(directory.resolve("new"));
    Files.writeString(manifests.resolve("a.yaml"), "first\n");
    Files.writeString(manifests.resolve("b c.json"), "second\n");
    Files.writeString(manifests.resolve("id.key"), "private\n");
    var result = run("diff --file=" + manifests);
    assertThat(result.out()).isEqualTo("diff --file=new\nfirst\nsecond\n");
    assertThat(Path.of(result.err().strip())).isAbsolute().doesNotExist();
  }

  @Test
  void downloadsAnOutputFileOnlyIfTheCommandSucceeds() throws IOException {
    var file = directory.resolve("journal.gz");
    program("selvedge", "echo half >$3; exit 3");
    assertThat(run("authority export " + file).code()).isEqualTo(3);
    assertThat(file).doesNotExist();
    program("selvedge", "echo would export");
    assertThat(run("authority export --dry-run " + file))
        .isEqualTo(new Result(0, "would export\n", ""));
    assertThat(file).doesNotExist();
    program("selvedge", "echo rows >$3; echo exported");
    assertThat(run("authority export " + file)).isEqualTo(new Result(0, "", "exported\n"));
    assertThat(file).hasContent("rows");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void streamsOutputAndTerminatesTheCommandWhenTheClientDisconnects() throws Exception {
    program("selvedge", "echo $$; exec sleep 100");
    var manifest = Files.writeString(directory.resolve("a.yaml"), "");
    for (var line : List.of("status -w", "diff " + manifest)) {
      var pid = new CompletableFuture<Long>();
      var out =
          new ByteArrayOutputStream() {
            @Override
            public void flush() {
              if (size() > 0) {
                pid.complete(Long.valueOf(toString(StandardCharsets.UTF_8).strip()));
              }
            }
          };
      var router = router(line, "", out, OutputStream.nullOutputStream());
      var client = Thread.ofPlatform().start(router::execute);
      var process = ProcessHandle.of(pid.get()).orElseThrow();
      client.interrupt();
      assertThat(process.onExit()).succeedsWithin(Duration.ofSeconds(30));
    }
  }

  @Test
  void answersHelpAndMistakesWithoutTheCluster() {
    assertThat(run("status --help").out()).contains("Usage: selvedge status", "--context");
    assertThat(run("stauts").err()).contains("did you mean status?");
    assertThat(run("get nodes --colour").code()).isEqualTo(2);
    assertThat(run("status --config /other.conf").err()).contains("different targets");
    assertThat(run("node uninstall").err()).contains("run it on that host");
    assertThat(server.requests).isEmpty();
  }

  @Test
  void revokeNeedsConfirmationOnTheWorkstation() throws IOException {
    assertThat(run("revoke edge1").err()).contains("add --yes", "edge1 in the context test");
    assertThat(server.requests).noneMatch(request -> request.contains("/exec"));
    assertThat(run("revoke edge1 --yes").out()).isEqualTo("pod-cloud1: revoke edge1 --yes\n");
    assertThat(run("revoke -y edge1").out()).isEqualTo("pod-cloud1: revoke -y edge1\n");
    assertThat(run("revoke edge1 --yes=false").code()).isEqualTo(2);
    assertThat(run("revoke edge1 --dry-run=server").code()).isZero();
  }

  @Test
  void connectivityTestAcceptsKubectlValuesOfDryRun() {
    server.responses.clear();
    assertFails("connectivity test --dry-run=client", 5, "Selvedge is not installed");
  }

  @Test
  void explainsWhyTheClusterCannotBeUsed() throws IOException {
    assertFails(
        "status --context prod", 2, "no context named prod; use --context with one of: test");
    assertFails("status --node edge7", 3, "no Selvedge pod on the node edge7");
    server.rejections.put("pod-cloud1", 403);
    assertFails("status", 4, "pods/exec");
    server.rejections.put("pod-cloud1", 500);
    assertFails("status", 3, "cannot reach the container");
    server.responses.clear();
    assertFails("status", 5, "Selvedge is not installed");
    server.close();
    assertFails("status", 3, server.url());
    Files.writeString(kubeconfig, "users: [token: secret");
    assertFails("status", 2, "is not a valid kubeconfig");
    Files.delete(kubeconfig);
    assertFails("status", 2, "cannot find a kubeconfig");
  }

  @Test
  void usesCredentialPluginThatPrintsMessages() throws IOException {
    writeKubeconfig(
        "{ exec: { apiVersion: client.authentication.k8s.io/v1, command: ./login, args: [a b],"
            + " installHint: get it } }");
    assertFails("status", 4, "cannot be started; get it");
    program(
        "login",
        "echo warning >&2; [[ $KUBERNETES_EXEC_INFO = *ExecCredential* ]] && echo '{\"status\":"
            + " {\"token\": \"'$#'\"}}'");
    assertThat(run("status").code()).isZero();
    assertThat(server.requests).hasSize(3).allMatch(request -> request.contains("Bearer 1"));
    program("login", "exit 7");
    assertFails("status", 4, "exited with 7");
  }

  @Test
  void inviteCreatesTheClusterAndDeletesItAfterAFailure() throws IOException {
    server.responses.put("POST .*/clusters", "{}");
    assertThat(run("cluster invite --valid 2d shanghai").code()).isZero();
    assertThat(server.requests).anyMatch(request -> request.matches("POST .*\"shanghai\".*"));
    assertThat(server.requests).noneMatch(request -> request.startsWith("DELETE"));
    program("selvedge", "exit 4");
    assertThat(run("cluster invite shanghai").code()).isEqualTo(4);
    assertThat(server.requests.getLast()).startsWith("DELETE").contains("/clusters/shanghai");
  }

  @Test
  void inviteSetsTranslationInANewOrExistingCluster() {
    var invite = "cluster invite shanghai --translate-cidrs";
    server.responses.put("POST .*/clusters", "{}");
    assertThat(run(invite).code()).isZero();
    server.responses.put("(GET|PUT) .*/clusters/shanghai.*", "{\"spec\":{\"token\":\"t\"}}");
    assertThat(run(invite).code()).isZero();

    assertThat(server.requests)
        .anyMatch(request -> request.matches("POST .*\"translateCIDRs\":true.*"))
        .anyMatch(request -> request.matches("PUT .*\"t\",\"translateCIDRs\":true.*"));
  }

  @Test
  void rolloutWaitsForTheOperatorAndReplacesAFailingAuthority() {
    objects(
        "GET .*/fabrics",
        "Fabric",
        "{'metadata': {'generation': 2}, 'spec': {'connectors': [{'node': 'cloud1'}]}, 'status':"
            + " {}}");
    server.responses.remove(FABRICS);
    objects(
        "GET .*/daemonsets",
        "DaemonSet",
        "{'metadata': {'name': 'cloud', 'generation': 5}, 'spec': {'template': {'metadata':"
            + " {'annotations': {'selvedge.io/hash': '2'}}}}}");
    var state =
        "{'metadata': {'name': 'operator'}, 'data': {'observed': '%s', 'phase': 'COMPLETE',"
            + " 'state': 'all pods are up to date', 'notes': 'note'}}";
    objects("GET .*=operator", "ConfigMap", state.formatted("1/5"));
    var waiting = run("rollout --timeout 0");
    assertThat(waiting.err()).contains("timed out after 0 s: waiting for the operator");
    assertThat(waiting.code()).isEqualTo(1);
    objects("GET .*=operator", "ConfigMap", state.formatted("2/5").replace("COMPLETE", "STOPPED"));
    var stopped = run("rollout");
    assertThat(stopped.err()).contains("run 'selvedge rollback'");
    assertThat(stopped.code()).isEqualTo(1);
    objects("GET .*=operator", "ConfigMap", state.formatted("2/5"));
    var failing =
        "{'metadata': {'name': 'old', 'labels': {'app.kubernetes.io/component': 'cloud'},"
            + " 'annotations': {'%s': '1'}}, 'spec': {'nodeName': 'cloud1'}, 'status':"
            + " {'initContainerStatuses': [{'state': {'waiting': {'reason': 'ErrImagePull'}}}]}}";
    objects("GET .*/pods", "Pod", failing.formatted("kubernetes.io/config.mirror"));
    assertThat(run("rollout --timeout 0").out()).isEqualTo("all pods are up to date\n  - note\n");
    objects("GET .*/pods", "Pod", failing.formatted("selvedge.io/hash"));
    assertThat(run("rollout --timeout 0").err())
        .contains("deleted the outdated pod old", "ErrImagePull", "run 'selvedge rollback'");
    objects(
        "GET .*/pods", "Pod", failing.formatted("selvedge.io/hash").replace("cloud1", "cloud2"));
    assertThat(run("rollout --timeout 0").err())
        .as("the operator's task")
        .doesNotContain("deleted");

    objects("GET .*/pods", "Pod", failing.formatted("selvedge.io/hash").replace("'1'", "'2'"));
    var crashed = run("rollout --timeout 1h");
    assertThat(crashed.err())
        .contains("the authority's pod is not running", "run 'selvedge rollback'")
        .doesNotContain("deleted");
    assertThat(crashed.code()).isEqualTo(1);
  }

  private void objects(String request, String kind, String items) {
    server.responses.put(
        request, "{'kind': '%sList', 'items': [%s]}".formatted(kind, items).replace('\'', '"'));
  }

  @Test
  void failedBackupLeavesNoFile() throws IOException {
    program("selvedge", "echo the journal is locked >&2; exit 3");
    var backups = Files.createDirectory(directory.resolve("backups"));
    assertThat(run("backup " + backups.resolve("a.tar")).err())
        .contains("the journal is locked", "no file was written");
    assertThat(backups).isEmptyDirectory();
    assertFails("backup " + kubeconfig, 2, "already exists");
  }

  @Test
  void bundleHasTheWholeClusterWithoutSecretsAndListsMissingNodes() throws IOException {
    program(
        "selvedge", "[ $1 = support-bundle ] && cat %s/node.zip || echo $*".formatted(directory));
    writeNodeBundle("host/routes.txt");
    server.rejections.put("pod-edge1", 500);
    server.responses.put(
        "GET .*/pod-cloud1/log.*", "joined with selvedge-cluster-" + "x".repeat(60));
    server.responses.put(
        "GET .*/clusters",
        list(
            "{'metadata': {'name': 'shanghai', 'annotations':"
                + " {'kubectl.kubernetes.io/last-applied-configuration': 'hunter2'}}, 'spec':"
                + " {'token': 'hunter2'}}"));
    var file = directory.resolve("bundle.zip");
    assertThat(run("support-bundle --to " + file).err()).doesNotContain("could not collect");
    assertThat(unzip(file)).as("through the tunnel").containsKey("nodes/edge1/host/routes.txt");

    program(
        "selvedge",
        "[ \"$4\" = --node=edge1 ] && echo no tunnel >&2 && exit 3; [ $1 = support-bundle ] && cat %s/node.zip || echo $*"
            .formatted(directory));
    assertThat(run("support-bundle --to " + file).err())
        .contains("could not collect nodes/edge1/: no tunnel; through the API server");
    var files = unzip(file);
    assertThat(files)
        .containsEntry("nodes/cloud1/host/routes.txt", "content")
        .containsEntry("authority/status.json", "status -o json\n")
        .containsEntry("logs/pod-cloud1.log", "joined with REDACTED");
    assertThat(files.get("kubernetes/clusters.json")).contains("shanghai");
    assertThat(files.get("not-collected.txt")).startsWith("nodes/edge1/: ").hasLineCount(1);
    assertThat(files.toString()).doesNotContain("hunter2");
    assertThat(server.requests).noneMatch(request -> request.contains("/secrets"));

    server.responses.put("GET .*/pod-edge1/log.*", "x".repeat(33 << 20));
    assertThat(run("support-bundle --to " + file).err())
        .containsPattern("logs/pod-edge1.log.*too much data");
    server.responses.remove("GET .*/pod-edge1/log.*");

    writeNodeBundle("../../.bashrc");
    assertThat(run("support-bundle --to " + file).err()).contains("invalid file name");
    program("selvedge", "exec sleep 100");
    assertThat(run("support-bundle --timeout 1s --to " + file).err())
        .contains("not collected in time");
  }

  private void writeNodeBundle(String name) throws IOException {
    try (var zip = new ZipOutputStream(Files.newOutputStream(directory.resolve("node.zip")))) {
      zip.putNextEntry(new ZipEntry(name));
      zip.write("content".getBytes(StandardCharsets.UTF_8));
    }
  }

  private static Map<String, String> unzip(Path file) throws IOException {
    var files = new TreeMap<String, String>();
    try (var zip = new ZipInputStream(Files.newInputStream(file))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        files.put(entry.getName(), new String(zip.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    return files;
  }

  private void assertFails(String line, int code, String message) {
    var result = run(line);
    assertThat(result.err()).contains(message).hasLineCount(1);
    assertThat(result.code()).as(result.err()).isEqualTo(code);
  }

  private Result run(String line) {
    return run(line, "");
  }

  private Result run(String line, String input) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int code = router(line, input, out, err).execute();
    return new Result(
        code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  private KubernetesCommandRouter router(
      String line, String input, OutputStream out, OutputStream err) {
    var args = ("--kubeconfig " + kubeconfig + " " + line).split(" ", -1);
    assertThat(Selvedge.selectsCluster(args)).isTrue();
    return new KubernetesCommandRouter(
        args, new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), out, err);
  }

  private void program(String name, String script) throws IOException {
    var file = Files.writeString(directory.resolve(name), "#!/bin/bash\n" + script + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private void writeKubeconfig(String user) throws IOException {
    Files.writeString(
        kubeconfig,
        """
        current-context: test
        contexts: [{ name: test, context: { cluster: test, user: test } }]
        clusters: [{ name: test, cluster: { server: "%s" } }]
        users: [{ name: test, user: %s }]
        """
            .formatted(server.url(), user));
  }

  private static String pod(String node, String component) {
    return """
    {'metadata': {'name': 'pod-%s', 'labels': {'app.kubernetes.io/component': '%s'}},
     'spec': {'nodeName': '%1$s', 'containers': [{'image': '%2$s:1',
       'env': [{'name': 'SELVEDGE_INVITATION', 'value': 'hunter2'}]}]},
     'status': {'phase': 'Running', 'containerStatuses': [{'ready': true}]}}\
    """
        .formatted(node, component);
  }

  private static String list(String items) {
    return "{'items': [%s]}".formatted(items).replace('\'', '"');
  }
}
