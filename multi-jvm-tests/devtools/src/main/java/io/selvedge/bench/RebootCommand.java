// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code selvedge bench reboot}: how soon the pods of an edge that lost its power are reached
 * again.
 */
@Command(
        name = "reboot",
        description = "Time from the start of a rebooted edge until its pods answer.",
        footer = "  selvedge bench reboot --against HEAD~1")
final class RebootCommand extends BenchmarkCommand {
    @Option(
            names = "--busy",
            paramLabel = "N",
            description =
                    "Processes that do nothing but work, beside it (default: ${DEFAULT-VALUE}).")
    private int busy = 2;

    @Override
    Benchmark benchmark(Checkout current, Progress progress) {
        return new EdgeReboot(current.file("examples/demo"), busy);
    }
}
