// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.InterruptGuard;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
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

    private enum Kind {
        CURRENT,
        EXISTING_BASELINE,
        TEMPORARY_BASELINE
    }

    private final String name;
    private final Path directory;
    private final Kind kind;

    private GitCheckout(String name, Path directory, Kind kind) {
        this.name = name;
        this.directory = directory;
        this.kind = kind;
    }

    /** Returns the Git checkout that contains the given directory. */
    public static GitCheckout containing(Path inside) {
        return containing(inside, Kind.CURRENT);
    }

    private static GitCheckout containing(Path inside, Kind kind) {
        var top = Path.of(git(inside, "rev-parse", "--show-toplevel"));
        return new GitCheckout(git(top, "describe", "--always", "--dirty"), top, kind);
    }

    /** Returns the Git checkout of the running build. */
    static GitCheckout current() {
        return containing(Path.of(System.getProperty("selvedge.dist", "")).toAbsolutePath());
    }

    /**
     * Returns the build to compare this one with. The caller must close the result.
     *
     * @param source the top directory of another checkout, which is used in place and keeps its
     *     build output, or else a Git revision for {@link #at}
     */
    GitCheckout baseline(String source) {
        return Files.isRegularFile(Path.of(source, "selvedge"))
                ? containing(Path.of(source), Kind.EXISTING_BASELINE)
                : at(source);
    }

    /**
     * Checks out a commit of the same repository into a temporary worktree. The caller must close
     * the result.
     *
     * @param commit any Git revision, such as a hash or {@code HEAD~3}
     */
    public GitCheckout at(String commit) {
        var hash = git(directory, "rev-parse", "--verify", "--short", commit + "^{commit}");
        try {
            var tree = Files.createTempDirectory("selvedge-" + hash + "-");
            var checkout = new GitCheckout(hash, tree, Kind.TEMPORARY_BASELINE);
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
                    "failed to create a temporary directory for the worktree of "
                            + hash
                            + ": "
                            + failure,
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
     * Runs a {@code selvedge} command with this checkout's launcher and returns its standard
     * output.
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
                        .formatted(
                                String.join(" ", arguments),
                                name,
                                result.code(),
                                String.join("\n", last)));
    }

    /** Runs a {@code selvedge lab} subcommand on the benchmark lab and returns its output. */
    String lab(String... arguments) {
        var command = Stream.concat(Stream.of("lab", "--lab", LAB), Stream.of(arguments));
        return selvedge(command.toArray(String[]::new));
    }

    /** Removes the benchmark lab, even if the current thread has been interrupted. */
    void removeLab() {
        InterruptGuard.runCleanup(() -> lab("down"));
    }

    /**
     * Builds the source tree and its class data sharing (CDS) archives, so that no measurement
     * includes that work.
     */
    void build() {
        selvedge("version");
        // Ignore the exit code. The launcher of an older commit has no 'build' command, but has
        // already created its CDS archives during 'version' above.
        ProcessRunner.run(List.of(file("selvedge").toString(), "build"), "");
    }

    /**
     * Removes the temporary worktree and its build output, even if the thread has been interrupted.
     * Does nothing for a checkout that is not temporary.
     */
    @Override
    public void close() {
        if (kind == Kind.TEMPORARY_BASELINE) {
            InterruptGuard.runCleanup(
                    () -> git(directory, "worktree", "remove", "--force", directory.toString()));
        }
    }

    private static String git(Path directory, String... arguments) {
        var command = new ArrayList<>(List.of("git", "-C", directory.toString()));
        command.addAll(List.of(arguments));
        var result = ProcessRunner.run(command, "");
        if (result.code() != 0) {
            throw new LabException(
                    "git failed in %s: %s".formatted(directory, result.err().strip()));
        }
        return result.out().strip();
    }
}
