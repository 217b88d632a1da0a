// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.selvedge.testkit.runner.TestProgressEvent.Kind;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.platform.engine.CancellationToken;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherExecutionRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The main class of a {@link TestJvm}. It reads the selectors of one job from each line of standard
 * input, runs them with JUnit, and writes {@link TestProgressEvent}s to standard output.
 */
final class TestJvmMain implements TestExecutionListener {
  private static final FileOutputStream EVENTS = new FileOutputStream(FileDescriptor.out);
  private static final CancellationToken CANCELLATION = CancellationToken.create();
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(50);
  private static volatile boolean busy;

  private final TestPlan plan;
  private final String firstClass;

  private TestJvmMain(TestPlan plan, String firstClass) {
    this.plan = plan;
    this.firstClass = firstClass;
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    System.setIn(InputStream.nullInputStream());
    Thread test = null;
    for (String line; (line = input.readLine()) != null; ) {
      var selectors = List.of(line.split(" "));
      busy = true;
      test = Thread.ofPlatform().name("test").start(() -> run(selectors));
    }
    if (test != null && busy) { // The runner was interrupted, or a test hangs.
      cancel(test);
    }
    System.exit(0);
  }

  /** Interrupts the current test, and lets its class remove its lab. */
  private static void cancel(Thread test) throws InterruptedException {
    Thread.getAllStackTraces()
        .forEach((thread, stack) -> {
          System.out.println(thread);
          Stream.of(stack).forEach(frame -> System.out.println("\tat " + frame));
        });
    CANCELLATION.cancel();
    test.interrupt();
    test.join(CLEANUP_TIMEOUT);
    ProcessHandle.current().descendants().toList().forEach(ProcessHandle::destroyForcibly);
  }

  private static void run(List<String> selectors) {
    var firstClass = TestJob.simpleName(selectors.getFirst());
    try {
      var request = LauncherDiscoveryRequestBuilder.request();
      for (var selector : selectors) {
        request.selectors(DiscoverySelectors.selectClass(selector.replaceFirst("#.*", "")));
      }
      PostDiscoveryFilter methods = test -> FilterResult.includedIf(isSelected(test, selectors));
      var launcher = LauncherFactory.create();
      var plan = launcher.discover(request.filters(methods).build());
      launcher.execute(
          LauncherExecutionRequestBuilder.request(plan)
              .listeners(new TestJvmMain(plan, firstClass))
              .cancellationToken(CANCELLATION)
              .build());
    } catch (RuntimeException | Error failed) {
      failed.printStackTrace(System.out);
      send(new TestProgressEvent(Kind.FAILED, firstClass, "", describe(failed)));
    }
    busy = false;
    send(new TestProgressEvent(Kind.JOB_FINISHED, firstClass, "", ""));
  }

  private static boolean isSelected(TestDescriptor test, List<String> selectors) {
    if (!(test.getSource().orElse(null) instanceof MethodSource method)) {
      return true;
    }
    // The ancestors include the selected class, even if the test is nested or inherited.
    return test.getAncestors().stream()
        .flatMap(ancestor -> ancestor.getSource().stream())
        .anyMatch(source ->
            source instanceof ClassSource type
                && (selectors.contains(type.getClassName())
                    || selectors.contains(type.getClassName() + "#" + method.getMethodName())));
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (isTopLevelClass(test)) {
      send(Kind.CLASS_STARTED, test, "");
    } else if (test.isTest()) {
      System.out.printf("%n--- %tT %s%n", System.currentTimeMillis(), test.getDisplayName());
    }
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    var tests = plan.getDescendants(test).stream().filter(TestIdentifier::isTest).toList();
    (tests.isEmpty() ? List.of(test) : tests).forEach(each -> send(Kind.SKIPPED, each, reason));
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    var thrown = result.getThrowable();
    thrown.ifPresent(failure -> failure.printStackTrace(System.out));
    switch (result.getStatus()) {
      case SUCCESSFUL -> {
        if (test.isTest()) {
          send(Kind.PASSED, test, "");
        }
      }
      case ABORTED -> executionSkipped(test, thrown.map(Throwable::getMessage).orElse(""));
      case FAILED -> send(Kind.FAILED, test, thrown.map(TestJvmMain::describe).orElse(""));
    }
    if (isTopLevelClass(test)) {
      send(Kind.CLASS_FINISHED, test, "");
    }
  }

  private boolean isTopLevelClass(TestIdentifier test) {
    return plan.getParent(test).filter(plan.getRoots()::contains).isPresent();
  }

  private void send(Kind kind, TestIdentifier test, String detail) {
    var path =
        Stream.iterate(Optional.of(test), Optional::isPresent, each -> plan.getParent(each.get()));
    var testClass = firstClass;
    var method = "";
    for (var source : path.flatMap(each -> each.get().getSource().stream()).toList()) {
      if (source instanceof MethodSource each) {
        method = each.getMethodName();
      } else if (source instanceof ClassSource each) {
        testClass = TestJob.simpleName(each.getClassName());
      }
    }
    send(new TestProgressEvent(kind, testClass, method, detail));
  }

  private static void send(TestProgressEvent event) {
    try {
      synchronized (System.out) { // so that the event does not split a line of a test
        EVENTS.write((event.encode() + "\n").getBytes(UTF_8));
      }
    } catch (IOException runnerExited) {
      // The main thread is about to cancel the job.
    }
  }

  /** Returns the place of a failure, its message, and the messages of its causes. */
  private static String describe(Throwable failure) {
    var lines = new ArrayList<String>();
    Stream.of(failure.getStackTrace())
        .filter(frame ->
            frame.getClassName().matches(".*(Test|IT|Properties|Simulation|Contract)(\\$.*)?"))
        .filter(frame -> frame.getClassName().startsWith("io.selvedge."))
        .findFirst()
        .ifPresent(
            frame -> lines.add("at %s:%d".formatted(frame.getFileName(), frame.getLineNumber())));
    Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
        .limit(4)
        .map(cause ->
            cause instanceof AssertionError && cause.getMessage() != null
                ? cause.getMessage().strip()
                : cause.toString())
        .filter(message -> !String.join("\n", lines).contains(message))
        .forEachOrdered(lines::add);
    return String.join("\n", lines);
  }
}
