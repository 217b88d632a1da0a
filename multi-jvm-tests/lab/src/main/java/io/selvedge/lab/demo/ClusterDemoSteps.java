// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.GlobalServiceClient;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * The steps of {@code selvedge demo --clusters}. They use the clusters, pods and Services of {@code
 * examples/multi-cluster}.
 */
record ClusterDemoSteps(LabLifecycleManager session, Path manifests, Duration outageDuration) {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(150);
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String WEB = "web.default.svc.global";
  private static final String STOCK = "stock.default.svc.global";
  private static final Pod BJ_CLOUD = new Pod("beijing", "bj-cloud");
  private static final Pod BJ_EDGE = new Pod("beijing", "bj-edge");
  private static final Pod SH_CLOUD = new Pod("shanghai", "sh-cloud");
  private static final Pod SH_EDGE = new Pod("shanghai", "sh-edge");
  private static final Pod SZ_CLOUD = new Pod("suzhou", "sz-cloud");

  List<DemoStep> all() {
    return List.of(
        new Step("start three separate clusters", this::start),
        new Step("the members join the host while pods ping", ClusterDemoSteps::join),
        new Step("a pod calls Services in other clusters", ClusterDemoSteps::call),
        new Step("a global name prefers the nearest cluster", ClusterDemoSteps::preferNearest),
        new Step("the members stay connected without the host", this::disconnectHost),
        new Step(
            "a pod gets a new address while the host is disconnected", ClusterDemoSteps::movePod),
        new Step(
            "the host is reconnected and learns the new address", ClusterDemoSteps::reconnectHost),
        new Step("new connections fail over to the next cluster", ClusterDemoSteps::failOver),
        new EncryptionCheckDemoStep());
  }

  private String start(DemoContext context) {
    var lab = session.upClusters(manifests, START_TIMEOUT);
    context.setClusters(lab);
    lab.awaitHealthy(START_TIMEOUT);
    return StartLabDemoStep.describeStart(session, context.lab());
  }

  private static String join(DemoContext context) {
    var lab = context.clusters();
    var pingers = startPings(context, BJ_EDGE.to(context, BJ_CLOUD), SH_EDGE.to(context, SH_CLOUD));
    long start = System.nanoTime();
    lab.members().forEach(member -> context.progress().print(lab.join(member, TIMEOUT)));
    lab.awaitConnected(TIMEOUT);
    double seconds = secondsSince(start);
    return "the pods of each shared Community reached each other after %.1f s; none of %d pings within the clusters was lost"
        .formatted(seconds, DemoContext.totalSent(context.stopAndRequireNoLoss(pingers)));
  }

  private static String call(DemoContext context) {
    var client = SH_EDGE.client(context);
    client.awaitServedBy("beijing." + WEB, BJ_CLOUD.name());
    client.awaitServedBy("suzhou." + WEB, SZ_CLOUD.name());
    if (BJ_EDGE.reaches(context, SZ_CLOUD) || SZ_CLOUD.reaches(context, BJ_EDGE)) {
      throw new LabException(
          "bj-edge and sz-cloud reach each other, although they share no Community");
    }
    return ("sh-edge reached bj-cloud at beijing.%1$s and sz-cloud at suzhou.%1$s;"
            + " bj-edge shares no Community with sz-cloud and cannot reach it")
        .formatted(WEB);
  }

  private static String preferNearest(DemoContext context) {
    BJ_EDGE.client(context).awaitServedBy(WEB, BJ_CLOUD.name());
    SH_EDGE.client(context).awaitServedBy(WEB, SZ_CLOUD.name());
    for (var pod : List.of(BJ_CLOUD, SH_EDGE, SZ_CLOUD)) {
      pod.client(context).awaitFirstAddress(STOCK, pod.address(context));
    }
    return "%s is served to bj-edge by its own cluster, and to sh-edge by suzhou in the same region; %s lists each cluster's own pod first"
        .formatted(WEB, STOCK);
  }

