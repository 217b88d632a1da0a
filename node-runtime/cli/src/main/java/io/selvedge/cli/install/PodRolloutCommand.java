// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.kube.ProgressPoller;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.kube.model.AgentRollingUpdate.RolloutPhase;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code selvedge rollout}, which follows the rolling update of Selvedge's pods. */
@Command(
        name = "rollout",
        description = {
            "Wait until all Selvedge pods in a Kubernetes cluster are up to date.",
            "If the authority's pod fails and is outdated, the command deletes it, because the"
                    + " operator runs in that pod and cannot replace it."
        },
        footer = {"  selvedge rollout", "  selvedge rollout 600"})
public final class PodRolloutCommand implements Callable<Integer> {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private KubernetesOptions cluster = new KubernetesOptions();

    @Parameters(
            arity = "0..1",
            paramLabel = "SECONDS",
            description =
                    "Exit with 1 after this time without progress (default: ${DEFAULT-VALUE}).")
    private int seconds = 300;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var out = spec.commandLine().getOut();
        try (var client = cluster.connect()) {
            var _ = new AgentPodClient(client).fabric();
            var installation = new InstallKubernetesClient(client);
            var poller =
                    new ProgressPoller(POLL_INTERVAL, Duration.ofSeconds(seconds), out::println);
            while (true) {
                var facts = installation.readProgress();
                installation.deleteFailingOutdatedPods(facts, spec.commandLine().getErr()::println);
                var rollout = InstallProgress.rolloutState(facts);
                var state = rollout.message();
                if (rollout.phase() != RolloutPhase.UPDATING) {
                    CommandResultPrinter.print(
                            out,
                            state,
                            InstallProgress.operatorNotes(facts).toArray(String[]::new));
                    return ExitCode.DONE.code();
                }
                if (!poller.pauseUnlessStalled(state)) {
                    throw new CommandException(
                            ExitCode.FAILED,
                            "the rollout is stalled: %s; to undo it, run 'helm rollback' and then this command again"
                                    .formatted(state));
                }
            }
        }
    }
}
