// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.authority.CloudAuthority;
import io.selvedge.imports.DerivedServiceIpAllocator;
import io.selvedge.imports.MultiClusterServicePlanner;
import io.selvedge.kube.imports.KubeServiceImportWriter;
import io.selvedge.kube.imports.ServiceExportStatusWriter;
import io.selvedge.model.Problem;
import io.selvedge.node.EmbeddedAuthority;
import io.selvedge.node.settings.DnsSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the objects of global services up to date on the cloud node that reads the intent, until it
 * is interrupted. The objects are written to Kubernetes, or added to the intent if that comes from
 * a directory. Problems are warnings, because they do not affect the health of the node.
 */
final class GlobalServiceSyncLoop implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(GlobalServiceSyncLoop.class);
  private static final String WARNING = "global-services";
  private static final int MAX_REPORTED_PROBLEMS = 5;

  /** The interval for checking the local node's state. The check causes no network traffic. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /** The interval for a cluster that is in no cluster set and has no global service. */
  private static final Duration IDLE_INTERVAL = Duration.ofMillis(1_500);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

  /**
   * The time that the node gets to load and replicate its records. Objects from an earlier run are
   * deleted only afterwards, so that a restart changes no ClusterIP.
   */
  private static final Duration LOAD_TIME = Duration.ofMinutes(1);

  private final CloudAuthority authority;
  private final EmbeddedAuthority.AuthorityDependencies host;
  private final DnsSettings dns;
  private final @Nullable KubeServiceImportWriter writer;
  private final @Nullable ServiceExportStatusWriter exports;
  private final MultiClusterServicePlanner planner;

  /** The changed services that have not been passed on yet, because a round has failed. */
  private final SortedSet<String> changed = new TreeSet<>();

  private DerivedServiceIpAllocator.DesiredServices request =
      DerivedServiceIpAllocator.DesiredServices.UNKNOWN;
  private long completeAt = Long.MAX_VALUE;

  /**
   * Creates the loop.
   *
   * @param writer null if the intent comes from a directory
   * @param exports null if no ServiceExports are read from Kubernetes
   */
  GlobalServiceSyncLoop(
      CloudAuthority authority,
      EmbeddedAuthority.AuthorityDependencies host,
      DnsSettings dns,
      @Nullable KubeServiceImportWriter writer,
      @Nullable ServiceExportStatusWriter exports) {
    this.authority = authority;
    this.host = host;
    this.dns = dns;
    this.writer = writer;
    this.exports = exports;
    this.planner = new MultiClusterServicePlanner(writer == null || exports != null);
  }

  @Override
  public void run() {
    try (var _ = writer;
        var _ = exports) {
      while (true) {
        try {
          Thread.sleep(
              runRound() ? Duration.ZERO : planner.isUnused() ? IDLE_INTERVAL : POLL_INTERVAL);
        } catch (RuntimeException failed) {
          LOG.warn("failed to update the global services", failed);
          report(List.of("failed to update the global services: " + failed));
          Thread.sleep(RETRY_DELAY);
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Applies the node's current state, and returns whether more work is waiting. */
  private boolean runRound() {
    var facts = host.services().get();
    if (facts == null || facts.view().settings() == null) {
      return false;
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    completeAt = Math.min(completeAt, millis + LOAD_TIME.toMillis());
    boolean complete = millis >= completeAt;
    changed.addAll(planner.update(facts));
    var problems = new ArrayList<>(planner.problems());
    boolean more = false;
    if (writer == null) {
      var next =
          new DerivedServiceIpAllocator.DesiredServices(
              changed.isEmpty() ? request.services() : planner.derivedServices(), complete);
      changed.clear();
      if (!next.equals(request)) {
        request = next;
        authority.updateDerivedServices(next);
      }
    } else {
      for (var id : changed) {
        writer.update(id, planner.get(id));
        writer.updateImport(id, planner.serviceImport(id));
        if (exports != null) {
          exports.onImportChange(id);
        }
      }
      changed.clear();
      writer.updateDns(
          planner.dnsService(dns.externalAddresses(), dns.enabled() ? dns.externalPort() : 0));
      if (complete) {
        writer.markComplete();
      }
      if (authority.isStatusWriter()) {
        more = writer.reconcile(millis, Instant.now());
        writer.checkCorefile(planner.hasImports(), millis);
        problems.addAll(0, writer.problems());
        var intent = authority.intent();
        if (exports != null && intent != null) {
          more |= exports.reconcile(intent.services(), planner, millis, Instant.now());
          problems.addAll(exports.problems());
        }
      } else {
        writer.close();
      }
    }
    report(problems);
    return more;
  }

  private void report(List<String> problems) {
    int shown = Math.min(problems.size(), MAX_REPORTED_PROBLEMS);
    if (problems.isEmpty()) {
      host.problems().clear(WARNING);
    } else {
      host.problems()
          .set(
              WARNING,
              Problem.warning(
                  String.join("; ", problems.subList(0, shown))
                      + (shown == problems.size()
                          ? ""
                          : "; and %d more problems".formatted(problems.size() - shown))));
    }
  }
}
