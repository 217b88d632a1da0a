// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Figure.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Exec;
import io.selvedge.lab.Interruptible;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.Progress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Whole processes that ask the nodes of a lab, in turns with a JVM that begins and ends with the
 * same options; from the launcher on. They find their node by its settings, as on any host.
 *
 * @param manifests of the lab, the same for every build
 */
record AnswerTimes(Path manifests, Progress progress) implements Benchmark {
    private static final String LAB = "bench";
    private static final int TIMES = 15;

    /** Five JVMs that have just started keep two processors busy. */
    private static final Duration SETTLING = Duration.ofSeconds(30);

    private static final List<List<String>> QUESTIONS =
            List.of(
                    List.of("status"),
                    List.of("explain", "edge1", "edge2"),
                    List.of("why-not", "edge1", "edge2"));

    private static final List<String> JVM =
            List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseCompactObjectHeaders",
                    "-Xshare:auto",
                    "-version");

    @Override
    public List<Figure> measure(Checkout build) {
        try {
            build.selvedge("lab", "--lab", LAB, "up", "-f", manifests.toString());
            if (!Await.until(Duration.ofMinutes(2), () -> answers(build))) {
                throw new LabException("the edges cannot be asked");
            }
            Await.pass(SETTLING);
            progress.print("the lab has converged, and is asked");
            var rounds = new ArrayList<List<Figure>>();
            for (int i = 0; i < TIMES; i++) {
                rounds.add(ask(build));
            }

            return new Series(build.name(), rounds).medians();
        } finally {
            Interruptible.tidy(() -> build.selvedge("lab", "--lab", LAB, "down"));
        }
    }

    /** Edges begin their cluster plane after their tunnels. */
    private static boolean answers(Checkout build) {
        try {
            var _ = ask(build);
            return true;
        } catch (LabException notYet) {
            return false;
        }
    }

    private static List<Figure> ask(Checkout build) {
        var figures = new ArrayList<Figure>();
        double jvm = seconds(() -> Exec.run(JVM, ""));
        figures.add(new Figure("jvm", "a JVM that begins and ends", Unit.SECONDS, jvm));
        for (var question : QUESTIONS) {
            var words = new ArrayList<>(question);
            words.addAll(List.of("--config", LabSession.authorityConfig(LAB).toString()));
            double whole = seconds(() -> build.selvedge(words.toArray(String[]::new)));
            var name = question.getFirst();
            var beyond = "  selvedge %s, beyond that".formatted(name);
            figures.add(new Figure(name, beyond, Unit.SECONDS, whole - jvm));
        }
        return figures;
    }

    private static double seconds(Runnable work) {
        long start = System.nanoTime();
        work.run();
        return (System.nanoTime() - start) / 1e9;
    }
}
