// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.core.type.TypeReference;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.kube.ProgressPoller;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.file.IoSupplier;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.intent.manifest.NodeSettingsParser;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.AgentRollingUpdate.RolloutPhase;
import io.selvedge.model.ImmutableCopies;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The steps that the commands for the Helm release share. Progress goes to standard error. Every
 * step can be repeated, so that a second run completes an interrupted run.
 */
final class HelmReleaseSteps implements AutoCloseable {
  /** The parts of the values that can pin an image. */
  private static final List<String> IMAGES =
      List.of("agent.image", "connector.image", "strongswan.image");

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** The Lease that a command renews while its Helm process runs. */
  private static final String LEASE = "selvedge-install";

  private static final String LEASE_PATH =
      "/apis/coordination.k8s.io/v1/namespaces/selvedge/leases/" + LEASE;

  /** The number of polls without a sign of its owner after which a revision is abandoned. */
  private static final int PENDING_POLLS = 10;

  private static final int MAX_OBSTACLES = 5;

  /** The path at which a deletion removes the pods of the hook that precedes a release. */
  private static final String HOOKS =
      AgentPodClient.PATH
          + "?gracePeriodSeconds=0&labelSelector=app.kubernetes.io/name%3Dselvedge-try-images";

  private final HelmReleaseOptions options;
  private final PrintWriter err;
  private final InstallKubernetesClient cluster;
  private final HelmRunner helm;
  private final PackagedChart chart = new PackagedChart();
  private final Set<String> printed = new HashSet<>();

  /** The release from which this command has derived its values. */
  private HelmRelease baseline = new HelmRelease(List.of());

  HelmReleaseSteps(HelmReleaseOptions options, PrintWriter err) throws IOException {
    this.options = options;
    this.err = err;
    this.cluster = new InstallKubernetesClient(options.kubernetes.connect());
    this.helm = new HelmRunner(options.helm, options.kubernetes.helmArguments(), options.timeout);
  }

  InstallKubernetesClient cluster() {
    return cluster;
  }

  HelmRunner helm() {
    return helm;
  }

  PackagedChart chart() {
    return chart;
  }

  void print(String line) {
    err.println(line);
    err.flush();
  }

  /**
   * Reads the release after any other process has finished its revision, and rejects a release
   * whose uninstall was interrupted.
   */
  HelmRelease readRelease() throws IOException, InterruptedException {
    var release = options.dryRun.isSet() ? cluster.readRelease() : awaitOtherProcess();
    if (release.status().equals("uninstalling")) {
      throw CommandException.failed(
          "an uninstall was interrupted: run 'selvedge uninstall' to finish it");
    }
    baseline = release;
    return release;
  }

