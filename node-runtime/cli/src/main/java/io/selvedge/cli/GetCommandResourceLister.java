// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.api.HistoryReply;
import io.selvedge.api.StatusReply;
import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ManifestObjectStatus;
import io.selvedge.apply.ObjectKindNames;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.NodeInventory;
import io.selvedge.json.Json;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.PodsReply;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import io.selvedge.node.diagnostics.ServiceImportsReply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Joins the objects of the desired state with their current state, which the local cloud node
 * reports. An instance sends each query at most once. Not thread-safe.
 */
final class GetCommandResourceLister {
  private static final String STATUS_QUERY = "GET /v1/status";

  private static final Set<String> LIVE_KINDS =
      Set.of(ObjectKindNames.TUNNEL, ObjectKindNames.SITE, ObjectKindNames.EVENT);

  private final LocalAuthorityPaths location;
  private final Map<String, CompletableFuture<?>> answers = new HashMap<>();
  private final Set<String> warnings = new LinkedHashSet<>();

  GetCommandResourceLister(LocalAuthorityPaths location) {
    this.location = location;
  }

  /** Returns the reasons why the results so far may be incomplete. */
  Set<String> warnings() {
    return warnings;
  }

  /** Returns all declared objects, without their current state. */
  List<ResourceDisplayRow> declared() {
    warnAboutRejectedObjects();
    return ManifestObjectStatus.of(location).stream()
        .map(each -> new ResourceDisplayRow(each.kind(), each.name(), each, null))
        .toList();
  }

  /**
   * Returns the selected objects in the order of the selectors.
   *
   * @throws CommandException if a selector has a name that matches no object
   */
  List<ResourceDisplayRow> select(List<ResourceNameArgument> selectors) {
    // Read the manifests while the node prepares its responses.
    var states = new HashMap<String, CompletableFuture<Map<String, Record>>>();
    selectors.forEach(each -> states.computeIfAbsent(each.kind(), this::liveStates));
    var declared =
        selectors.stream().allMatch(each -> LIVE_KINDS.contains(each.kind()))
            ? List.<ResourceDisplayRow>of()
            : declared();
    var selected = new LinkedHashMap<String, ResourceDisplayRow>();
    for (var selector : selectors) {
      var all =
          ofKind(selector.kind(), declared, Objects.requireNonNull(states.get(selector.kind())));
      var found = all.stream().filter(each -> selector.matches(each.kind(), each.name())).toList();
      if (found.isEmpty() && selector.name() != null) {
        throw selector.notFound(all.stream().map(ResourceDisplayRow::name).toList());
      }
      found.forEach(each -> selected.put(each.reference(), each));
      found.forEach(each -> revocation(each).ifPresent(warnings::add));
    }
    return List.copyOf(selected.values());
  }

  /** Explains why a declared Node has no state, if its keys were revoked. */
  Optional<String> revocation(ResourceDisplayRow object) {
    try {
      return object.kind().equals("Node")
              && object.live() == null
              && new NodeKeyRegistrationStore(location.directories().registrations())
                  .of(object.name())
                  .isRevoked()
          ? Optional.of(
              "the keys of %s were revoked; run 'selvedge invite %1$s' to let a replacement host join"
                  .formatted(object.name()))
          : Optional.empty();
    } catch (IOException unreadable) {
      return Optional.ofNullable(unreadable.getMessage());
    }
  }

  /** Returns all tunnels, or none if the node does not respond. */
  List<ResourceDisplayRow> tunnels() {
    var live = awaitOrWarn(liveStates(ObjectKindNames.TUNNEL)).orElse(Map.of());
    return merge(ObjectKindNames.TUNNEL, List.of(), live);
  }

  /** Returns the authority's problems with the desired state. */
  List<Problem> rejections() {
    return queryOrWarn(STATUS_QUERY, StatusReply.class)
        .map(StatusReply::rejections)
        .orElse(List.of());
  }

  private static List<ResourceDisplayRow> merge(
      String kind, List<ResourceDisplayRow> declared, Map<String, Record> live) {
    var objects = new TreeMap<String, ResourceDisplayRow>();
    declared.stream()
        .filter(each -> each.kind().equals(kind))
        .forEach(each -> objects.put(each.name(), each));
    live.forEach((name, state) ->
        objects.compute(
            name,
            (_, known) ->
                new ResourceDisplayRow(
                    kind, name, known == null ? null : known.declared(), state)));
    return List.copyOf(objects.values());
  }

