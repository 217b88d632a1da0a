// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.selvedge.testkit.runner.TestProgressEvent.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A JVM that runs the jobs of one module, one at a time. Not thread-safe. */
final class TestJvm implements AutoCloseable {
  /** A string, because the runner does not have JUnit on its class path. */
  private static final String MAIN_CLASS = "io.selvedge.testkit.runner.TestJvmMain";

  private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(1);

  private final Path module;
  private final Path logs;
  private final Process process;
  private final BlockingQueue<TestProgressEvent> events = new LinkedBlockingQueue<>();
  private final Thread reader;
  private volatile String currentClass;

  /**
   * Starts a JVM for a job, in the directory of the job's module.
   *
   * @param logs the directory in which each class gets a file with its output
   */
  TestJvm(TestJob job, List<String> options, Path logs) throws IOException {
    this.module = job.module();
    this.logs = logs;
    this.currentClass = job.name();
    var build = module.toAbsolutePath().resolve("target/quick/target");
    var libraries = Files.readString(build.resolve("test.classpath")).strip();
    // Ctrl-C does not reach a new session. The JVM notices the end of its input instead, and
    // removes the lab that it has started.
    var command = new ArrayList<String>();
    if (System.getProperty("os.name").equals("Linux")) {
      command.add("setsid");
    }
    command.add(System.getProperty("java.home") + "/bin/java");
    command.addAll(options);
    command.addAll(
        List.of("-cp", "%1$s/test-classes:%1$s/classes:%2$s".formatted(build, libraries)));
    command.add(MAIN_CLASS);
    process =
        new ProcessBuilder(command).directory(module.toFile()).redirectErrorStream(true).start();
    reader = Thread.ofPlatform().daemon().start(this::readOutput);
  }

  Path module() {
    return module;
  }

  /**
   * Runs a job and passes its events to the listener. A JVM that exits, or that reports nothing
   * within the timeout, is reported as a failure of the current class.
   *
   * @return whether nothing failed; otherwise the JVM must not be used again
   */
  boolean run(TestJob job, Duration timeout, Consumer<TestProgressEvent> listener)
      throws IOException, InterruptedException {
    currentClass = job.name();
    process.outputWriter(UTF_8).append(String.join(" ", job.selectors())).append('\n').flush();
    boolean passed = true;
    long deadline = System.nanoTime() + timeout.toNanos();
    while (System.nanoTime() - deadline < 0) {
      boolean alive = process.isAlive();
      var event = events.poll(1, TimeUnit.SECONDS);
      if (event == null && !alive) {
        return fail(job, "the test JVM exited with code " + process.exitValue(), listener);
      } else if (event != null && event.kind() == Kind.JOB_FINISHED) {
        return passed;
      } else if (event != null) {
        passed &= event.kind() != Kind.FAILED;
        deadline = System.nanoTime() + timeout.toNanos();
        listener.accept(event);
      }
    }
    var message =
        "no test finished for %d s; the log has a thread dump".formatted(timeout.toSeconds());
    return fail(job, message, listener);
  }

  private boolean fail(TestJob job, String reason, Consumer<TestProgressEvent> listener) {
    listener.accept(new TestProgressEvent(Kind.FAILED, currentClass, "", reason));
    job.selectors().stream()
        .map(TestJob::simpleName)
        .dropWhile(name -> !name.equals(currentClass))
        .filter(name -> !name.equals(currentClass))
        .map(name -> new TestProgressEvent(Kind.SKIPPED, name, "", currentClass + " ended its JVM"))
        .forEach(listener);
    return false;
  }

  private void readOutput() {
    try (var output = process.inputReader(UTF_8)) {
      for (String line; (line = output.readLine()) != null; ) {
        var event = TestProgressEvent.decode(line);
        var text = TestProgressEvent.outputOf(line);
        if (event.isEmpty() || !text.isEmpty()) {
          var log = logs.resolve(currentClass + ".log");
          Files.writeString(log, text + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
        event
            .filter(each -> each.kind() == Kind.CLASS_STARTED)
            .ifPresent(each -> currentClass = each.testClass());
        event.ifPresent(events::add);
      }
    } catch (IOException failed) {
      events.add(
          new TestProgressEvent(
              Kind.FAILED, currentClass, "", "failed to save the output: " + failed));
      process.destroy();
    }
  }

  @Override
  public void close() {
    try {
      process.getOutputStream().close();
      if (process.waitFor(EXIT_TIMEOUT)) {
        reader.join(Duration.ofSeconds(1));
        return;
      }
    } catch (IOException exited) {
      // The JVM has closed its input.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }
}
