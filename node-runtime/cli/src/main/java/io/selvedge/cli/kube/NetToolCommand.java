// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.kube.client.KubeApiClient;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code selvedge net-tool}, which starts a debugging pod on a node. */
@Command(
        name = "net-tool",
        description =
                "Start a debugging pod with bash, ip, ss, nft and fping on a Kubernetes node.",
        footer = {"  selvedge net-tool edge1", "  selvedge net-tool edge1 --host"})
public final class NetToolCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final String TEMPLATE =
            """
            {"apiVersion": "v1", "kind": "Pod",
             "metadata": {"labels": {"app.kubernetes.io/component": "net-tool"}},
             "spec": {"automountServiceAccountToken": false, "tolerations": [{"operator": "Exists"}],
              "containers": [{"name": "tools", "imagePullPolicy": "IfNotPresent",
               "command": ["bash", "-c", "trap exit TERM; sleep infinity & wait"],
               "securityContext": {"runAsUser": 0, "readOnlyRootFilesystem": true,
                "capabilities": {"drop": ["ALL"], "add": ["NET_RAW"]}}}]}}
            """;

    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private KubernetesOptions cluster = new KubernetesOptions();
    @Mixin private DryRunOption dryRun = new DryRunOption();

    @Parameters(paramLabel = "NODE", description = "Name of the Kubernetes node.")
    private String node = "";

    @Option(names = "--host", description = "Use the network of the node's host.")
    private boolean host;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var name = "net-tool-" + node;
        var path = AgentPods.PATH + "/" + name;
        var out = spec.commandLine().getOut();
        var kubectl = String.join(" ", cluster.kubectl());
        try (var client = cluster.connect()) {
            var workloads = new AgentPods(client).fabric().at("/spec/workloads");
            if (!node.matches("[a-z0-9][a-z0-9.-]*")
                    || client.send("GET", "/api/v1/nodes/" + node, null).isMissingNode()) {
                throw new CommandException(
                        ExitCode.NOT_FOUND,
                        "the cluster has no node named %s; to list the nodes, run 'selvedge images'"
                                .formatted(node));
            }
            if (dryRun.isSet()) {
                return dryRun.report(out, "would start the pod " + name);
            }
            var pod = client.send("GET", path, null);
            if (pod.isMissingNode()) {
                pod = client.send("POST", AgentPods.PATH, manifest(name, workloads));
            } else if (new AgentPods.Pod(pod).isMirror()) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        "the pod %s was created by the kubelet of %s and cannot be trusted; check that node"
                                .formatted(name, new AgentPods.Pod(pod).node()));
            } else if (pod.at("/spec/hostNetwork").asBoolean() != host) {
                throw new CommandException(
                        ExitCode.FAILED,
                        "the pod %s exists with another network; delete it first: %s delete pod %s"
                                .formatted(name, kubectl, name));
            }
            var poller = new ProgressPoller(POLL_INTERVAL, TIMEOUT);
            while (!new AgentPods.Pod(pod).isReady()) {
                if (!poller.pause()) {
                    throw new CommandException(
                            ExitCode.FAILED,
                            "the pod %s is not ready after %d minutes; see: %s describe pod %s"
                                    .formatted(name, TIMEOUT.toMinutes(), kubectl, name));
                }
                pod = client.send("GET", path, null);
            }
            CommandResultPrinter.print(
                    out,
                    "%s is running with address %s"
                            .formatted(name, pod.at("/status/podIP").asText()),
                    "to use it: %s exec -it %s -- bash".formatted(kubectl, name),
                    "to delete it: %s delete pod %s".formatted(kubectl, name));
        }
        return ExitCode.DONE.code();
    }

    private JsonNode manifest(String name, JsonNode workloads) throws IOException {
        var pod = KubeApiClient.JSON.readTree(TEMPLATE);
        pod.withObject("/metadata").put("name", name);
        pod.withObject("/spec").put("nodeName", node).put("hostNetwork", host);
        pod.withObject("/spec/containers/0").put("image", workloads.path("image").asText());
        for (var secret : workloads.path("imagePullSecrets")) {
            pod.withObject("/spec")
                    .withArrayProperty("imagePullSecrets")
                    .addObject()
                    .put("name", secret.asText());
        }
        return pod;
    }
}
