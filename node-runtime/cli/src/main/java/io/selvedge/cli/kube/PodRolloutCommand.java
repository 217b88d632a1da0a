// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.kube.client.KubeApiClient;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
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
    private static final String DAEMON_SET = "/apis/apps/v1/namespaces/selvedge/daemonsets/cloud";
    private static final String HASH = "/metadata/annotations/selvedge.io~1hash";
    static final String OPERATOR_STATE = "/api/v1/namespaces/selvedge/configmaps/operator";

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
            var pods = new AgentPods(client);
            var previous = "";
            long lastProgress = System.nanoTime();
            while (true) {
                var daemonSet = client.send("GET", DAEMON_SET, null);
                var generation =
                        pods.fabric().at("/metadata/generation").asText()
                                + "/"
                                + daemonSet.at("/metadata/generation").asText();
                var operator = client.send("GET", OPERATOR_STATE, null).path("data");
                var state =
                        checkAuthority(client, daemonSet)
                                .orElse(
                                        operator.path("observed").asText().equals(generation)
                                                ? operator.path("state").asText()
                                                : "waiting for the operator to observe the change");
                if (!state.equals(previous)) {
                    out.println(state);
                }
                if (!state.split(";", 2)[0].equals(previous.split(";", 2)[0])) {
                    lastProgress = System.nanoTime();
                }
                previous = state;
                if (state.startsWith("all pods are up to date")) {
                    CommandResultPrinter.printNextSteps(
                            out, operator.path("notes").asText().lines().toArray(String[]::new));
                    return ExitCode.DONE.code();
                }
                if (System.nanoTime() - lastProgress >= TimeUnit.SECONDS.toNanos(seconds)) {
                    throw new CommandException(
                            ExitCode.FAILED,
                            "the rollout is stalled: %s; to undo it, run 'helm rollback' and then this command again"
                                    .formatted(state));
                }
                Thread.sleep(POLL_INTERVAL);
            }
        }
    }

    /** Describes a failing pod of the authority, and deletes that pod if it is outdated. */
    private Optional<String> checkAuthority(KubeApiClient client, JsonNode daemonSet)
            throws IOException {
        for (var pod : new AgentPods(client).cloudPods()) {
            for (var waiting : pod.json().path("status").findValues("waiting")) {
                var reason = waiting.path("reason").asText();
                if (!reason.matches(".*(BackOff|Err|Invalid).*")) {
                    continue;
                }
                if (!daemonSet.isMissingNode()
                        && !pod.json().at(HASH).equals(daemonSet.at("/spec/template" + HASH))) {
                    var _ = client.send("DELETE", pod.path(), null);
                    spec.commandLine().getErr().println("deleted the outdated pod " + pod.name());
                }
                return Optional.of(
                        "the authority's pod is not running; %s: see '%s logs %s'"
                                .formatted(
                                        reason, String.join(" ", cluster.kubectl()), pod.name()));
            }
        }
        return Optional.empty();
    }
}
