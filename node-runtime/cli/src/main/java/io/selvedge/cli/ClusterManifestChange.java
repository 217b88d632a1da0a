// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.cli.kube.AgentPods;
import io.selvedge.cli.kube.ConfirmationPrompt;
import io.selvedge.cli.kube.ForwardedCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.IntentKind;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code apply} and {@code delete} for a fabric that reads its desired state from
 * Kubernetes.
 *
 * <p>The objects are written with the user's own permissions, and only after the API server has
 * accepted all of them in a dry run. The authority's pod is used to preview the change and to wait
 * for the nodes. If that pod is not available, the change is still made, with a warning.
 */
final class ClusterManifestChange {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** The time after which a change that the authority does not report is assumed to be none. */
    private static final Duration PICKUP_TIMEOUT = Duration.ofSeconds(10);

    private final KubeApiClient client;
    private final AgentPods pods;
    private final ParseResult parsed;
    private final PrintWriter out;
    private final PrintWriter err;
    private final boolean dryRun;
    private final boolean replacesLab;
    private AgentPods.@Nullable Pod authority;

    /** An object to write, with the API path of its collection. */
    private record Target(IntentKind kind, String collection, ObjectNode json) {
        String path() {
            return collection
                    + "/"
                    + URLEncoder.encode(KubeApiClient.name(json), StandardCharsets.UTF_8);
        }

        String title() {
            var namespace =
                    kind.isNamespaced() ? json.at("/metadata/namespace").asText() + "/" : "";
            return kind.kindName() + "/" + namespace + KubeApiClient.name(json);
        }
    }

    /**
     * Prepares the command.
     *
     * @param replacesLab whether the cluster is the target only because no lab is running
     */
    ClusterManifestChange(
            KubeApiClient client,
            boolean replacesLab,
            ParseResult parsed,
            PrintWriter out,
            PrintWriter err) {
        this.replacesLab = replacesLab;
        this.client = client;
        this.pods = new AgentPods(client);
        this.parsed = parsed;
        this.out = out;
        this.err = err;
        this.dryRun = DryRunOption.isSetIn(parsed.commandSpec());
    }

    int apply(InputStream in) throws IOException, InterruptedException {
        var path = parsed.matchedOptionValue("--file", Path.of(""));
        var files = ForwardedCommand.readManifests(path, in);
        var targets = parse(files);
        var before = latestChange();
        var preview = new ForwardedCommand(List.of("diff"));
        preview.addManifests(files);
        if (!preview(preview)) {
            return ExitCode.REFUSED.code();
        }
        var newNamespaces = new HashSet<String>();
        for (var target : targets) {
            if (target.kind() == IntentKind.NAMESPACE
                    && client.send("GET", target.path(), null).isMissingNode()) {
                newNamespaces.add(KubeApiClient.name(target.json()));
            }
            // A dry run fails in a namespace that does not exist yet.
            if (!newNamespaces.contains(target.json().at("/metadata/namespace").asText())) {
                var _ = write(target, true);
            }
        }
        if (dryRun) {
            return report("apply", targets);
        }
        announce("apply", targets, false);
        boolean changed = false;
        for (var target : targets) {
            var old = client.send("GET", target.path(), null);
            boolean same =
                    write(target, false).equals(old.at("/metadata/resourceVersion").asText());
            out.println(
                    target.title()
                            + (old.isMissingNode()
                                    ? " created"
                                    : same ? " unchanged" : " configured"));
            changed |= !same;
        }
        return changed ? awaitNodes(before) : ExitCode.DONE.code();
    }

