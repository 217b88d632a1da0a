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
 * A source tree of Selvedge, run by its own launcher, which builds it when it has to: the one of
 * this build, or a former commit's in a git worktree that {@link #close} removes.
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

    /** The source tree that a folder is in. */
    public static Checkout around(Path inside) {
        var top = Path.of(git(inside, "rev-parse", "--show-toplevel"));
        return new Checkout(git(top, "describe", "--always", "--dirty"), top, false);
    }

    /** The source tree of the build that runs. */
    static Checkout current() {
        return around(Path.of(System.getProperty("selvedge.dist", "")).toAbsolutePath());
    }

    /** The same tree at a commit, by any name that git knows it by: a hash, {@code HEAD~3}. */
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
            throw new LabException("no folder for the worktree of " + hash + ": " + full, full);
        }
    }

    /** The commit, with {@code -dirty} where files differ from it. */
    public String name() {
        return name;
    }

    boolean isFormer() {
        return temporary;
    }

    public Path file(String path) {
        return folder.resolve(path);
    }

    /** What a command prints. One that fails throws, with its last lines. */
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
                "'selvedge %s' of %s ended with %d:%n%s"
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

    /** Builds the tree and its class archives, so that no measurement includes that work. */
    void build() {
        selvedge("version");
        // An older launcher has recorded all archives by now, and rejects this command.
        Exec.run(List.of(file("selvedge").toString(), "build"), "");
    }

    /** Removes the worktree and its build, also when an interrupt is pending. */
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
            throw new LabException("git in %s: %s".formatted(folder, result.err().strip()));
        }
        return result.out().strip();
    }
}
