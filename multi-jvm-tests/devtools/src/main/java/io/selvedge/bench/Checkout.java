// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Exec;
import io.selvedge.lab.Interruptible;
import io.selvedge.lab.LabException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A Selvedge source tree that is run through its own launcher script, which builds the tree when necessary. It is either the tree of the running build, or an earlier commit in a temporary Git worktree that {@link #close} removes.
 */
public final class Checkout implements AutoCloseable {
    private static final int LAST_WORDS = 20;

    /** The name of the lab that all benchmarks use. */
    static final String LAB = "bench";

    private final String name;
    private final Path folder;
    private final boolean temporary;

    private Checkout(String name, Path folder, boolean temporary) {
        this.name = name;
        this.folder = folder;
        this.temporary = temporary;
    }

    /**
     * Returns the Git checkout that contains the given directory.
     */
    public static Checkout around(Path inside) {
        var top = Path.of(git(inside, "rev-parse", "--show-toplevel"));
        return new Checkout(git(top, "describe", "--always", "--dirty"), top, false);
    }

    /**
     * Returns the Git checkout of the running build.
     */
    static Checkout current() {
        return around(Path.of(System.getProperty("selvedge.dist", "")).toAbsolutePath());
    }

    /**
     * Checks out a commit of the same repository into a temporary worktree. The caller must close the result.
     * @param commit any Git revision, such as a hash or {@code HEAD~3}
     */
    public Checkout at(String commit) {
        var hash = git(folder, "rev-parse", "--verify", "--short", commit + "^{commit}");
        try {
            var tree = Files.createTempDirectory("selvedge-" + hash + "-");
            var former = new Checkout(hash, tree, true);
            boolean done = false;
            try {
                git(folder, "worktree", "add", "--detach", tree.toString(), hash);
                done = true;
                return former;
            } finally {
                if (!done) {
                    former.close();
                }
            }
        } catch (IOException full) {
            throw new LabException("failed to create a temporary directory for the worktree of " + hash + ": " + full, full);
        }
    }

    /**
     * Returns the name of the checked-out commit, with the suffix {@code -dirty} if files have been modified.
     */
    public String name() {
        return name;
    }

    boolean isFormer() {
        return temporary;
    }

    public Path file(String path) {
        return folder.resolve(path);
    }

    /**
     * Runs a {@code selvedge} command with this checkout's launcher and returns its standard output.
     * @throws LabException if the command fails; the message includes its last lines of output
     */
    public String selvedge(String... arguments) {
        var command = new ArrayList<>(List.of(file("selvedge").toString()));
        command.addAll(List.of(arguments));
        var result = Exec.run(command, "");
        if (result.code() == 0) {
            return result.out();
        }
        var said = (result.out() + result.err()).lines().toList();
        var last = said.subList(Math.max(0, said.size() - LAST_WORDS), said.size());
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
        Interruptible.tidy(() -> lab("down"));
    }

    /**
     * Builds the source tree and its class data sharing (CDS) archives, so that no measurement includes that work.
     */
    void build() {
        selvedge("version");
        // An older launcher has already created all archives at this point, and rejects this
        // command.
        Exec.run(List.of(file("selvedge").toString(), "build"), "");
    }

    /**
     * Removes the temporary worktree and its build output, even if the thread has been interrupted. Does nothing for a checkout that is not temporary.
     */
    @Override
    public void close() {
        if (temporary) {
            Interruptible.tidy(
                    () -> git(folder, "worktree", "remove", "--force", folder.toString()));
        }
    }

    private static String git(Path folder, String... arguments) {
        var command = new ArrayList<>(List.of("git", "-C", folder.toString()));
        command.addAll(List.of(arguments));
        var result = Exec.run(command, "");
        if (result.code() != 0) {
            throw new LabException("git failed in %s: %s".formatted(folder, result.err().strip()));
        }
        return result.out().strip();
    }
}
