// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.mutation;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * Compiles each mutant separately, runs its test or the tests of the core against it in a new JVM, and prints the test that caught it. Run it with {@code ./selvedge mutations [REGEX]}. Exits with status 1 if a mutant survives.
 */
public final class Mutations {
    static final Path LIST =
            Path.of("multi-jvm-tests/simulator/src/test/resources/mutations/mutants.txt");
    private static final long MINUTES_MAX = 5;

    private final Path project;
    private final String classpath;

    private Mutations(Path project, String classpath) {
        this.project = project;
        this.classpath = classpath;
    }

    /**
     * The result of testing one mutant. {@code by} describes the test that caught the mutant, and is empty if the mutant survived.
     */
    private record Fate(String by, long seconds) {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        var project = Path.of("../..").toRealPath();
        var wanted = Pattern.compile(arguments.length == 0 ? "" : arguments[0]);
        var mutations = new Mutations(project, System.getProperty("java.class.path"));
        var mutants =
                Mutant.read(project.resolve(LIST)).stream()
                        .filter(mutant -> wanted.matcher(mutant.name()).find())
                        .toList();
        var sound = new HashSet<@Nullable Path>();
        int caught = 0;
        for (var mutant : mutants) {
            var failing = sound.add(mutant.test()) ? mutations.run(null, mutant.test()).by() : "";
            if (!failing.isEmpty()) {
                System.out.println(
                        "this test fails without a mutant, so it would appear to" + " catch every mutant; fix it first: " + failing);
                System.exit(1);
            }
            var fate = mutations.run(mutant, mutant.test());
            print(mutant, fate);
            caught += fate.by().isEmpty() ? 0 : 1;
        }
        System.out.printf("%d of %d mutants caught%n", caught, mutants.size());
        System.exit(caught == mutants.size() ? 0 : 1);
    }

    private static void print(Mutant mutant, Fate fate) {
        System.out.printf(
                "%-34s %4d s  %s%n",
                mutant.name(), fate.seconds(), fate.by().isEmpty() ? "SURVIVED" : fate.by());
    }

    /**
     * Runs the tests against a mutant, or against the unmodified code if the mutant is null.
     */
    private Fate run(@Nullable Mutant mutant, @Nullable Path test)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        var folder = Files.createTempDirectory("mutant");
        try {
            if (mutant != null) {
                compile(mutant, folder);
            }
            var by = caughtBy(folder, test);
            return new Fate(by, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start));
        } finally {
            delete(folder);
        }
    }

    private void compile(Mutant mutant, Path folder) throws IOException {
        var source = folder.resolve("source").resolve(mutant.file().getFileName().toString());
        Files.createDirectories(folder.resolve("source"));
        Files.createDirectories(folder.resolve("classes"));
        Files.writeString(source, mutant.source(project));
        int answer =
                ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-nowarn",
                                "-parameters",
                                "-cp",
                                classpath,
                                "-d",
                                folder.resolve("classes").toString(),
                                source.toString());
        if (answer != 0) {
            throw new IOException("mutant " + mutant.name() + " does not compile");
        }
    }

    /**
     * Returns the first failing test, or an empty string if all tests pass. A run that times out also catches the mutant.
     */
    private String caughtBy(Path folder, @Nullable Path test)
            throws IOException, InterruptedException {
        var said = folder.resolve("output");
        var place =
                test == null
                        ? List.of("multi-jvm-tests/simulator", "")
                        : List.of(test.toString().split("/src/test/java/", 2));
        var command =
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-cp",
                        folder.resolve("classes") + File.pathSeparator + classpath,
                        Killers.class.getName(),
                        place.getLast().replace(".java", "").replace('/', '.'));
        var process =
                new ProcessBuilder(command)
                        .directory(project.resolve(place.getFirst()).toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(said.toFile())
                        .start();
        if (!process.waitFor(MINUTES_MAX, TimeUnit.MINUTES)) {
            process.destroyForcibly().waitFor();
            return "timed out";
        }
        return switch (process.exitValue()) {
            case Killers.ALL_PASSED -> "";
            case Killers.CAUGHT ->
                    Files.readString(said)
                            .lines()
                            .filter(line -> line.startsWith(Killers.MARK))
                            .map(line -> line.substring(Killers.MARK.length()))
                            .findFirst()
                            .orElseThrow();
            default -> throw new IOException(Files.readString(said));
        };
    }

    private static void delete(Path folder) throws IOException {
        try (var files = Files.walk(folder)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