  private List<ResourceDisplayRow> ofKind(
      String kind, List<ResourceDisplayRow> declared, CompletableFuture<Map<String, Record>> live) {
    return switch (kind) {
      case ObjectKindNames.ENROLLMENT -> enrollments();
      default ->
          merge(
              kind,
              declared,
              LIVE_KINDS.contains(kind) ? await(live) : awaitOrWarn(live).orElse(Map.of()));
    };
  }

  private List<ResourceDisplayRow> enrollments() {
    try {
      var records = CloudNodeOptions.runningAuthority(location.node()).storedRecords();
      return NodeInventory.read(CloudNodeOptions.enrollment(location), records, Instant.now())
          .nodes()
          .stream()
          .map(ResourceDisplayRow::of)
          .toList();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Starts the query for the current states of the objects of a kind, by name. */
  private CompletableFuture<Map<String, Record>> liveStates(String kind) {
    return switch (kind) {
      case "Node" -> fromStatus(StatusReply::nodes, StatusReply.Node::name);
      case ObjectKindNames.TUNNEL ->
          fromStatus(StatusReply::tunnels, each -> each.low() + ":" + each.high());
      case ObjectKindNames.SITE -> fromStatus(SiteStatus::of, SiteStatus::name);
      case ObjectKindNames.EVENT ->
          start("GET /v1/history?notes=false&limit=100", HistoryReply.class)
              .thenApply(reply ->
                  byName(
                      reply.entries(),
                      each ->
                          "%d.%s.%d"
                              .formatted(
                                  each.happened().toEpochMilli(), each.name(), each.sequence())));
      case "Community" -> fromStatus(StatusReply::communities, FabricStatus.Community::name);
      case "Service" -> fromStatus(StatusReply::services, FabricStatus.Service::name);
      case "Cluster" -> fromStatus(StatusReply::clusters, RemoteClusterReport::name);
      case "Pod" ->
          start("GET /v1/pods", PodsReply.class)
              .thenApply(reply -> byName(reply.pods(), PodsReply.Pod::name));
      case ObjectKindNames.SERVICE_IMPORT ->
          start("GET /v1/serviceimports", ServiceImportsReply.class)
              .thenApply(
                  reply -> byName(reply.serviceimports(), ServiceImportsReply.ServiceImport::name));
      default -> CompletableFuture.completedFuture(Map.of());
    };
  }

  private <T extends Record> CompletableFuture<Map<String, Record>> fromStatus(
      Function<StatusReply, List<T>> states, Function<T, String> name) {
    return start(STATUS_QUERY, StatusReply.class)
        .thenApply(reply -> byName(states.apply(reply), name));
  }

  private static <T extends Record> Map<String, Record> byName(
      List<T> states, Function<T, String> name) {
    return states.stream().collect(Collectors.toMap(name, each -> each, (_, last) -> last));
  }

  /** Adds the authority's errors, because no version of a rejected Kubernetes object is stored. */
  private void warnAboutRejectedObjects() {
    if (readsKubernetes()) {
      rejections().forEach(each -> warnings.add(each.toString()));
    }
  }

  /** Returns the reply to a request line, or adds a warning and returns empty. */
  <R> Optional<R> queryOrWarn(String line, Class<R> type) {
    return awaitOrWarn(start(line, type));
  }

  private <R> Optional<R> awaitOrWarn(CompletableFuture<R> reply) {
    try {
      return Optional.of(await(reply));
    } catch (CommandException failed) {
      if (failed.code() != ExitCode.NOT_FOUND) {
        warnings.add("the current state is not shown: " + failed.getMessage());
      }
      return Optional.empty();
    }
  }

  private static <R> R await(CompletableFuture<R> reply) {
    try {
      return reply.join();
    } catch (CompletionException failed) {
      var failure = CommandFailure.of(Objects.requireNonNull(failed.getCause()));
      throw new CommandException(failure.code(), failure.message(), failed);
    }
  }

  private <R> CompletableFuture<R> start(String line, Class<R> type) {
    return answers
        .computeIfAbsent(line, _ -> CompletableFuture.supplyAsync(() -> request(line, type)))
        .thenApply(type::cast);
  }

  private <R> R request(String line, Class<R> type) {
    try {
      return Json.fromTree(NodeSocketClient.line(location.socket(), line), type);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  boolean readsKubernetes() {
    return location.directories().cluster() != null;
  }
}
