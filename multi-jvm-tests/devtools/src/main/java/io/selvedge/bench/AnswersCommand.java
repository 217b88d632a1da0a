// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;

/** {@code selvedge bench answers}: how long people wait for what a fabric says. Needs root. */
@Command(
        name = "answers",
        description = "Time that questions about the demo take, beyond the start of a JVM.",
        footer = "  selvedge bench answers --rounds 1")
final class AnswersCommand extends BenchmarkCommand {
    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new AnswerTimes(current.file("examples/demo"), progress);
    }
}
