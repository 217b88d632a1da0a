// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.actors.audit.AuditExpiredException;
import io.selvedge.actors.audit.AuditTrail;
import io.selvedge.actors.audit.AuditTrail.HistoryResult;
import io.selvedge.actors.audit.AuditUnavailableException;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.HistoryQueryByNodeName;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.file.ClasspathResources;
import io.selvedge.json.Json;
import io.selvedge.model.DidYouMean;
import io.selvedge.model.EnumNames;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Health.Time;
import io.selvedge.node.diagnostics.RequestUri;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles the API requests described in {@code openapi.json}, independently of the transport (HTTPS
 * or the node's local socket).
 *
 * <p>Thread-safe. Calls may block on the database.
 */
public final class AuthorityApiHandler {
  private static final int DEFAULT_LIMIT = 1_000;

  /**
   * The tolerance for clock skew: a client that requests the current time may be this far ahead of
   * the server.
   */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

  private final AuditTrail trail;
  private final InstantSource clock;
  private final Supplier<InMemoryAuthorityStatus> liveStatus;
  private final Function<DiagnosticsRequest, ApiResponse> diagnostics;

  /**
   * Creates the request handler.
   *
   * @param liveStatus supplies the part of the fabric's status that is not in the journal; must be
   *     thread-safe
   * @param diagnostics answers a diagnostic request; must be thread-safe, and may block while nodes
   *     are queried
   */
  public AuthorityApiHandler(
      AuditTrail trail,
      InstantSource clock,
      Supplier<InMemoryAuthorityStatus> liveStatus,
      Function<DiagnosticsRequest, ApiResponse> diagnostics) {
    this.trail = trail;
    this.clock = clock;
    this.liveStatus = liveStatus;
    this.diagnostics = diagnostics;
  }

  /** Returns the contents of {@code openapi.json}, the OpenAPI description of this API. */
  static String description() {
    return ClasspathResources.text(AuthorityApiHandler.class, "openapi.json");
  }

  /**
   * Handles a single-line request from the node's local socket, such as {@code GET /v1/status}.
   *
   * @return one JSON document with the {@code status} and {@code body} of the equivalent HTTP
   *     response
   */
  public String line(String line) {
    var response =
        line.startsWith("GET ")
            ? get(line.substring("GET ".length()))
            : ApiResponse.problem(
                400, "invalid request: expected a line such as GET /v1/openapi.json");
    return Json.write(response);
  }

  /** Handles a GET request for the given path and query string. */
  public ApiResponse get(String target) {
    try {
      var request = RequestUri.parse(target);
      return switch (request.path()) {
        case "/v1/history" -> history(request);
        case "/v1/status" -> status(request);
        case "/v1/checks", "/v1/explain", "/v1/service", "/v1/resolve", "/v1/ping" ->
            diagnostics.apply(Objects.requireNonNull(DiagnosticsRequest.parse(request)));
        case "/v1/openapi.json" -> {
          request.allowOnly();
          yield ApiResponse.ok(Json.parse(description()));
        }
        default ->
            ApiResponse.problem(
                404, "unknown path %s; see /v1/openapi.json".formatted(request.path()));
      };
    } catch (IllegalArgumentException invalid) {
      return ApiResponse.problem(400, invalid.getMessage());
    } catch (AuditExpiredException expired) {
      return ApiResponse.problem(404, expired.getMessage());
    } catch (AuditUnavailableException unavailable) {
      return ApiResponse.problem(503, unavailable.getMessage());
    }
  }

  private ApiResponse status(RequestUri request) {
    request.allowOnly("at");
    var at = request.instant("at");
    var now = clock.instant();
    if (at == null) {
      return ApiResponse.ok(
          StatusReply.of(
              FabricStatusWithHealth.of(trail.status(now), Time.PRESENT, diagnostics),
              liveStatus.get()));
    }
    var status = trail.statusAt(at);
    var outside =
        at.isAfter(now.plus(MAX_CLOCK_SKEW)) || status.hasNothing() ? outside(at, now) : null;
    return outside == null
        ? ApiResponse.ok(
            StatusReply.of(
                FabricStatusWithHealth.of(status, Time.PAST, diagnostics),
                InMemoryAuthorityStatus.UNKNOWN))
        : ApiResponse.problem(404, outside);
  }

  /**
   * Returns an error message if the given time is outside the recorded history, or null if it is
   * inside.
   */
  private @Nullable String outside(Instant at, Instant now) {
    var beginning = trail.firstEventTime();
    if (beginning == null) {
      return "there is no history yet: the journal is empty";
    }
    return at.isBefore(beginning) || at.isAfter(now)
        ? "%s is outside the recorded history, which spans %s to %s (now)"
            .formatted(at, beginning, now)
        : null;
  }

  private ApiResponse history(RequestUri request) {
    request.allowOnly("name", "kind", "since", "until", "after", "limit", "notes");
    var query =
        new AuditTrail.Query(
            kind(request.text("kind")),
            request.parameters().containsKey("name") ? request.required("name") : "",
            request.instant("since"),
            request.instant("until"),
            request.number("after", 0),
            Math.clamp(request.number("limit", DEFAULT_LIMIT), 0, Integer.MAX_VALUE),
            request.flag("notes", true));
    var history = new HistoryQueryByNodeName(trail);
    var found = history.query(query);
    var known = new HashMap<String, List<FabricStatus.NodeHealthPeriod>>();
    Function<String, List<FabricStatus.NodeHealthPeriod>> outages =
        node -> known.computeIfAbsent(node, trail::outagesOf);
    return switch (found.result()) {
      case HistoryResult.Entries entries ->
          ApiResponse.ok(
              new HistoryReply(
                  found.entity(),
                  entries.expiredUntil(),
                  entries.entries().stream()
                      .map(each -> HistoryReply.entry(each, history::withNames, outages))
                      .toList()));
      case HistoryResult.EntityNotFound(var name, var suggestions) ->
          notFound(query.kind(), name, suggestions);
      case HistoryResult.AmbiguousEntityName(var name, var kinds) ->
          ApiResponse.problem(
              400,
              "the name '%s' is ambiguous (matches %s): specify the kind"
                  .formatted(name, TextFormatting.join(" and ", kinds, EnumNames::lower)));
    };
  }

  private ApiResponse notFound(@Nullable EntityKind kind, String name, List<String> suggestions) {
    if ((kind == null || kind == EntityKind.NODE) && liveStatus.get().seen().containsKey(name)) {
      return ApiResponse.problem(
          503,
          ("node %s is running, but the authority has not read its history"
                  + " yet: retry in a few seconds")
              .formatted(name));
    }
    var what = kind == null ? "nothing" : "no " + EnumNames.lower(kind);
    var hint = suggestions.isEmpty() ? "" : "; " + DidYouMean.question(suggestions);
    var endpoints = name.replace("|", " and ");
    var problem =
        endpoints.equals(name)
            ? "%s is named '%s'%s".formatted(what, name, hint)
            : ("the history has no tunnel between %s: run"
                    + " 'selvedge why-not %s' to find out why")
                .formatted(endpoints, name.replace('|', ' '));
    return new ApiResponse(404, new ApiResponse.Failure(problem, suggestions));
  }

  private static @Nullable EntityKind kind(@Nullable String text) {
    if (text == null) {
      return null;
    }
    return Stream.of(EntityKind.values())
        .filter(kind -> EnumNames.lower(kind).equals(text))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                ("unknown kind '%s': use node, site, tunnel, service,"
                        + " community, fabric, membership or policy")
                    .formatted(text)));
  }
}
