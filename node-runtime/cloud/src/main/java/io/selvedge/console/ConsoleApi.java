// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.actors.audit.AuditExpiredException;
import io.selvedge.actors.audit.AuditUnavailableException;
import io.selvedge.api.FabricStatusWithHealth;
import io.selvedge.api.HistoryReply;
import io.selvedge.console.ConsoleReplies.ChangeTimeline;
import io.selvedge.console.ConsoleReplies.CommunityRow;
import io.selvedge.console.ConsoleReplies.FabricOverview;
import io.selvedge.console.ConsoleReplies.HistoryPage;
import io.selvedge.console.ConsoleReplies.NodeDetails;
import io.selvedge.console.ConsoleReplies.NodesAndTunnels;
import io.selvedge.console.ConsoleReplies.PagePosition;
import io.selvedge.console.ConsoleReplies.PreviousAndNextChange;
import io.selvedge.console.ConsoleReplies.TunnelDetails;
import io.selvedge.console.ConsoleSnapshot.NodeRow;
import io.selvedge.console.ConsoleSnapshot.TunnelRow;
import io.selvedge.console.ConsoleSnapshot.TunnelState;
import io.selvedge.json.Json;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.EnumNames;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Health.Time;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.diagnostics.PodsReply;
import io.selvedge.node.diagnostics.QueryException;
import io.selvedge.node.diagnostics.RequestUri;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers the authenticated requests of the console's front end. Only that front end uses this API,
 * so it may change in any release. Thread-safe. Calls may block on the database and on other nodes.
 */
final class ConsoleApi implements AutoCloseable {
  private static final int MAX_PROBLEMS = 200;
  private static final int MAX_LINKS = 2_000;
  private static final int MAX_MAP_NODES = 200;
  private static final int MAX_MAP_TUNNELS = 1_000;
  private static final int MAX_NODE_TUNNELS = 200;
  private static final int MAX_LISTED_MEMBERS = 8;
  private static final int DEFAULT_PAGE = 100;
  private static final int MAX_PAGE = 500;
  private static final int MAX_TUNNEL_PAGE = 2_000;
  private static final int DEFAULT_BUCKETS = 120;
  private static final int MAX_BUCKETS = 1_000;
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

  private final ConsoleDataSources sources;
  private final LiveConsoleState live;

  /** States at past times. They expire quickly, because late reports change the past. */
  private final SharedQueryCache<ConsoleState> past;

  private final SharedQueryCache<HistoryPage> histories;
  private final SharedQueryCache<Record> scans;
  private final SharedQueryCache<Map<String, @Nullable Object>> nodeQueries;

  ConsoleApi(ConsoleDataSources sources) {
    var clock = sources.clock();
    this.sources = sources;
    // The authority has few database connections, so each kind of query may use only one.
    this.past = new SharedQueryCache<>(clock, Duration.ofSeconds(3), 2, 1);
    this.histories = new SharedQueryCache<>(clock, Duration.ofSeconds(1), 32, 1);
    this.scans = new SharedQueryCache<>(clock, Duration.ofSeconds(5), 20, 32, 1);
    this.nodeQueries = new SharedQueryCache<>(clock, Duration.ofSeconds(3), 32, 4);
    this.live =
        new LiveConsoleState(
            sources,
            () -> Stream.of(past, histories, scans, nodeQueries).forEach(SharedQueryCache::clear));
  }

  LiveConsoleState live() {
    return live;
  }

  /**
   * Answers a request whose path is the name of a view.
   *
   * @throws QueryException if the request cannot be answered
   * @throws IllegalArgumentException if a parameter is invalid
   */
  Map<String, @Nullable Object> get(RequestUri request) {
    try {
      var body =
          switch (request.path()) {
            case "overview" -> overview(state(request));
            case "nodes" -> nodes(request);
            case "tunnels" -> tunnels(request);
            case "node" -> node(request);
            case "tunnel" -> tunnel(request);
            case "history" -> Json.fields(history(request));
            case "services" -> services(request);
            case "communities" -> communities(request);
            case "policies" -> policies(request);
            case "policy-pods" -> policyPods(request);
            case "why-not" -> whyNot(request);
            case "service" -> queryNodes("service", request, "name", "from");
            case "resolve" -> queryNodes("resolve", request, "name", "type", "from");
            case "timeline" -> Json.fields(timeline(request));
            case "step" -> Json.fields(step(request));
            default ->
                throw new QueryException(404, "the console has no view named " + request.path());
          };
      // The body may be shared with other viewers, so it must not be modified.
      var response = new LinkedHashMap<String, @Nullable Object>(body);
      response.put("now", sources.clock().instant());
      return response;
    } catch (AuditExpiredException expired) {
      throw new QueryException(404, String.valueOf(expired.getMessage()));
    } catch (AuditUnavailableException failed) {
      throw new QueryException(503, String.valueOf(failed.getMessage()));
    }
  }

