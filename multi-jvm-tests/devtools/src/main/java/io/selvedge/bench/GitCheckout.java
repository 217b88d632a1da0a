// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.CtrlCCleanupHook;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A Selvedge source tree that is run through its own launcher script, which builds the tree when
 * necessary. It is the tree of the running build, another checkout, or an earlier commit in a
 * temporary Git worktree that {@link #close} removes.
 */
public final class GitCheckout implements AutoCloseable {
  private static final int ERROR_TAIL_LINES = 20;

  /** The name of the lab that all benchmarks use. */
  static final String LAB = "bench";

  private final String name;
  private final Path directory;
  private final boolean temporary;

  private GitCheckout(String name, Path directory, boolean temporary) {
    this.name = name;
    this.directory = directory;
    this.temporary = temporary;
  }

  /** Returns the Git checkout that contains the given directory. */
  public static GitCheckout containing(Path inside) {
    var top = Path.of(git(inside, "rev-parse", "--show-toplevel"));
    return new GitCheckout(git(top, "describe", "--always", "--dirty"), top, false);
  }

  /** Returns the Git checkout of the running build. */
  static GitCheckout current() {
    return containing(Path.of(System.getProperty("selvedge.dist", "")).toAbsolutePath());
  }

  /**
   * Returns the build to compare this one with. The caller must close the result.
   *
   * @param source the top directory of another checkout, which is used in place and keeps its build
   *     output, or else a Git revision for {@link #at}
   */
  GitCheckout baseline(String source) {
    return Files.isRegularFile(Path.of(source, "selvedge"))
        ? containing(Path.of(source))
        : at(source);
  }

  /**
   * Checks out a commit of the same repository into a temporary worktree. The caller must close the
   * result.
   *
   * @param commit any Git revision, such as a hash or {@code HEAD~3}
   */
  public GitCheckout at(String commit) {
    var hash = git(directory, "rev-parse", "--verify", "--short", commit + "^{commit}");
    try {
      var tree = Files.createTempDirectory("selvedge-" + hash + "-");
      var checkout = new GitCheckout(hash, tree, true);
      boolean done = false;
      try {
        git(directory, "worktree", "add", "--detach", tree.toString(), hash);
        done = true;
        return checkout;
      } finally {
        if (!done) {
          checkout.close();
        }
      }
    } catch (IOException failure) {
      throw new LabException(
          "failed to create a temporary directory for the worktree of " + hash + ": " + failure,
          failure);
    }
  }

  /**
   * Returns the name of the checked-out commit, with the suffix {@code -dirty} if files have been
   * modified.
   */
  public String name() {
    return name;
  }

  public Path file(String path) {
    return directory.resolve(path);
  }

  /**
   * Runs a {@code selvedge} command with this checkout's launcher and returns its standard output.
   *
   * @throws LabException if the command fails; the message includes its last lines of output
   */
  public String selvedge(String... arguments) {
    var command = new ArrayList<>(List.of(file("selvedge").toString()));
    command.addAll(List.of(arguments));
    var result = ProcessRunner.run(command, "");
    if (result.code() == 0) {
      return result.out();
    }
    var output = (result.out() + result.err()).lines().toList();
    var last = output.subList(Math.max(0, output.size() - ERROR_TAIL_LINES), output.size());
    throw new LabException(
        "'selvedge %s' of build %s exited with code %d:%n%s"
            .formatted(String.join(" ", arguments), name, result.code(), String.join("\n", last)));
  }

  /** Runs a {@code selvedge lab} subcommand on the benchmark lab and returns its output. */
  String lab(String... arguments) {
    var command = Stream.concat(Stream.of("lab", "--lab", LAB), Stream.of(arguments));
    return selvedge(command.toArray(String[]::new));
  }

  /** A measurement in a running lab. */
  interface LabMeasurement {
    List<BenchmarkMeasurement> measure(Lab lab) throws IOException;
  }

  /** Starts the benchmark lab from the given manifests, measures it and removes it. */
  List<BenchmarkMeasurement> measureLab(
      Path manifests, ProgressPrinter progress, LabMeasurement measurement, String... options) {
    if (LabLifecycleManager.isUp(LAB)) {
      throw new LabException(
          "another benchmark is running; wait for it, or run 'selvedge lab down --lab %s'"
              .formatted(LAB));
    }
    try {
      lab(
          Stream.concat(Stream.of("up", "-f", manifests.toString()), Stream.of(options))
              .toArray(String[]::new));
      return measurement.measure(LabLifecycleManager.of(LAB, progress).open());
    } catch (IOException failed) {
      throw new LabException("the benchmark failed: " + failed, failed);
    } finally {
      removeLab();
    }
  }

  /** Removes the benchmark lab, even if the current thread has been interrupted. */
  void removeLab() {
    CtrlCCleanupHook.runCleanup(() -> lab("down"));
  }

  /**
   * Builds the source tree and its class data sharing (CDS) archives, so that no measurement
   * includes that work.
   */
  void build() {
    selvedge("build");
  }

  /**
   * Removes the temporary worktree and its build output, even if the thread has been interrupted.
   * Does nothing for a checkout that is not temporary.
   */
  @Override
  public void close() {
    if (temporary) {
      CtrlCCleanupHook.runCleanup(
          () -> git(directory, "worktree", "remove", "--force", directory.toString()));
    }
  }

  private static String git(Path directory, String... arguments) {
    var command = new ArrayList<>(List.of("git", "-C", directory.toString()));
    command.addAll(List.of(arguments));
    var result = ProcessRunner.run(command, "");
    if (result.code() != 0) {
      throw new LabException("git failed in %s: %s".formatted(directory, result.err().strip()));
    }
    return result.out().strip();
  }
}
