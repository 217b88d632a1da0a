// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TestSchedulerTest {
  @Test
  void startsLongestJobsFirstUntilSlotsAreFull() {
    var scheduler = new TestScheduler(List.of(job("A", 1), job("B", 30), job("C", 5)), 2);

    assertThat(startAll(scheduler)).containsExactly("B", "C");
    scheduler.finish(job("C", 5));
    assertThat(startAll(scheduler)).containsExactly("A");
  }

  @Test
  void jobsWithCommonLockStartEarlyAndNeverOverlap() {
    var jobs = List.of(lab("A", 50), lab("B", 40, "large"), lab("C", 30, "large"), lab("D", 45));
    var scheduler = new TestScheduler(jobs, 4);

    assertThat(startAll(scheduler)).containsExactly("B", "A");
    scheduler.finish(jobs.get(0));
    assertThat(startAll(scheduler)).containsExactly("D");
    scheduler.finish(jobs.get(1));
    assertThat(startAll(scheduler)).containsExactly("C");
  }

  @Test
  void runsAtMostTwoLabsOnLargeHost() {
    var jobs = List.of(lab("A", 9), lab("B", 8), lab("C", 7), job("D", 1));

    assertThat(startAll(new TestScheduler(jobs, 12))).containsExactly("A", "B", "D");
  }

  @Test
  void shorterJobsDoNotOvertakeLabThatWaitsForSlots() {
    var scheduler = new TestScheduler(List.of(job("A", 9), lab("B", 8), job("C", 1)), 2);

    assertThat(startAll(scheduler)).containsExactly("A");
    scheduler.finish(job("A", 9));
    assertThat(startAll(scheduler)).containsExactly("B");
  }

  @Test
  void jobThatNeedsTheHostRunsLastAndAlone() {
    var alone = new TestJob(Path.of("m"), List.of("A"), Set.of("lab", "alone"), Set.of(), 99);
    var scheduler = new TestScheduler(List.of(alone, job("B", 1)), 4);

    assertThat(startAll(scheduler)).containsExactly("B");
    scheduler.finish(job("B", 1));
    assertThat(startAll(scheduler)).containsExactly("A");
    assertThat(scheduler.isDone()).isFalse();
    scheduler.finish(alone);
    assertThat(scheduler.isDone()).isTrue();
  }

  @Test
  void shortJobsPreferIdleJvms() {
    var scheduler = new TestScheduler(List.of(job("A", 30), job("B", 5), job("C", 1)), 3);

    assertThat(Stream.generate(() -> scheduler.start(job -> job.name().equals("C"))).limit(3))
        .extracting(job -> job.orElseThrow().name())
        .containsExactly("A", "C", "B");
  }

  @Test
  void partsHaveSimilarDurationsAndContainEveryJobOnce() {
    var jobs = List.of(job("A", 10), job("B", 60), job("C", 20), job("D", 30), job("E", 1));

    assertThat(TestJob.part(jobs, 1, 2)).extracting(TestJob::name).containsExactly("B", "E");
    assertThat(TestJob.part(jobs, 2, 2)).extracting(TestJob::name).containsExactly("D", "C", "A");
    assertThat(TestJob.part(jobs, 1, 1)).containsExactlyInAnyOrderElementsOf(jobs);
  }

  private static List<String> startAll(TestScheduler scheduler) {
    return Stream.generate(() -> scheduler.start(_ -> false))
        .takeWhile(Optional::isPresent)
        .map(job -> job.orElseThrow().name())
        .toList();
  }

  private static TestJob job(String name, int seconds) {
    return new TestJob(Path.of("m"), List.of(name), Set.of(), Set.of(), seconds);
  }

  private static TestJob lab(String name, int seconds, String... locks) {
    return new TestJob(Path.of("m"), List.of(name), Set.of("lab"), Set.of(locks), seconds);
  }
}