  @Override
  public void close() {
    live.close();
  }

  /** Returns the state at the requested time, after rejecting all other unlisted parameters. */
  private ConsoleState state(RequestUri request, String... parameters) {
    var at = request.allowOnly(with(parameters, "at")).instant("at");
    if (at == null) {
      return live.get();
    }
    // A past state is derived from the present facts, which must therefore stay current.
    var _ = live.start();
    if (at.isAfter(sources.clock().instant().plus(MAX_CLOCK_SKEW))) {
      throw new IllegalArgumentException(
          "%s is in the future: choose an earlier time".formatted(at));
    }
    return past.get(
        at,
        () -> {
          var evaluated =
              FabricStatusWithHealth.of(
                  sources.audit().statusAt(at), Time.PAST, sources.diagnostics());
          var snapshot =
              new ConsoleSnapshot(
                  evaluated,
                  new ConsoleSnapshot.LiveFacts(Map.of(), Map.of(), sources.intent().get()));
          return new ConsoleState(
              at,
              sources.clock().instant(),
              0,
              snapshot,
              ConsoleProblem.of(evaluated.health(), snapshot, at),
              List.of(),
              null);
        });
  }

  /** Returns the fields of a reply, with the times of the state that it describes. */
  private static Map<String, @Nullable Object> dated(ConsoleState state, Record reply) {
    var fields = Json.fields(reply);
    fields.put("at", state.at());
    fields.put("asOf", state.asOf());
    return fields;
  }

  private Map<String, @Nullable Object> overview(ConsoleState state) {
    var snapshot = state.snapshot();
    var nodes = snapshot.nodes();
    var tunnels = snapshot.tunnels();
    return dated(
        state,
        new FabricOverview(
            state.version(),
            sources.cluster(),
            sources.node(),
            ConsoleSnapshot.count(nodes, NodeRow::state, NodeHealth.State.class),
            ConsoleSnapshot.count(tunnels, TunnelRow::state, TunnelState.class),
            state.checkedAt(),
            first(MAX_PROBLEMS, state.problems()),
            state.problems().size(),
            snapshot.partitions(),
            snapshot.sites(),
            first(MAX_LINKS, snapshot.links()),
            snapshot.links().size(),
            state.clusters(),
            nodes.size() <= MAX_MAP_NODES && tunnels.size() <= MAX_MAP_TUNNELS
                ? new NodesAndTunnels(nodes, tunnels)
                : null));
  }

  private Map<String, @Nullable Object> nodes(RequestUri request) {
    var state =
        state(request, "q", "site", "state", "community", "sort", "order", "offset", "limit");
    var site = filter(request, "site");
    var community = filter(request, "community");
    var wanted = choice(request, "state", NodeHealth.State.values());
    var matches = search(request);
    var order =
        Objects.requireNonNullElse(
            choice(request, "sort", NodeListSortColumn.values()), NodeListSortColumn.NAME);
    var found =
        state.snapshot().nodes().stream()
            .filter(node -> site == null || node.site().equals(site))
            .filter(node -> wanted == null || node.state() == wanted)
            .filter(node -> community == null || node.communities().contains(community))
            .filter(node -> searchedTexts(node).anyMatch(matches))
            .sorted(order.comparator("descending".equals(filter(request, "order"))));
    return page(state, request, "nodes", found.toList(), MAX_PAGE);
  }

