// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.Progress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Defines the steps of the demo and runs them in order. After a failed step, diagnostics are saved and the remaining steps still run, unless the lab could not be started. Any clear-text packet fails the demo.
 */
final class Demo {
    private final Progress progress;
    private final DemoStage stage;
    private final List<DemoStep> steps;

    Demo(
            LabSession session,
            Path manifests,
            Duration cut,
            List<String> restarts,
            Progress progress) {
        this.progress = progress;
        this.stage = new DemoStage(progress);
        this.steps =
                new ArrayList<>(
                        List.of(
                                new BringUp(session, manifests),
                                new ByRelay(),
                                new TakeOver(),
                                new PingMatrix(),
                                new NearestFirst(),
                                new NearestName(false),
                                new WithoutCloud(cut),
                                new PodComesBack(),
                                new NearestName(true),
                                new CloudBack()));
        if (session.hasKubernetes()) {
            steps.add(new NewCommunity());
        }
        restarts.forEach(node -> steps.add(new Restart(node)));
        steps.add(new ClearText());
    }

    DemoReport run() {
        var autopsy = new FailureEvidence(progress);
        var results = new ArrayList<DemoReport.Result>();
        for (var step : steps) {
            var result = run(step);
            results.add(result);
            if (!stage.hasLab()) {
                return new DemoReport(results, -1, 0, 0);
            }
            if (!result.ok()) {
                autopsy.failed(stage.lab(), results.size());
            }
        }
        autopsy.close(stage.lab());
        return new DemoReport(results, clearTextPackets(), stage.sent(), stage.lost());
    }

    private DemoReport.Result run(DemoStep step) {
        progress.print("--- " + step.name());
        long start = System.nanoTime();
        boolean ok = false;
        String detail;
        try {
            detail = step.run(stage);
            ok = true;
        } catch (LabException failed) {
            if (Thread.currentThread().isInterrupted()) {
                throw failed;
            }
            detail = String.valueOf(failed.getMessage());
        } finally {
            stage.endPings();
        }
        double seconds = Math.round((System.nanoTime() - start) / 1e8) / 10.0;
        progress.print("%s  %s".formatted(ok ? "ok  " : "FAILED", detail));
        return new DemoReport.Result(step.name(), ok, seconds, detail);
    }

    private long clearTextPackets() {
        try {
            return ClearTextCounters.total(stage.lab().counters().read());
        } catch (LabException unreadable) {
            return -1;
        }
    }
}
