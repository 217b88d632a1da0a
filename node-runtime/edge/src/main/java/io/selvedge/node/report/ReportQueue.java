// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Report;
import io.selvedge.node.status.QueueStats;
import java.util.ArrayList;
import java.util.List;

/**
 * A bounded queue of reports that wait to be added to the outbox. Submitting never blocks: reports
 * that do not fit are dropped and counted, and telemetry is dropped first. Thread-safe.
 */
public final class ReportQueue {
  private final int capacity;
  private List<Report> waiting = new ArrayList<>();
  private long dropped;
  private long shed;
  private volatile Runnable listener = () -> {};

  /**
   * The reports that were drained from the queue.
   *
   * @param dropped the number of further reports that were dropped because the queue was full
   */
  public record DrainedReports(List<Report> reports, long dropped) {
    public DrainedReports {
      reports = List.copyOf(reports);
    }
  }

  /**
   * Creates a queue with the given capacity. Telemetry is only accepted while the queue is less
   * than half full.
   */
  public ReportQueue(int capacity) {
    this.capacity = capacity;
  }

  /** Sets the listener that runs after each offered report, on the thread that offers it. */
  void onOffer(Runnable newListener) {
    listener = newListener;
  }

  public void offer(Report report) {
    add(report);
    listener.run();
  }

  private synchronized void add(Report report) {
    int limit = report.weight() == Report.Priority.DECISION ? capacity : capacity / 2;
    if (waiting.size() < limit) {
      waiting.add(report);
    } else {
      dropped++;
      shed++;
    }
  }

  public void offer(List<Report> reports) {
    reports.forEach(this::offer);
  }

  public synchronized QueueStats backlog() {
    return new QueueStats(waiting.size(), shed);
  }

  /** Removes and returns all queued reports. */
  public synchronized DrainedReports drain() {
    var drained = new DrainedReports(waiting, dropped);
    waiting = new ArrayList<>();
    dropped = 0;
    return drained;
  }
}
