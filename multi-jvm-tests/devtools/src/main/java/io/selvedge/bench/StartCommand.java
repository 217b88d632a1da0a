// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;

/** {@code selvedge bench start}: how long commands take that have next to nothing to do. */
@Command(
        name = "start",
        description = "Time from calling a command until it has ended, with little to do.",
        footer = "  selvedge bench start --against HEAD~1 --rounds 20")
final class StartCommand extends BenchmarkCommand {
    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new CommandStart();
    }
}
