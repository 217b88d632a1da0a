// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real kube-proxy in nftables mode against the lab's API server, so that the service
 * benchmark can compare Selvedge with it. kube-proxy is configured to sync immediately after each
 * change, and its periodic sync interval is longer than the benchmark.
 */
final class KubeProxyBaseline implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private static final Pattern FULL_SYNC_METRIC =
      Pattern.compile("kubeproxy_sync_full_proxy_rules_duration_seconds_sum.*IPv4.* (\\S+)");

  private final Lab lab;
  private final Netns netns;
  private final KubernetesBinaries programs;
  private final NftCommitCounter commits;
  private @Nullable Process process;
  private int createdServices;
  private int changes;

  KubeProxyBaseline(Lab lab, Netns netns, KubernetesBinaries programs) {
    this.lab = lab;
    this.netns = netns;
    this.programs = programs;
    this.commits = NftCommitCounter.in(netns);
  }

  NetnsProcesses processes() {
    return NetnsProcesses.of(netns);
  }

  /**
   * Starts kube-proxy and measures two times: from process start until all service rules are
   * installed, and the first full rule sync alone. The sync time comes from kube-proxy's own
   * metric.
   */
  List<BenchmarkMeasurement> start(SyntheticServices services) throws IOException {
    services.create(lab, createdServices);
    createdServices = services.size();
    var directory = lab.files().resolve("kubernetes");
    var config =
        Files.writeString(
            directory.resolve("proxy.yaml"),
"""
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
hostnameOverride: far0
clientConnection: { kubeconfig: %s }
clusterCIDR: 10.244.0.0/16
nftables: { minSyncPeriod: 1ms, syncPeriod: 1h }
conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s }
"""
                .formatted(lab.kubeconfig()));
    long start = System.nanoTime();
    var log = directory.resolve("proxy.log");
    process = netns.start(log, programs.path("kube-proxy"), "--config=" + config);
    var started = process;
    if (!Await.until(TIMEOUT, () -> !started.isAlive() || fullSyncSeconds() > 0)
        || !started.isAlive()) {
      throw new LabException(
          "kube-proxy did not install its rules; its log:\n" + Files.readString(log));
    }
    var results =
        List.of(
            services.seconds(
                "kubeProxyStart",
                "  kube-proxy: time from process start to installed rules",
                (System.nanoTime() - start) / 1e9),
            services.seconds("kubeProxyLoad", "    full load", fullSyncSeconds()));
    awaitIdle();
    return results;
  }

  /**
   * Returns the seconds that kube-proxy has spent on full syncs, or 0 before the first sync has
   * finished.
   */
  private double fullSyncSeconds() {
    Await.sleep(Duration.ofMillis(200)); // Poll slowly, because serving metrics costs kube-proxy
    // CPU time.
    var text =
        netns.inside(() -> {
          try (var metrics = URI.create("http://127.0.0.1:10249/metrics").toURL().openStream()) {
            return new String(metrics.readAllBytes(), StandardCharsets.UTF_8);
          } catch (IOException notYet) {
            return "";
          }
        });
    return FULL_SYNC_METRIC
        .matcher(text)
        .results()
        .mapToDouble(found -> Double.parseDouble(found.group(1)))
        .sum();
  }

  /**
   * Changes the address of one pod and returns the seconds from the API server's response until the
   * change is in the kernel.
   */
  double change(SyntheticServices services) {
    int service = ++changes * 7_919 % services.size();
    var patch =
        lab.kubectl(
            List.of(
                "patch",
                "endpointslice",
                "till" + service,
                "--type=merge",
                "-p",
                "{\"endpoints\":%s}".formatted(SyntheticServices.endpoints(service, changes))));
    var requestSeconds = new double[1];
    double seconds =
        commits.untilNext(() -> {
          long start = System.nanoTime();
          ProcessRunner.runOrThrow(patch, "");
          requestSeconds[0] = (System.nanoTime() - start) / 1e9;
        });
    awaitIdle();
    return seconds - requestSeconds[0];
  }

  private void awaitIdle() {
    var all = processes();
    Await.until(
        TIMEOUT,
        () -> {
          var before = all.cpuTime();
          Await.sleep(Duration.ofSeconds(1));
          return all.cpuTime().minus(before).toMillis() < 50;
        });
  }

  double rss() {
    return (double) ProcessStats.of(Objects.requireNonNull(process).pid()).bytes("VmRSS");
  }

  void stop() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
      process = null;
    }
    netns.runOrThrow("nft", "flush ruleset");
  }

  @Override
  public void close() {
    stop();
    commits.close();
  }
}
