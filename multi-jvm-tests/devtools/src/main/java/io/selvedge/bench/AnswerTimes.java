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
 * Measures the latency of diagnostic CLI commands against a lab, including the launcher. The time of an empty JVM run with the same options is measured in each round and subtracted. The commands locate their node through its configuration file, as on a real host.
 * @param manifests the lab's manifests, which are the same for every build
 */
record AnswerTimes(Path manifests, Progress progress) implements Benchmark {
    private static final int TIMES = 15;

    /**
     * The wait before measuring, because five newly started JVMs fully load two CPUs.
     */
    private static final Duration SETTLING = Duration.ofSeconds(30);

    /**
     * A CLI command to measure, the situation in which it runs, and its expected exit code.
     */
    private record Typed(String id, String when, String line, ExitCode code) {}

    private static final List<Typed> QUESTIONS =
            List.of(
                    new Typed("status", "healthy fabric", "status", ExitCode.DONE),
                    new Typed("explain", "healthy fabric", "explain edge1 edge2", ExitCode.DONE),
                    new Typed("why-not", "healthy fabric", "why-not edge1 edge2", ExitCode.DONE),
                    new Typed("apart", "no shared Community", "why-not edge1 edge3", ExitCode.FAILED),
                    new Typed(
                            "lostEcho",
                            "nonexistent pod",
                            "explain edge1 10.244.2.99 --no-wait",
                            ExitCode.UNREACHABLE));

    /**
     * The commands that are measured while edge2 is unresponsive. They use {@code --no-wait} to exit after their first answer.
     */
    private static final List<Typed> OF_THE_SILENT =
            List.of(
                    new Typed("silentStatus", "edge2 unresponsive", "status --no-wait", ExitCode.DONE),
                    new Typed(
                            "silentWhyNot",
                            "edge2 unresponsive",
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
            Await.require(Duration.ofMinutes(2), "the diagnostic commands did not return the expected results within two" + " minutes of starting the lab", () -> answers(build));
            Await.pass(SETTLING);
            progress.print("the lab has converged; measuring commands");
            var figures = new ArrayList<>(medians(build, QUESTIONS));
            var edge =
                    Long.toString(
                            LabSession.of(Checkout.LAB, progress)
                                    .open()
                                    .process("edge2")
                                    .pid()
                                    .orElseThrow());
            progress.print("suspending the JVM of edge2");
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

    /**
     * Returns whether all measured commands give their expected results yet. Edges join the Akka cluster only after their tunnels are established.
     */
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
        figures.add(new Measurement("jvm", "JVM start and exit", Unit.SECONDS, jvm));
        for (var question : questions) {
            double whole = seconds(() -> ask(build, question));
            var beyond = "  additional time, %s: %s".formatted(question.when(), question.line());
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
                    "command '%s' exited with unexpected code %d: %s"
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