  /** Returns the release when it is not pending, or when no process appears to own it. */
  private HelmRelease awaitOtherProcess() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + options.timeout.remaining().toNanos();
    var release = cluster.readRelease();
    var renewal = release.isPending() ? readRenewal() : "";
    int idlePolls = 0;
    while (release.isPending() && idlePolls < PENDING_POLLS) {
      var previous = renewal;
      renewal = readRenewal();
      var owner =
          renewal.equals(previous)
              ? HelmRunner.findDeployingProcess()
                  .map(process -> "the Helm process " + process.pid())
                  .orElse("")
              : "another selvedge command";
      idlePolls = owner.isEmpty() ? idlePolls + 1 : 0;
      if (!owner.isEmpty() && System.nanoTime() - deadline > 0) {
        throw CommandException.failed(
            "%s is still changing the Helm release, and nothing was changed: run this command again when it has finished"
                .formatted(owner));
      }
      printOnce(
          "the Helm release is %s; waiting %s"
              .formatted(
                  release.status(),
                  owner.isEmpty() ? "in case Helm is still running" : "for " + owner));
      Thread.sleep(POLL_INTERVAL);
      release = cluster.readRelease();
    }
    return release;
  }

  /** Callers only compare the times for equality, so the workstations' clocks may differ. */
  private String readRenewal() throws IOException {
    return cluster.get(LEASE_PATH).at("/spec/renewTime").asText();
  }

  private void renewLease() {
    var lease = KubeObjects.create("coordination.k8s.io/v1", "Lease", "selvedge/" + LEASE);
    var microTime = new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);
    lease.putObject("spec").put("renewTime", microTime.format(Instant.now()));
    try {
      cluster.apply(lease);
    } catch (IOException failed) {
      printOnce("warning: " + CommandFailure.firstLine(failed));
    }
  }

  /** Returns the release's values with the user's changes, in the order that Helm applies them. */
  ChartValues values(HelmRelease release, HelmValueOptions given)
      throws IOException, InterruptedException {
    for (var check : given.skippedChecks) {
      if (!PreflightChecks.NAMES.contains(check)) {
        throw CommandException.usage(
            "unknown check '%s' for --skip-check: use one of %s"
                .formatted(check, String.join(", ", PreflightChecks.NAMES)));
      }
    }
    if (given.expressions.stream().anyMatch(each -> each.contains(ClusterSetToken.PREFIX))) {
      throw CommandException.usage(
          "--set would show the token on Helm's command line: use 'selvedge install --token-file"
              + " FILE'");
    }
    var values = new ChartValues();
    values.override(release.values(), "the installed release");
    boolean isNewVersion =
        release
            .deployed()
            .filter(each -> !each.appVersion().equals(chart.appVersion()))
            .isPresent();
    var digests =
        IMAGES.stream()
            .map(image -> image + ".digest")
            .filter(path -> isNewVersion && !values.text(path).isEmpty())
            .toList();
    if (isNewVersion || (given.tag != null && !given.tag.equals(values.text("image.tag")))) {
      unpinImages(values);
    }
    if (!given.files.isEmpty() || !given.expressions.isEmpty()) {
      values.replaceAll(
          helm.evaluate(values.tree(), given.files, given.expressions), "--values or --set");
    }
    values.setOption("image.registry", given.registry, "--registry");
    values.setOption("image.tag", given.tag, "--tag");
    values.setOption("image.pullSecrets", given.pullSecrets, "--pull-secret");
    values.setOption("cluster.databaseSecret", given.databaseSecret, "--database-secret");
    requireSecretKey(values.text("cluster.databaseSecret"), "uri");
    requireSecretKey(values.text("cluster.databaseCASecret"), "ca.crt");
    if (given.tag == null) {
      requireDigests(digests, values);
    }
    requireNoProblems(
        NodeSettingsParser.errors(
            KubeApiClient.JSON.convertValue(values.tree(), new TypeReference<>() {})));
    return values;
  }

  private void requireSecretKey(String secret, String key) throws IOException {
    if (secret.matches("[-.a-z0-9]+") // The chart rejects any other name.
        && !cluster
            .get(InstallKubernetesClient.NAMESPACED + "secrets/" + secret)
            .path("data")
            .has(key)) {
      throw CommandException.usage(
          "the Secret selvedge/%s does not exist or has no key %s, and nothing was changed: see docs/how-to/high-availability.md"
              .formatted(secret, key));
    }
  }

  /** Rejects values that would select a previously pinned image by its mutable tag. */
  static void requireDigests(List<String> paths, ChartValues values) {
    var missing = paths.stream().filter(path -> values.text(path).isEmpty()).toList();
    if (!missing.isEmpty()) {
      throw CommandException.usage(
          "the release pins its images by digest, and nothing was changed: pass --values with the new %s, or --tag to use a tag instead"
              .formatted(String.join(", ", missing)));
    }
  }

  /** Removes the tags and digests of the previous version, which would override the new images. */
  private void unpinImages(ChartValues values) {
    var paths = new ArrayList<>(List.of("image.tag"));
    IMAGES.forEach(image -> paths.addAll(List.of(image + ".tag", image + ".digest")));
    for (var path : paths) {
      if (!values.text(path).isEmpty()) {
        print(
            "not retaining %s=%s, which selects an image of the previous version"
                .formatted(path, values.text(path)));
        values.remove(path);
      }
    }
  }

  /** Returns the probes of Helm and of the permissions, which a dry run does not need. */
  PreflightChecks.ProbeResults probe(Collection<String> edges)
      throws IOException, InterruptedException {
    boolean dryRun = options.dryRun.isSet();
    return new PreflightChecks.ProbeResults(
        dryRun ? null : helm.version(),
        dryRun ? null : cluster.deniedActions(),
        cluster.readClusterDns(edges));
  }

  /** Prints the findings, and returns the failed checks that the user has not skipped. */
  List<String> report(List<PreflightFinding> findings, HelmValueOptions given) {
    print("Preflight checks:");
    findings.forEach(finding -> print(finding.text()));
    return findings.stream()
        .filter(finding -> finding.outcome() == PreflightFinding.Outcome.FAILED)
        .map(PreflightFinding::check)
        .filter(check -> !given.skippedChecks.contains(check))
        .distinct()
        .toList();
  }

  static void requirePassed(List<String> failedChecks) {
    if (!failedChecks.isEmpty()) {
      throw CommandException.failed(
          "preflight checks failed, and nothing was changed: apply the fixes above, or pass"
              + " --skip-check "
              + String.join(",", failedChecks));
    }
  }

  static void requireNoProblems(List<String> problems) {
    if (!problems.isEmpty()) {
      throw CommandException.usage("nothing was changed:\n  - " + String.join("\n  - ", problems));
    }
  }

  /** Applies the CRDs, which Helm never updates, and then installs or upgrades the release. */
  void deploy(ChartValues values) throws IOException, InterruptedException {
    recoverRelease();
    var crds = chart.crds();
    for (var crd : crds) {
      cluster.apply(crd);
    }
    for (var crd : crds) {
      var path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/" + KubeObjects.name(crd);
      await(() ->
          new InstallProgress(
              KubeObjects.isTrue(cluster.get(path), "Established"),
              "applying the CRDs",
              List.of(),
              List.of()));
    }
    print("running Helm with the chart " + chart.appVersion());
    try {
      helm.deploy(
          chart,
          values.tree(),
          () -> {
            renewLease();
            printObstacles();
          });
    } catch (CommandException failed) {
      requireHooksPassed(cluster.readProgress());
      throw failed;
    }
    labelAuthorityNodes();
  }

  /** Runs the pods that test the images and the database, before an installation changes Nodes. */
  void runHooks(ChartValues values, String kubernetesVersion)
      throws IOException, InterruptedException {
    cluster.delete(HOOKS);
    var names = new ArrayList<String>();
    for (var text : helm.validate(chart, values.tree(), kubernetesVersion).split("\n---\n", -1)) {
      if (text.contains("selvedge-try-images")) {
        var pod = ChartValues.parse(text);
        cluster.apply(pod);
        names.add(KubeObjects.name(pod));
      }
    }
    await(() -> {
      var facts = cluster.readProgress();
      requireHooksPassed(facts);
      return new InstallProgress(
          names.stream()
              .allMatch(name ->
                  facts.named("Pod", name).at("/status/phase").asText().equals("Succeeded")),
          "testing the database from the authority nodes",
          InstallProgress.obstacles(facts),
          List.of());
    });
  }

  /** Reports the output of a failed hook, of which Helm shows only the name. */
  private static void requireHooksPassed(KubernetesClusterFacts facts) {
    for (var pod : facts.all("Pod")) {
      for (var exit : pod.at("/status/containerStatuses").findValues("terminated")) {
        if (KubeObjects.name(pod).startsWith("try-images") && exit.path("exitCode").asInt() != 0) {
          throw CommandException.failed(
              "the check in the pod %s on %s failed, and nothing was changed: %s"
                  .formatted(
                      KubeObjects.name(pod),
                      pod.at("/spec/nodeName").asText(),
                      exit.path("message").asText("see its log").strip()));
        }
      }
    }
  }

  /** Gives the role of an authority to exactly the Nodes that the Fabric lists. */
  private void labelAuthorityNodes() throws IOException {
    var facts = cluster.readProgress();
    var current = KubeObjects.authorityNodes(facts.fabric());
    boolean isSeparate =
        facts.fabric().at("/metadata/annotations").has("selvedge.io/authority-node");
    var connectors = facts.fabric().at("/spec/connectors").findValuesAsText("node");
    for (var node : facts.nodes()) {
      var name = KubeObjects.name(node);
      var labels = KubeObjects.labels(node);
      boolean isConnector = connectors.contains(name);
      var key = isConnector ? IntentAssembler.CONNECTOR_LABEL : NodeManifestParser.AUTHORITY;
      if (current.contains(name)) {
        if (!labels.has(key) || labels.path(key).asText().equals(NodeManifestParser.AS_AGENT)) {
          label(name, key, "");
        }
      } else if (labels.has(key)
          && (!isConnector
              || (isSeparate && !labels.path(key).asText().equals(NodeManifestParser.AS_AGENT)))) {
        if (!isConnector && facts.fabric().path("spec").has("cloudCNI")) {
          label(name, NodeManifestParser.CLOUD_AGENT, "");
        }
        label(name, key, isConnector ? NodeManifestParser.AS_AGENT : null);
      }
    }
  }

  /** Sets a label of a Node, or removes it if the value is null. */
  void label(String node, String key, @Nullable String value) throws IOException {
    var patch = KubeApiClient.JSON.createObjectNode();
    patch.withObject("/metadata/labels").put(key, value);
    cluster.patch(KubeObjects.create("v1", "Node", node), PatchType.JSON_MERGE, patch);
    print("labeled %s %s".formatted(node, value == null ? key + "-" : key + "=" + value));
  }

  /** Deletes the objects with which an interrupted or failed Helm process blocks the release. */
  private void recoverRelease() throws IOException {
    var release = cluster.readRelease();
    if (!release.equals(baseline)) {
      throw CommandException.failed(
          "another process has changed the Helm release: run this command again");
    }
    for (var revision : release.abandoned()) {
      print(
          "discarding the unfinished Helm revision %d (%s)"
              .formatted(revision.number(), revision.status()));
      cluster.delete(InstallKubernetesClient.NAMESPACED + "secrets/" + revision.secret());
    }
    // Helm 4 does not wait until the pod of an earlier hook is gone. It would take that pod for
    // the new hook, and then wait for a pod that no longer exists.
    cluster.delete(HOOKS);
  }

  /** Prints the pods that cannot start, such as those of the hooks for which Helm waits. */
  void printObstacles() {
    try {
      printObstacles(InstallProgress.obstacles(cluster.readProgress()));
    } catch (IOException _) {
      // Helm reports an unreachable API server itself.
    }
  }

  private void printObstacles(List<String> obstacles) {
    obstacles.stream().limit(MAX_OBSTACLES).forEach(each -> printOnce("  ! " + each));
  }

  /**
   * Waits until all online nodes are up to date and healthy.
   *
   * @param withoutKeys whether the authority got no Secret, so that its host must still have the
   *     keys
   */
  InstallProgress awaitHealthy(boolean withoutKeys) throws InterruptedException {
    return await(() -> {
      var facts = cluster.readProgress();
      cluster.deleteFailingOutdatedPods(facts, this::printOnce);
      var progress = InstallProgress.of(facts);
      if (withoutKeys && !facts.hasFabricRun()) {
        for (var object : facts.all("Pod")) {
          var pod = AgentPod.of(object);
          if (pod.component().equals("cloud") && pod.phase() == AgentPod.Phase.RUNNING) {
            var missing =
                "the authority has not started yet; if %s no longer has its keys, pass --keys with their directory, or run 'selvedge uninstall --purge' to start over"
                    .formatted(pod.node());
            return new InstallProgress(false, progress.summary(), List.of(missing), List.of());
          }
        }
      }
      return progress;
    });
  }

  /** Waits until every reachable node runs the release's pods. Fails when the rollout stops. */
  InstallProgress awaitRollout() throws InterruptedException {
    var advice =
        "To follow the rollout, run 'selvedge rollout'; to undo it, run 'selvedge rollback'.";
    return await(
        advice,
        () -> {
          var facts = cluster.readProgress();
          cluster.deleteFailingOutdatedPods(facts, this::printOnce);
          var rollout = InstallProgress.rolloutStatus(facts);
          if (rollout.phase() == RolloutPhase.STOPPED) {
            throw CommandException.failed(
                rollout.message() + "\nThe rollout resumes when the cause is fixed. " + advice);
          }
          return new InstallProgress(
              rollout.phase() == RolloutPhase.COMPLETE,
              rollout.message(),
              InstallProgress.obstacles(facts),
              InstallProgress.operatorNotes(facts));
        });
  }

  /** Prints the result of a change to the release, after the rollout unless --no-wait is set. */
  void finishRollout(PrintWriter out, String change) throws InterruptedException {
    if (options.noWait) {
      CommandResultPrinter.print(
          out, "started the " + change, "to follow it, run 'selvedge rollout'");
    } else {
      var progress = awaitRollout();
      CommandResultPrinter.print(
          out, "finished the %s: %s".formatted(change, progress.summary()), progress.notes());
    }
  }

  void rollBack(int revision) throws IOException, InterruptedException {
    recoverRelease();
    helm.rollBack(revision, this::renewLease);
    labelAuthorityNodes();
  }

  InstallProgress await(IoSupplier<InstallProgress> source) throws InterruptedException {
    return await("Run the same command again to continue.", source);
  }

  /** Polls a step until it is complete. Each new summary restarts the default timeout. */
  private InstallProgress await(String timeoutAdvice, IoSupplier<InstallProgress> source)
      throws InterruptedException {
    var poller = new ProgressPoller(POLL_INTERVAL, options.timeout.remaining());
    while (true) {
      InstallProgress progress;
      try {
        progress = source.get();
      } catch (IOException failed) {
        progress =
            new InstallProgress(
                false,
                "waiting for the API server",
                List.of(CommandFailure.firstLine(failed)),
                List.of());
      }
      if (progress.isComplete()) {
        return progress;
      }
      printOnce(progress.summary());
      printObstacles(progress.obstacles());
      if (!(options.timeout.total == null
          ? poller.pauseUnlessStalled(progress.summary())
          : poller.pause())) {
        var details = ImmutableCopies.concat(progress.obstacles(), progress.notes());
        throw CommandException.failed(
            "%s: %s%s\n%s"
                .formatted(
                    options.timeout.describeExpiry(),
                    progress.summary(),
                    details.stream()
                        .limit(MAX_OBSTACLES)
                        .map(each -> "\n  - " + each)
                        .collect(Collectors.joining()),
                    timeoutAdvice));
      }
    }
  }

  private void printOnce(String line) {
    if (printed.add(line)) {
      print(line);
    }
  }

  @Override
  public void close() {
    helm.close();
    cluster.client().close();
  }
}