  /** Leaves the host disconnected for the next step. */
  private String disconnectHost(DemoContext context) {
    var pingers =
        startPings(context, SH_EDGE.to(context, SZ_CLOUD), SZ_CLOUD.to(context, SH_CLOUD));
    context.lab().cut(NetworkPartition.of(BJ_CLOUD.cluster(), null));
    context
        .progress()
        .print("beijing is disconnected; waiting %d s".formatted(outageDuration.toSeconds()));
    Await.sleep(outageDuration);
    requireHostDisconnected(context);
    SH_EDGE.client(context).awaitServedBy(WEB, SZ_CLOUD.name());
    return "none of %d pings between shanghai and suzhou was lost in %d s without beijing"
        .formatted(
            DemoContext.totalSent(context.stopAndRequireNoLoss(pingers)),
            outageDuration.toSeconds());
  }

  private static String movePod(DemoContext context) {
    var before = SZ_CLOUD.address(context);
    SZ_CLOUD.lab(context).faultInjector().restart(SZ_CLOUD.name(), null, true);
    long start = System.nanoTime();
    var after = SZ_CLOUD.address(context);
    if (after.equals(before)) {
      throw new LabException("sz-cloud restarted with its previous address " + before);
    }
    var client = SH_EDGE.client(context);
    client.awaitFirstAddress("suzhou." + STOCK, after);
    double seconds = secondsSince(start);
    client.awaitServedBy(WEB, SZ_CLOUD.name());
    requireHostDisconnected(context);
    return "sz-cloud moved from %s to %s; sh-edge resolved the new address after %.1f s, and reaches the pod at %s"
        .formatted(before, after, seconds, WEB);
  }

  private static String reconnectHost(DemoContext context) {
    context.lab().healAll();
    long start = System.nanoTime();
    BJ_CLOUD.client(context).awaitFirstAddress("suzhou." + STOCK, SZ_CLOUD.address(context));
    double seconds = secondsSince(start);
    context.clusters().awaitConnected(TIMEOUT);
    return "bj-cloud resolved the new address of sz-cloud after %.1f s".formatted(seconds);
  }

  private static String failOver(DemoContext context) {
    var client = SH_EDGE.client(context);
    client.awaitServedBy("beijing." + WEB, BJ_CLOUD.name());
    var clusterIp = client.awaitServedBy(WEB, SZ_CLOUD.name());
    double seconds;
    try {
      context.lab().cut(NetworkPartition.of(SZ_CLOUD.cluster(), null));
      long start = System.nanoTime();
      client.awaitResponse(clusterIp, BJ_CLOUD.name());
      seconds = secondsSince(start);
    } finally {
      context.lab().healAll();
    }
    client.awaitResponse(clusterIp, SZ_CLOUD.name());
    return "%.1f s after suzhou was disconnected, sh-edge reached bj-cloud at the same ClusterIP %s; it returned to suzhou after the outage"
        .formatted(seconds, clusterIp);
  }

  private static void requireHostDisconnected(DemoContext context) {
    if (SH_EDGE.reaches(context, BJ_CLOUD)) {
      throw new LabException("sh-edge reaches bj-cloud, although beijing should be disconnected");
    }
  }

  /** Starts the pings and waits for the first reply to each stream. */
  private static List<Pinger> startPings(DemoContext context, PingStream... streams) {
    var pingers = context.ping(List.of(streams));
    Await.require(
        TIMEOUT,
        "not all of these pings were answered: "
            + List.of(streams).stream().map(PingStream::name).toList(),
        () -> pingers.stream().allMatch(pinger -> pinger.answeredAfter(1)));
    return pingers;
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private record Step(String name, Function<DemoContext, String> check) implements DemoStep {
    @Override
    public String run(DemoContext context) {
      return check.apply(context);
    }
  }

  private record Pod(String cluster, String name) {
    Lab lab(DemoContext context) {
      return context.clusters().cluster(cluster);
    }

    String address(DemoContext context) {
      return lab(context).podAddress(name);
    }

    GlobalServiceClient client(DemoContext context) {
      return new GlobalServiceClient(lab(context), name);
    }

    PingStream to(DemoContext context, Pod other) {
      return new PingStream(
          name + "->" + other.name, lab(context).netns(name), null, other.address(context));
    }

    boolean reaches(DemoContext context, Pod other) {
      return lab(context)
              .netns(name)
              .run("ping", "-n", "-c", "1", "-W", "1", other.address(context))
              .code()
          == 0;
    }
  }
}