    int delete(InputStream in) throws IOException, InterruptedException {
        Path path = parsed.matchedOptionValue("--file", null);
        String namespace = parsed.matchedOptionValue("--namespace", null);
        List<String> words = parsed.matchedPositionalValue(0, List.of());
        if (words.isEmpty() == (path == null)) {
            throw new CommandException(
                    ExitCode.USAGE, "specify what to delete in one way: KIND NAME, or -f PATH");
        }
        var targets =
                path == null
                        ? ObjectSelector.parse(words, namespace).stream().map(this::target).toList()
                        : parse(ForwardedCommand.readManifests(path, in));
        var before = latestChange();
        for (var target : targets) {
            if (target.kind() == IntentKind.FABRIC || target.kind() == IntentKind.NAMESPACE) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        "%s was not deleted, because everything in it would be removed too; %s"
                                .formatted(
                                        target.title(),
                                        target.kind() == IntentKind.FABRIC
                                                ? "to remove Selvedge, run 'selvedge uninstall'"
                                                : "use kubectl to delete it"));
            }
            var options = KubeApiClient.JSON.createObjectNode();
            options.putArray("dryRun").add("All");
            if (client.send("DELETE", target.path(), options).isMissingNode()) {
                throw new CommandException(
                        ExitCode.NOT_FOUND,
                        "%s not found; to list the objects, run: selvedge get %s"
                                .formatted(target.title(), target.kind().plural()));
            }
        }
        if (dryRun) {
            if (targets.size() == 1) {
                var _ =
                        preview(
                                new ForwardedCommand(
                                        List.of("diff", "--delete", targets.getFirst().title())));
            }
            return report("delete", targets);
        }
        announce(
                "delete",
                targets,
                targets.stream()
                        .map(Target::kind)
                        .anyMatch(kind -> kind == IntentKind.NODE || kind == IntentKind.CLUSTER));
        for (var target : targets) {
            var _ = client.send("DELETE", target.path(), null);
            out.println(target.title() + " deleted");
        }
        return awaitNodes(before);
    }

    private int report(String verb, List<Target> targets) {
        return new DryRunOption().report(out, "would " + describe(verb, targets));
    }

    private String describe(String verb, List<Target> targets) {
        var titles = targets.stream().map(Target::title).collect(Collectors.joining(", "));
        return "%s %s in %s".formatted(verb, titles, client);
    }

    /** Prints the cluster before the first write, and asks for confirmation if that is needed. */
    private void announce(String verb, List<Target> targets, boolean isPermanent) {
        if ((isPermanent || replacesLab) && !parsed.matchedOptionValue("--yes", false)) {
            new ConfirmationPrompt().confirm(describe(verb, targets));
        }
        err.println("using " + client);
    }

    /** Returns the namespace of objects that specify none, as kubectl selects it. */
    private String defaultNamespace() {
        return parsed.matchedOptionValue(
                "--namespace",
                Objects.requireNonNullElse(client.fabric8().getNamespace(), "default"));
    }

    /** Applies an object on the server, and returns its resource version. */
    private String write(Target target, boolean onlyCheck) {
        var object =
                KubeApiClient.JSON.convertValue(target.json(), GenericKubernetesResource.class);
        var options = KubeApiClient.applyAs("selvedge-cli");
        options.setDryRun(onlyCheck ? List.of("All") : null);
        options.setFieldValidation("Strict");
        try {
            var written = client.fabric8().resource(object).patch(options);
            return Objects.requireNonNullElse(written.getMetadata().getResourceVersion(), "");
        } catch (KubernetesClientException failed) {
            throw new CommandException(
                    failed.getCause() instanceof IOException
                            ? ExitCode.UNREACHABLE
                            : ExitCode.REFUSED,
                    "cannot apply %s: %s"
                            .formatted(
                                    target.title(),
                                    KubeApiConnectionConfig.describe(
                                            failed, "use an account that has this permission")),
                    failed);
        }
    }

    /** Runs a preview, prints it for a dry run, and returns false if the change is rejected. */
    private boolean preview(ForwardedCommand command) throws IOException {
        if (authority == null) {
            return true;
        }
        var text = new ByteArrayOutputStream();
        int code = command.run(pods, authority, text, text);
        if (code == ExitCode.REFUSED.code() || dryRun) {
            (code == 0 ? out : err).append(text.toString(StandardCharsets.UTF_8)).flush();
        } else if (code != 0) {
            err.println(
                    "warning: the authority cannot check this change: "
                            + text.toString(StandardCharsets.UTF_8)
                                    .lines()
                                    .findFirst()
                                    .orElse("the check exited with " + code));
        }
        return code != ExitCode.REFUSED.code();
    }

    /** Finds the authority, and returns the ID of its latest change, or "" if it is unavailable. */
    private String latestChange() throws IOException {
        var _ = pods.fabric();
        try {
            var pod = pods.authority();
            var id = change(pod).path("id").asText();
            authority = pod;
            return id;
        } catch (CommandException | IOException unavailable) {
            err.println(
                    "warning: the authority cannot check or follow this change: "
                            + CommandFailure.firstLine(unavailable));
            return "";
        }
    }

    private JsonNode change(AgentPods.Pod pod) throws IOException {
        var output = pods.selvedge(pod, "convergence", "-o", "json");
        if (output.out().isBlank()) {
            throw new IOException(output.err().replaceFirst("^selvedge: ", ""));
        }
        return KubeApiClient.JSON.readTree(output.out()).path("change");
    }

    private int awaitNodes(String before) throws IOException, InterruptedException {
        Duration timeout = parsed.commandSpec().findOption("--timeout").getValue();
        var pod = authority;
        long start = System.nanoTime();
        while (pod != null && !timeout.isZero()) {
            var change = change(pod);
            var id = change.path("id").asText();
            var elapsed = Duration.ofNanos(System.nanoTime() - start);
            int healthy = change.path("healthy").asInt();
            int nodes = change.path("nodes").asInt();
            boolean late = elapsed.compareTo(timeout) >= 0;
            if (id.equals(before) && (late || elapsed.compareTo(PICKUP_TIMEOUT) >= 0)) {
                CommandResultPrinter.print(
                        out,
                        "the authority reports no change to the desired state",
                        "if you expected a change, run: selvedge doctor");
                break;
            }
            if (!id.equals(before) && (late || healthy == nodes)) {
                CommandResultPrinter.print(
                        out,
                        "%d of %d affected nodes have applied the change".formatted(healthy, nodes),
                        "for the state of each node, run: selvedge convergence " + id);
                return (healthy == nodes ? ExitCode.DONE : ExitCode.FAILED).code();
            }
            Thread.sleep(POLL_INTERVAL);
        }
        return ExitCode.DONE.code();
    }

    private List<Target> parse(Map<String, byte[]> files) {
        var namespace = defaultNamespace();
        var targets = new ArrayList<Target>();
        files.forEach((file, content) -> {
            try {
                var yaml = new Load(LoadSettings.builder().setLabel(file).build());
                for (var document :
                        yaml.loadAllFromInputStream(new ByteArrayInputStream(content))) {
                    JsonNode json = KubeApiClient.JSON.valueToTree(document);
                    if (json.path("kind").asText().endsWith("List")) {
                        json.path("items")
                                .forEach(item -> targets.add(target(file, item, namespace)));
                    } else if (!json.isNull()) {
                        targets.add(target(file, json, namespace));
                    }
                }
            } catch (YamlEngineException invalid) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        "%s is not valid YAML; for the cause, run: selvedge validate %s"
                                .formatted(file, file),
                        invalid);
            }
        });
        if (targets.isEmpty()) {
            throw new CommandException(ExitCode.USAGE, "the manifests contain no objects");
        }
        for (var target : targets) {
            if (parsed.hasMatchedOption("--namespace")
                    && target.kind().isNamespaced()
                    && !target.json().at("/metadata/namespace").asText().equals(namespace)) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "%s is not in the namespace %s; omit -n, or change metadata.namespace"
                                .formatted(target.title(), namespace));
            }
        }
        return targets;
    }

    private Target target(ObjectSelector selector) {
        var json = KubeApiClient.JSON.createObjectNode().put("kind", selector.kind());
        if (selector.name() == null) {
            throw new CommandException(
                    ExitCode.USAGE, "specify the name of the " + selector.kind());
        }
        json.putObject("metadata").put("name", selector.name());
        return target(
                "the command",
                json,
                Objects.requireNonNullElse(selector.namespace(), defaultNamespace()));
    }

    private static Target target(String source, JsonNode json, String defaultNamespace) {
        var kind = IntentKind.ofTitle(json.path("kind").asText());
        if (kind == null || KubeApiClient.name(json).isEmpty()) {
            throw new CommandException(
                    ExitCode.USAGE,
                    kind == null
                            ? "%s has an object of the kind '%s', which Selvedge does not read from Kubernetes; nothing was changed"
                                    .formatted(source, json.path("kind").asText())
                            : "%s has a %s without metadata.name"
                                    .formatted(source, kind.kindName()));
        }
        requirePathSegment(source, "name", KubeApiClient.name(json));
        var version = json.path("apiVersion").asText(kind.apiVersion());
        var metadata = json.withObject("/metadata");
        metadata.remove("managedFields");
        var collection = (version.contains("/") ? "/apis/" : "/api/") + version;
        if (kind.isNamespaced()) {
            var declared = metadata.path("namespace").asText("");
            var namespace = declared.isEmpty() ? defaultNamespace : declared;
            requirePathSegment(source, "namespace", namespace);
            metadata.put("namespace", namespace);
            collection += "/namespaces/" + URLEncoder.encode(namespace, StandardCharsets.UTF_8);
        }
        return new Target(
                kind,
                collection + "/" + kind.plural(),
                ((ObjectNode) json).put("apiVersion", version));
    }

    /** Rejects a value that would make the object's URL refer to its collection or its parent. */
    private static void requirePathSegment(String source, String field, String value) {
        if (value.matches("\\.{0,2}|.*/.*")) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "%s has the invalid %s '%s'; specify the %2$s as in Kubernetes, or use -f for a path"
                            .formatted(source, field, value));
        }
    }
}
