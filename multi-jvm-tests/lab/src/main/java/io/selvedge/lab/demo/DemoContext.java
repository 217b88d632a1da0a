// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProgressPrinter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state shared by the demo steps: the lab, its node pairs, and the totals of all pings that
 * were expected to succeed.
 */
final class DemoContext {
  private final ProgressPrinter progress;
  private final List<Pinger> activePingers = new ArrayList<>();
  private @Nullable Lab lab;
  private @Nullable MultiClusterLab clusters;
  private NearestEndpointDemoStep.@Nullable DemoService service;
  private long sent;
  private long lost;

  DemoContext(ProgressPrinter progress) {
    this.progress = progress;
  }

  ProgressPrinter progress() {
    return progress;
  }

  void setLab(Lab lab) {
    this.lab = lab;
  }

  boolean hasLab() {
    return lab != null;
  }

  Lab lab() {
    if (lab == null) {
      throw new LabException("the lab is not running");
    }
    return lab;
  }

  /** Sets a lab with several clusters, whose host becomes the {@link #lab}. */
  void setClusters(MultiClusterLab started) {
    clusters = started;
    lab = started.host();
  }

  MultiClusterLab clusters() {
    if (clusters == null) {
      throw new LabException("no lab with several clusters is running");
    }
    return clusters;
  }

  /** Returns the lab of each cluster. */
  List<Lab> labs() {
    var labs = new ArrayList<>(List.of(lab()));
    if (clusters != null) {
      labs.addAll(clusters.members().stream().map(clusters::cluster).toList());
    }
    return labs;
  }

  ClearTextCounters counters() {
    return clusters == null ? lab().counters() : clusters.counters();
  }

  void setService(NearestEndpointDemoStep.DemoService demoService) {
    service = demoService;
  }

  /** Returns the demo's ClusterIP Service, or null if no step has created it. */
  NearestEndpointDemoStep.@Nullable DemoService service() {
    return service;
  }

  DemoNodePairs pairs() {
    return new DemoNodePairs(lab().topology(), lab().fabric());
  }

  List<Pinger> ping(List<PingStream> flows) {
    var pingers = flows.stream().map(PingStream::start).toList();
    activePingers.addAll(pingers);
    return pingers;
  }

  /** Kills any ping processes that a failed step left running. */
  void killPingers() {
    activePingers.forEach(Pinger::close);
    activePingers.clear();
  }

  /**
   * Stops the pingers, adds their results to the totals and returns their reports.
   *
   * @throws LabException if a flow lost a ping or sent none; the message lists those flows
   */
  List<PingReport> stopAndRequireNoLoss(List<Pinger> pingers) {
    var reports = Pinger.stop(pingers);
    reports.forEach(report -> addPingCounts(report.sent(), report.lost()));
    var failed = reports.stream().filter(one -> one.lost() > 0 || one.sent() == 0).toList();
    if (!failed.isEmpty()) {
      throw new LabException(
          "pings were lost:\n    "
              + String.join("\n    ", failed.stream().map(PingReport::toString).toList()));
    }
    return reports;
  }

  void addPingCounts(long moreSent, long moreLost) {
    sent += moreSent;
    lost += moreLost;
  }

  static int totalSent(List<PingReport> reports) {
    return reports.stream().mapToInt(PingReport::sent).sum();
  }

  static long longestGap(List<PingReport> reports) {
    return reports.stream().mapToLong(PingReport::longestGapMillis).max().orElse(0);
  }

  long sent() {
    return sent;
  }

  long lost() {
    return lost;
  }
}
