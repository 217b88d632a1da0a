// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import io.selvedge.testkit.runner.TestProgressEvent.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs compiled test classes for {@code ./selvedge test}, from the root of the checkout. The
 * arguments are the source files of the classes, and {@code -D} options for the tests. Exits with 0
 * only if a test ran and none failed.
 */
final class TestRunner {
  private static final Path ROOT = Path.of("").toAbsolutePath();
  private static final Path LOGS = Path.of("target/test-logs");
  private static final String DURATIONS = "test-durations.properties";
  private static final int MAX_SLOTS = 12;

  /** The width of the terminal, or 0 if standard error is not a terminal. */
  private final int columns = Integer.getInteger("runner.columns", 0);

  private final long start =
      System.nanoTime() - TimeUnit.SECONDS.toNanos(Integer.getInteger("runner.elapsed", 0));
  private final TestReport report = new TestReport();
  private Duration nextProgress = elapsed().plusMinutes(1);

  public static void main(String[] args) throws IOException, InterruptedException {
    var properties = Stream.of(args).filter(each -> each.startsWith("-D")).toList();
    var sources = Stream.of(args).filter(each -> !each.startsWith("-D")).toList();
    System.exit(new TestRunner().run(sources, properties) ? 0 : 1);
  }

  private boolean run(List<String> sources, List<String> properties)
      throws IOException, InterruptedException {
    var part = System.getProperty("runner.part", "1/1").split("/", 2);
    var jobs =
        TestJob.part(
            TestJob.read(sources, expectedDurations()),
            Integer.parseInt(part[0]),
            Integer.parseInt(part[1]));
    var selectors = jobs.stream().flatMap(job -> job.selectors().stream()).toList();
    Files.createDirectories(LOGS);
    for (var selector : selectors) {
      Files.deleteIfExists(LOGS.resolve(TestJob.simpleName(selector) + ".log"));
    }
    var finished = ConcurrentHashMap.<String>newKeySet();
    // Two slots per core, because tests spend about half of their time waiting.
    int slots = Math.min(MAX_SLOTS, 2 * Runtime.getRuntime().availableProcessors());
    var pool =
        new ParallelTestExecutor(
            new TestScheduler(jobs, slots),
            job -> jvmOptions(job, properties),
            LOGS,
            // A single class hides no other results, and may be a long benchmark.
            job -> sources.size() == 1 ? Duration.ofDays(1) : hangTimeout(job),
            event -> {
              report.add(event, elapsed());
              if (event.kind() == Kind.CLASS_FINISHED || event.kind() == Kind.JOB_FINISHED) {
                finished.add(event.testClass());
              }
            });
    try (var timer = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          timer.scheduleWithFixedDelay(
              () -> printProgress(finished.size(), selectors.size()), 0, 1, TimeUnit.SECONDS);
      pool.run();
    }
    System.err.print(columns > 0 ? "\r\033[K" : "");
    Files.write(Path.of("target", DURATIONS), report.durations());
    if (sources.size() == 1 && report.isSuccess()) {
      System.out.println("The output of the class is in target/test-logs.");
    }
    report.summary(System.getProperty("runner.replay", ""), elapsed()).forEach(System.out::println);
    return report.isSuccess();
  }

  /** Rewrites one line on a terminal. Elsewhere, prints lines at growing intervals. */
  private void printProgress(int finished, int all) {
    var now = elapsed();
    var line =
        "selvedge: [%d:%02d] %d of %d classes, %s"
            .formatted(now.toMinutes(), now.toSecondsPart(), finished, all, report.progress());
    if (columns > 0) {
      System.err.print("\r\033[K" + TestReport.shorten(line, Math.max(20, columns - 1)));
    } else if (now.compareTo(nextProgress) >= 0) {
      System.err.println(line);
      nextProgress = now.plusSeconds(Math.max(60, now.toSeconds() / 5));
    }
  }

  /** Returns the time after which a test counts as hung, even on a much slower host. */
  private static Duration hangTimeout(TestJob job) {
    return Duration.ofMinutes(10).plusSeconds(3L * job.seconds());
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - start);
  }

  private static Map<String, Integer> expectedDurations() throws IOException {
    var durations = new HashMap<String, Integer>();
    for (var line : Files.readAllLines(Path.of("multi-jvm-tests", DURATIONS))) {
      var fields = line.split("=", 2);
      durations.put(fields[0], Integer.parseInt(fields[1]));
    }
    return durations;
  }

  private static List<String> jvmOptions(TestJob job, List<String> properties) {
    var config = ROOT.resolve(".mvn/tests");
    var options = new ArrayList<String>();
    options.add("@" + config.resolve("jvm.options"));
    options.add("-Djava.util.logging.config.file=" + config.resolve("logging.properties"));
    options.add("-Dlogback.configurationFile=" + config.resolve("logback-test.xml"));
    if (job.module().endsWith("simulator")) {
      options.add("-XX:TieredStopAtLevel=4"); // Only simulations are long enough for C2.
    }
    boolean labs = job.module().endsWith("acceptance") || job.module().endsWith("kubernetes");
    if (labs || job.module().endsWith("drivers") || job.module().endsWith("edge")) {
      options.add("-Dselvedge.dist=" + ROOT.resolve("target/dist")); // has the ESP plugin
    }
    if (labs) {
      options.add("-Dselvedge.lab.stretch=3");
    }
    options.addAll(properties);
    return options;
  }
}