  private Stream<String> searchedTexts(NodeRow node) {
    return Stream.of(
            Stream.of(
                    NodeListSortColumn.NAME,
                    NodeListSortColumn.SITE,
                    NodeListSortColumn.VERSION,
                    NodeListSortColumn.ADDRESS,
                    NodeListSortColumn.NAT)
                .map(column -> column.value(node)),
            Stream.of(node.fabricAddress()),
            node.podCidrs().stream(),
            node.communities().stream(),
            labels(node).entrySet().stream().map(Object::toString))
        .flatMap(values -> values)
        .map(value -> Objects.toString(Json.toTree(value), ""));
  }

  private Map<String, String> labels(NodeRow node) {
    var intent = sources.intent().get();
    return intent == null ? Map.of() : intent.labels(node.name());
  }

  private Map<String, @Nullable Object> communities(RequestUri request) {
    var state = state(request, "q", "offset", "limit");
    var matches = search(request);
    var found =
        state.snapshot().status().communities().stream()
            .filter(each -> matches.test(each.name()) || each.members().stream().anyMatch(matches))
            .map(each ->
                new CommunityRow(
                    each.name(),
                    state.at() == null ? selection(each.name()) : "",
                    each.members().size(),
                    first(MAX_LISTED_MEMBERS, each.members()),
                    ConsoleSnapshot.count(
                        each.members().stream()
                            .flatMap(member -> Stream.ofNullable(state.snapshot().node(member)))
                            .toList(),
                        NodeRow::state,
                        NodeHealth.State.class)));
    return page(state, request, "communities", found.toList(), MAX_PAGE);
  }

  private String selection(String community) {
    var intent = sources.intent().get();
    var declared =
        intent == null
            ? null
            : intent.communities().get(CommunityNodeSelector.declaredName(community));
    return declared == null ? "" : declared.selection().toString();
  }

  private Map<String, @Nullable Object> policies(RequestUri request) {
    request.allowOnly("q", "offset", "limit");
    var matches = search(request);
    var all = policyIntent();
    var found =
        all.policies().values().stream()
            .filter(policy -> matches.test(policy.id()))
            .sorted(NetworkPolicy.ORDER);
    var fields = page(live.get(), request, "policies", found.toList(), MAX_PAGE);
    fields.put("enforced", all.enabled());
    return fields;
  }

  /** Lists the pods to which a policy applies. */
  private Map<String, @Nullable Object> policyPods(RequestUri request) {
    var all = policyIntent();
    var name = request.allowOnly("name", "offset", "limit").required("name");
    var policy = all.policies().get(name);
    if (policy == null) {
      throw notFound("policy named '%s'".formatted(name), live.get());
    }
    var found = new ArrayList<PodsReply.Pod>();
    all.podsByNode()
        .forEach((node, pods) ->
            pods.forEach((id, pod) -> {
              var namespace = all.namespaces().get(pod.namespace());
              if (policy.subject().pods().matches(pod.labels())
                  && policy
                      .subject()
                      .namespaces()
                      .matches(
                          namespace == null
                              ? Map.of(PodSelector.NAMESPACE_NAME_LABEL, pod.namespace())
                              : namespace)) {
                found.add(new PodsReply.Pod(id, node, pod.addresses()));
              }
            }));
    return page(live.get(), request, "pods", found, MAX_PAGE);
  }

  private PolicyIntent policyIntent() {
    var intent = sources.intent().get();
    if (intent != null && !intent.policies().unknown()) {
      return intent.policies();
    }
    throw new QueryException(
        503,
        "%s has not read the policies: use the console of the cloud node that reads the manifests, or run 'selvedge doctor'"
            .formatted(sources.node()));
  }

  private Map<String, @Nullable Object> tunnels(RequestUri request) {
    var state = state(request, "node", "site", "state", "offset", "limit");
    var node = filter(request, "node");
    var site = filter(request, "site");
    var wanted = choice(request, "state", TunnelState.values());
    var all = node == null ? state.snapshot().tunnels() : state.snapshot().tunnelsOf(node);
    var found =
        all.stream()
            .filter(each -> site == null || each.aSite().equals(site) || each.bSite().equals(site))
            .filter(each -> wanted == null || each.state() == wanted)
            .toList();
    return page(state, request, "tunnels", found, MAX_TUNNEL_PAGE);
  }

