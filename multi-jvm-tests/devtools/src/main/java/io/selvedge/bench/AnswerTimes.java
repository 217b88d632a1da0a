// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.Await;
import io.selvedge.lab.Exec;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.Progress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Whole processes that ask the nodes of a lab, in turns with a JVM that begins and ends with the
 * same options; from the launcher on. They find their node by its settings, as on any host.
 *
 * @param manifests of the lab, the same for every build
 */
record AnswerTimes(Path manifests, Progress progress) implements Benchmark {
    private static final int TIMES = 15;

    /** Five JVMs that have just started keep two processors busy. */
    private static final Duration SETTLING = Duration.ofSeconds(30);

    /** A question, and how it has to end. */
    private record Typed(String id, String when, String line, ExitCode code) {}

    private static final List<Typed> QUESTIONS =
            List.of(
                    new Typed("status", "all is well", "status", ExitCode.DONE),
                    new Typed("explain", "all is well", "explain edge1 edge2", ExitCode.DONE),
                    new Typed("why-not", "all is well", "why-not edge1 edge2", ExitCode.DONE),
                    new Typed("apart", "no Community", "why-not edge1 edge3", ExitCode.FAILED),
                    new Typed(
                            "lostEcho",
                            "no such pod",
                            "explain edge1 10.244.2.99 --no-wait",
                            ExitCode.UNREACHABLE));

    /** They end where otherwise their first answer does. */
    private static final List<Typed> OF_THE_SILENT =
            List.of(
                    new Typed("silentStatus", "edge2 is silent", "status --no-wait", ExitCode.DONE),
                    new Typed(
                            "silentWhyNot",
                            "edge2 is silent",
                            "why-not edge1 edge2 --no-wait",
                            ExitCode.UNREACHABLE));

    private static final List<String> JVM =
            List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseCompactObjectHeaders",
                    "-Xshare:auto",
                    "-version");

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            Await.require(Duration.ofMinutes(2), "the edges cannot be asked", () -> answers(build));
            Await.pass(SETTLING);
            progress.print("the lab has converged, and is asked");
            var figures = new ArrayList<>(medians(build, QUESTIONS));
            var edge =
                    Long.toString(
                            LabSession.of(Checkout.LAB, progress)
                                    .open()
                                    .process("edge2")
                                    .pid()
                                    .orElseThrow());
            progress.print("the JVM of edge2 stands still");
            Exec.must(List.of("kill", "-STOP", edge), "");
            try {
                medians(build, OF_THE_SILENT).stream().skip(1).forEach(figures::add);
            } finally {
                Exec.must(List.of("kill", "-CONT", edge), "");
            }
            return figures;
        } finally {
            build.removeLab();
        }
    }

    private static List<Measurement> medians(Checkout build, List<Typed> questions) {
        return new Series(
                        build.name(),
                        Stream.generate(() -> ask(build, questions)).limit(TIMES).toList())
                .medians();
    }

    /** Edges begin their cluster plane after their tunnels. */
    private static boolean answers(Checkout build) {
        try {
            var _ = ask(build, QUESTIONS);
            return true;
        } catch (LabException notYet) {
            return false;
        }
    }

    private static List<Measurement> ask(Checkout build, List<Typed> questions) {
        var figures = new ArrayList<Measurement>();
        double jvm = seconds(() -> Exec.run(JVM, ""));
        figures.add(new Measurement("jvm", "a JVM that begins and ends", Unit.SECONDS, jvm));
        for (var question : questions) {
            double whole = seconds(() -> ask(build, question));
            var beyond = "  beyond that, %s: %s".formatted(question.when(), question.line());
            figures.add(new Measurement(question.id(), beyond, Unit.SECONDS, whole - jvm));
        }
        return figures;
    }

    private static void ask(Checkout build, Typed question) {
        var words = new ArrayList<>(List.of(build.file("selvedge").toString()));
        words.addAll(List.of(question.line().split(" ")));
        words.addAll(List.of("--config", LabSession.authorityConfig(Checkout.LAB).toString()));
        var result = Exec.run(words, "");
        if (result.code() != question.code().code()) {
            throw new LabException(
                    "'%s' ended with %d: %s"
                            .formatted(
                                    question.line(), result.code(), result.out() + result.err()));
        }
    }

    private static double seconds(Runnable work) {
        long start = System.nanoTime();
        work.run();
        return (System.nanoTime() - start) / 1e9;
    }
}
