// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ManifestObjectStatus;
import io.selvedge.apply.ObjectKindNames;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.enrollment.NodeInventory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Joins the objects of the desired state with their current state, which the local cloud node
 * reports. An instance sends each query at most once. Not thread-safe.
 */
final class ObjectLister {
    /** The field of the status response for each kind that has a current state there. */
    private static final Map<String, String> STATUS_FIELDS =
            Map.of(
                    "Node", "nodes",
                    "Tunnel", "tunnels",
                    "Community", "communities",
                    "Service", "services",
                    "Cluster", "clusters");

    static final String STATUS_QUERY = "GET /v1/status";

    private final LocalAuthorityPaths location;
    private final Map<String, CompletableFuture<JsonFieldReader>> answers = new HashMap<>();
    private final Set<String> warnings = new LinkedHashSet<>();

    ObjectLister(LocalAuthorityPaths location) {
        this.location = location;
    }

    /** Returns the reasons why the results so far may be incomplete. */
    Set<String> warnings() {
        return warnings;
    }

    /** Returns all declared objects, without their current state. */
    List<ListedObject> declared() {
        warnAboutRejectedObjects();
        return ManifestObjectStatus.of(location).stream()
                .map(each -> new ListedObject(each.kind(), each.name(), each, ListedObject.NONE))
                .toList();
    }

    /**
     * Returns the selected objects in the order of the selectors.
     *
     * @throws CommandException if a selector has a name that matches no object
     */
    List<ListedObject> select(List<ObjectSelector> selectors) {
        // Read the manifests while the node prepares its responses.
        for (var selector : selectors) {
            var query = queryFor(selector.kind());
            if (query != null) {
                var _ = start(query);
            }
        }
        var declared =
                selectors.stream().allMatch(each -> each.kind().equals(ObjectKindNames.TUNNEL))
                        ? List.<ListedObject>of()
                        : declared();
        var selected = new LinkedHashMap<String, ListedObject>();
        for (var selector : selectors) {
            var all = ofKind(selector.kind(), declared);
            var found =
                    all.stream()
                            .filter(each -> selector.matches(each.kind(), each.name()))
                            .toList();
            if (found.isEmpty() && selector.name() != null) {
                throw selector.notFound(all.stream().map(ListedObject::name).toList());
            }
            found.forEach(each -> selected.put(each.reference(), each));
        }
        return List.copyOf(selected.values());
    }

    /** Returns all tunnels, or none if the node does not respond. */
    List<ListedObject> tunnels() {
        return queryOrWarn(STATUS_QUERY).fields().isEmpty()
                ? List.of()
                : ofKind(ObjectKindNames.TUNNEL, List.of());
    }

    private static Collection<ListedObject> merge(
            String kind, List<ListedObject> declared, List<JsonFieldReader> live) {
        var objects = new TreeMap<String, ListedObject>();
        declared.stream()
                .filter(each -> each.kind().equals(kind))
                .forEach(each -> objects.put(each.name(), each));
        for (var state : live) {
            var name =
                    kind.equals(ObjectKindNames.TUNNEL)
                            ? state.text("low") + ":" + state.text("high")
                            : state.text("name");
            var known = objects.get(name);
            objects.put(
                    name,
                    new ListedObject(kind, name, known == null ? null : known.declared(), state));
        }
        return objects.values();
    }

    private List<ListedObject> ofKind(String kind, List<ListedObject> declared) {
        if (kind.equals(ObjectKindNames.ENROLLMENT)) {
            return enrollments();
        }
        var query = queryFor(kind);
        var answer =
                query == null
                        ? ListedObject.NONE
                        : kind.equals(ObjectKindNames.TUNNEL) ? query(query) : queryOrWarn(query);
        var live = answer.objects(STATUS_FIELDS.getOrDefault(kind, ObjectKindNames.plural(kind)));
        return List.copyOf(merge(kind, declared, live));
    }

    private List<ListedObject> enrollments() {
        try {
            var records = CloudNodeOptions.runningAuthority(location.node()).storedRecords();
            return NodeInventory.read(CloudNodeOptions.enrollment(location), records, Instant.now())
                    .nodes()
                    .stream()
                    .map(ListedObject::of)
                    .toList();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static @Nullable String queryFor(String kind) {
        return kind.equals("Pod") || kind.equals(ObjectKindNames.SERVICE_IMPORT)
                ? "GET /v1/" + ObjectKindNames.plural(kind)
                : STATUS_FIELDS.containsKey(kind) ? STATUS_QUERY : null;
    }

    /**
     * Adds the authority's errors, because no version of a rejected Kubernetes object is stored.
     */
    private void warnAboutRejectedObjects() {
        if (location.directories().cluster() != null) {
            queryOrWarn(STATUS_QUERY).problems().forEach(each -> warnings.add(each.toString()));
        }
    }

    /** Returns the response to a request line, or adds a warning and returns no fields. */
    JsonFieldReader queryOrWarn(String line) {
        try {
            return query(line);
        } catch (CommandException failed) {
            if (failed.code() != ExitCode.NOT_FOUND) {
                warnings.add("the current state is not shown: " + failed.getMessage());
            }
            return ListedObject.NONE;
        }
    }

    private JsonFieldReader query(String line) {
        try {
            return start(line).join();
        } catch (CompletionException failed) {
            var failure = CommandFailure.of(Objects.requireNonNull(failed.getCause()));
            throw new CommandException(failure.code(), failure.message(), failed);
        }
    }

    private CompletableFuture<JsonFieldReader> start(String line) {
        return answers.computeIfAbsent(
                line, _ -> CompletableFuture.supplyAsync(() -> request(line)));
    }

    private JsonFieldReader request(String line) {
        try {
            return new JsonFieldReader(NodeSocketClient.line(location.socket(), line));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