  private Map<String, @Nullable Object> services(RequestUri request) {
    var state = state(request, "q", "offset", "limit");
    var matches = search(request);
    var found =
        state.snapshot().status().services().stream()
            .filter(
                each -> matches.test(each.name()) || each.clusterIps().stream().anyMatch(matches))
            .toList();
    return page(state, request, "services", found, MAX_PAGE);
  }

  private Map<String, @Nullable Object> node(RequestUri request) {
    var state = state(request, "name");
    var name = request.required("name");
    var node = state.snapshot().node(name);
    if (node == null) {
      throw notFound("node named '%s'".formatted(name), state);
    }
    var tunnels = state.snapshot().tunnelsOf(name);
    var problems =
        state.problems().stream()
            .filter(each -> each.nodes().contains(name))
            .limit(MAX_PROBLEMS)
            .toList();
    var history = recentHistory(state, "node", name);
    var intent = state.at() == null ? sources.intent().get() : null;
    var pods = intent == null ? null : intent.policies().podsByNode().get(name);
    if (state.at() == null) {
      live.refresh(node);
    }
    return dated(
        state,
        new NodeDetails(
            node,
            labels(node),
            pods == null ? Set.of() : pods.keySet(),
            first(MAX_NODE_TUNNELS, tunnels),
            tunnels.size(),
            problems,
            history.entries(),
            history.problem()));
  }

  private Map<String, @Nullable Object> tunnel(RequestUri request) {
    var state = state(request, "a", "b");
    var a = request.required("a");
    var b = request.required("b");
    var tunnel =
        state
            .snapshot()
            .tunnel(a, b)
            .orElseThrow(() -> notFound("tunnel between %s and %s".formatted(a, b), state));
    var history = recentHistory(state, "tunnel", a + "|" + b);
    return dated(state, new TunnelDetails(tunnel, history.entries(), history.problem()));
  }

  private static QueryException notFound(String subject, ConsoleState state) {
    return new QueryException(
        404,
        state.at() == null
            ? "the fabric has no " + subject
            : "the fabric had no %s at %s".formatted(subject, state.at()));
  }

  /** A history, with the reason why it is unavailable or incomplete. */
  private record RecentHistory(List<HistoryReply.Entry> entries, @Nullable String problem) {}

  private RecentHistory recentHistory(ConsoleState state, String kind, String name) {
    var at = state.at();
    // A failed database would delay the rest of the response until the query times out.
    if (state.problems().stream()
        .anyMatch(problem -> problem.kind().equals(ConsoleProblem.AUDIT))) {
      return new RecentHistory(List.of(), "the audit log cannot be read");
    }
    try {
      var until = at == null ? null : at.plusMillis(1);
      var history = history(kind, name, until, DEFAULT_PAGE, state.version());
      var expiredUntil = history.expiredUntil();
      var notice =
          expiredUntil == null ? null : "reports up to %s have expired".formatted(expiredUntil);
      return new RecentHistory(history.entries(), notice);
    } catch (QueryException failed) {
      return new RecentHistory(List.of(), failed.getMessage());
    }
  }

  private HistoryPage history(RequestUri request) {
    request.allowOnly("name", "kind", "until", "limit");
    return history(
        request.optional("kind"),
        request.required("name"),
        request.instant("until"),
        number(request, "limit", DEFAULT_PAGE, 1, MAX_PAGE),
        0);
  }

  private HistoryPage history(
      @Nullable String kind, String name, @Nullable Instant until, int limit, long version) {
    var parameters = new TreeMap<>(Map.of("name", name, "notes", "false", "limit", "" + limit));
    parameters.compute("kind", (_, _) -> kind);
    parameters.compute("until", (_, _) -> Objects.toString(until, null));
    var target = new RequestUri("/v1/history", parameters).toString();
    return histories.get(
        List.of(target, version),
        () -> {
          var reply = sources.api().apply(target).reply(HistoryReply.class);
          return new HistoryPage(reply.expiredUntil(), reply.entries().reversed());
        });
  }

  private Map<String, @Nullable Object> whyNot(RequestUri request) {
    if (request.instant("at") == null) {
      return queryNodes("explain", request, "from", "to");
    }
    var state = state(request, "from", "to");
    return dated(
        state,
        PastReachabilityExplainer.explain(
            state.snapshot(), request.required("from"), request.required("to")));
  }

