// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Defines the steps of the demo and runs them in order. After a failed step, diagnostics are saved
 * and the remaining steps still run, unless the lab could not be started. Any clear-text packet
 * fails the demo.
 */
final class Demo {
    private final ProgressPrinter progress;
    private final DemoContext context;
    private final List<DemoStep> steps;

    Demo(
            LabSession session,
            Path manifests,
            Duration outageDuration,
            List<String> restarts,
            ProgressPrinter progress) {
        this.progress = progress;
        this.context = new DemoContext(progress);
        this.steps =
                new ArrayList<>(
                        List.of(
                                new StartLabStep(session, manifests),
                                new RelayStep(),
                                new DirectPathStep(),
                                new PingMatrixStep(),
                                new NearestEndpointStep(),
                                new NearestDnsStep(false),
                                new CloudOutageStep(outageDuration),
                                new PodRestartStep(),
                                new NearestDnsStep(true),
                                new CloudRecoveryStep()));
        if (session.hasKubernetes()) {
            steps.add(new NewCommunityStep());
        }
        restarts.forEach(node -> steps.add(new NodeRestartStep(node)));
        steps.add(new ClearTextStep());
    }

    DemoReport run() {
        var diagnostics = new FailureDiagnostics(progress);
        var results = new ArrayList<DemoReport.Result>();
        for (var step : steps) {
            var result = run(step);
            results.add(result);
            if (!context.hasLab()) {
                return new DemoReport(results, -1, 0, 0);
            }
            if (!result.ok()) {
                diagnostics.recordFailure(context.lab(), results.size());
            }
        }
        diagnostics.close(context.lab());
        return new DemoReport(results, clearTextPackets(), context.sent(), context.lost());
    }

    private DemoReport.Result run(DemoStep step) {
        progress.print("--- " + step.name());
        long start = System.nanoTime();
        boolean ok = false;
        String detail;
        try {
            detail = step.run(context);
            ok = true;
        } catch (LabException failed) {
            if (Thread.currentThread().isInterrupted()) {
                throw failed;
            }
            detail = String.valueOf(failed.getMessage());
        } finally {
            context.killPingers();
        }
        double seconds = Math.round((System.nanoTime() - start) / 1e8) / 10.0;
        progress.print("%s  %s".formatted(ok ? "ok  " : "FAILED", detail));
        return new DemoReport.Result(step.name(), ok, seconds, detail);
    }

    private long clearTextPackets() {
        try {
            return ClearTextCounters.total(context.lab().counters().read());
        } catch (LabException unreadable) {
            return -1;
        }
    }
}
