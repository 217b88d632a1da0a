// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;

/** {@code selvedge bench footprint}: what an edge takes of its machine. Needs root. */
@Command(
        name = "footprint",
        description = "Memory, threads, processor time and jars of an edge of the demo, at rest.",
        footer = "  selvedge bench footprint --against HEAD~1 --rounds 5")
final class FootprintCommand extends BenchmarkCommand {
    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new EdgeFootprint(current.file("examples/demo"), progress);
    }
}