  /** Queries the nodes that a request names. */
  private Map<String, @Nullable Object> queryNodes(
      String query, RequestUri request, String... parameters) {
    if (request.allowOnly(with(parameters, "at")).instant("at") != null) {
      throw new IllegalArgumentException(
          "the audit log does not record the endpoints and DNS answers that a node"
              + " chose: return to the present to query the node");
    }
    var values = new TreeMap<>(request.parameters());
    values.values().removeIf(String::isEmpty);
    if (query.equals("resolve")) {
      values.putIfAbsent("type", "A");
    }
    var parsed =
        Objects.requireNonNull(DiagnosticsRequest.parse(new RequestUri("/v1/" + query, values)));
    return nodeQueries.get(
        parsed,
        () -> {
          var fields = Json.fields(sources.diagnostics().apply(parsed).reply(Record.class));
          fields.put("asOf", sources.clock().instant());
          return fields;
        });
  }

  private Record timeline(RequestUri request) {
    request.allowOnly("from", "to", "buckets");
    int buckets = number(request, "buckets", DEFAULT_BUCKETS, 1, MAX_BUCKETS);
    var requestedFrom = request.instant("from");
    var requestedTo = request.instant("to");
    if (requestedFrom != null && requestedTo != null && requestedFrom.isAfter(requestedTo)) {
      throw new IllegalArgumentException("the parameter from must not be later than to");
    }
    return scans.get(
        request,
        () -> {
          var first = sources.audit().changeAfter(Instant.EPOCH);
          var to = Objects.requireNonNullElse(requestedTo, sources.clock().instant());
          var from = requestedFrom != null ? requestedFrom : first != null ? first : to;
          long period = Math.max(0, to.toEpochMilli() - from.toEpochMilli()) / buckets + 1;
          return new ChangeTimeline(
              first, from, to, period, sources.audit().activity(from, period, buckets));
        });
  }

  private Record step(RequestUri request) {
    var at =
        Objects.requireNonNullElse(
            request.allowOnly("at").instant("at"), sources.clock().instant());
    return scans.get(
        request,
        () ->
            new PreviousAndNextChange(
                sources.audit().changeBefore(at), sources.audit().changeAfter(at)));
  }

  private static Map<String, @Nullable Object> page(
      ConsoleState state, RequestUri request, String field, List<?> all, int maxLimit) {
    int offset = Math.min(number(request, "offset", 0, 0, Integer.MAX_VALUE), all.size());
    int limit = number(request, "limit", DEFAULT_PAGE, 1, maxLimit);
    var fields = dated(state, new PagePosition(all.size(), offset));
    fields.put(field, first(limit, all.subList(offset, all.size())));
    return fields;
  }

  private static <T> List<T> first(int limit, List<T> all) {
    return all.subList(0, Math.min(limit, all.size()));
  }

  private static int number(RequestUri request, String name, int fallback, int min, int max) {
    long value = request.number(name, fallback);
    RequestUri.requireRange(name, value, min, max);
    return (int) value;
  }

  /** Returns the value of a parameter, or null if it is absent or empty. */
  private static @Nullable String filter(RequestUri request, String name) {
    var value = request.parameters().getOrDefault(name, "");
    return value.isEmpty() ? null : value;
  }

  private static <E extends Enum<E>> @Nullable E choice(
      RequestUri request, String name, E[] choices) {
    var value = filter(request, name);
    var names = Stream.of(choices).map(EnumNames::lower).toList();
    if (value != null && !names.contains(value)) {
      throw new IllegalArgumentException(
          "invalid %s '%s': use one of %s".formatted(name, value, String.join(", ", names)));
    }
    return value == null ? null : choices[names.indexOf(value)];
  }

  private static Predicate<String> search(RequestUri request) {
    var text = request.parameters().getOrDefault("q", "").strip().toLowerCase(Locale.ROOT);
    return value -> value.toLowerCase(Locale.ROOT).contains(text);
  }

  private static String[] with(String[] names, String name) {
    return Stream.concat(Stream.of(names), Stream.of(name)).toArray(String[]::new);
  }
}
