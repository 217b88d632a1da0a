// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.dns.resolve.DnsLookupResult;
import io.selvedge.dns.resolve.DnsQueryLog;
import io.selvedge.dns.resolve.DnsResponseSource;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.dns.DnsController;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.service.DnsRankedEndpoint;
import io.selvedge.plan.service.ServiceEndpointSelector;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Answers diagnostic queries about a node's DNS server. */
record DnsDiagnostics(NodeStatusRegistry statusRegistry, TrustedFabricView view) {
  /** The maximum number of records and of endpoints in a response, which bounds its size. */
  private static final int MAX_ENTRIES = 60;

  private static final long TIMEOUT_SECONDS = 5;

  /**
   * The {@code ndots} setting of a pod's resolver. For a name with fewer dots, the search path is
   * tried first.
   */
  private static final int NDOTS = 5;

  /**
   * Resolves a name as a pod in the namespace {@code default} would. An IP address is resolved to
   * its PTR record.
   */
  DnsResolveReply resolve(String node, String name, String type) {
    var running = running();
    var lookup = running.server().explain(searchQuestions(name, type, running.domain()));
    var podError = running.podCheck().get();
    var resolution = await(lookup);
    var records = resolution.sections().answers();
    var endpoints = resolution.endpoints();
    return new DnsResolveReply(
        node,
        resolution.question().name().toString(),
        DnsType.name(resolution.question().type()),
        resolution.sections().rcode().name(),
        resolution.origin(),
        resolution.rule(),
        records.stream().limit(MAX_ENTRIES).map(DnsDiagnostics::record).toList(),
        endpoints.stream().limit(MAX_ENTRIES).map(this::endpoint).toList(),
        Math.max(0, Math.max(records.size(), endpoints.size()) - MAX_ENTRIES),
        notes(resolution),
        podError);
  }

  /** Returns the entries of the query log, starting at the given sequence number. */
  DnsLogReply queries(long from) {
    var entries = await(running().server().log(from));
    return new DnsLogReply(entries.stream().map(DnsDiagnostics::query).toList());
  }

  private static DnsLogReply.Entry query(DnsQueryLog.Entry entry) {
    var question = entry.question();
    return new DnsLogReply.Entry(
        entry.number(),
        entry.client(),
        entry.tcp() ? "TCP" : "UDP",
        question == null ? "" : question.name().toString(),
        question == null ? "" : DnsType.name(question.type()),
        entry.rcode().name(),
        entry.origin());
  }

  static List<DnsQuestion> searchQuestions(String text, String type, DomainName domain) {
    try {
      var address = ConnectivityExplainer.address(text);
      if (address != null) {
        return List.of(new DnsQuestion(DomainName.reverse(address), DnsType.PTR));
      }
      var name = DomainName.parse(text);
      boolean absolute =
          text.endsWith(".")
              || name.labels().size() > NDOTS
              || name.isIn(domain)
              || DnsZoneSettings.spansClusters(name);
      var searched =
          absolute
              ? Stream.<List<String>>of()
              : Stream.of(List.of("default", "svc"), List.of("svc"), List.<String>of());
      int number = DnsType.parse(type);
      return Stream.concat(
              searched
                  .map(path -> domain.prepend(ImmutableCopies.concat(name.labels(), path)))
                  .filter(Objects::nonNull),
              Stream.of(name))
          .map(each -> new DnsQuestion(each, number))
          .toList();
    } catch (IllegalArgumentException invalid) {
      throw new QueryException(400, String.valueOf(invalid.getMessage()));
    }
  }

  private static DnsResolveReply.Answer record(ResourceRecord record) {
    return new DnsResolveReply.Answer(
        record.name().toString(), DnsType.name(record.type()), record.value(), record.ttl());
  }

  private EndpointSelectionVerdict endpoint(DnsRankedEndpoint listed) {
    var verdict =
        !listed.isPublished()
            ? "excluded"
            : listed.verdict() == ServiceEndpointSelector.Verdict.CHOSEN ? "included" : "fallback";
    return EndpointSelectionVerdict.of(
        view, listed.candidate(), listed.candidate().address(), verdict, reason(listed), null);
  }

  static String reason(DnsRankedEndpoint listed) {
    var exporter = listed.candidate().exporter();
    if (exporter != null && exporter.isRemote()) {
      return ServiceDiagnostics.remoteReason(
          listed.isWorking() && listed.omitted()
              ? ServiceEndpointSelector.Verdict.NOT_NEAREST
              : listed.verdict(),
          exporter);
    }
    if (listed.verdict() != ServiceEndpointSelector.Verdict.CHOSEN) {
      return ServiceDiagnostics.exclusionReason(listed.verdict(), listed.candidate());
    }
    var ready =
        listed.candidate().claim() == null
            ? "ready"
            : "ready according to its node, but not yet according to the" + " Kubernetes API";
    return listed.nearness() == ServiceSpec.TopologyLevel.ALL
        ? ready
        : ready + "; in the same " + listed.nearness();
  }

  private List<String> notes(DnsLookupResult resolution) {
    var notes = new ArrayList<String>();
    var labels = resolution.question().name().labels();
    if (resolution.origin() != DnsResponseSource.ZONE
        && resolution.sections().answers().isEmpty()
        && (labels.size() == 1 || labels.size() == 2)) {
      notes.add(
          ("this node knows no Service %s in the namespace %s, so the name was treated as an"
                  + " external name; to list the Services, run 'selvedge get services' on a cloud"
                  + " node")
              .formatted(labels.getFirst(), labels.size() == 1 ? "default" : labels.getLast()));
    }
    resolution
        .upstreams()
        .forEach((upstream, state) ->
            notes.add("upstream %s: %s".formatted(ResolvConfReader.text(upstream), state)));
    if (resolution.origin() != DnsResponseSource.ZONE && resolution.upstreams().isEmpty()) {
      notes.add("no upstream DNS server is configured: check selvedge.node.dns.resolv-conf");
    }
    Stream.of(DnsController.COMPONENT, DnsController.UPSTREAM_WARNING)
        .flatMap(code -> Stream.ofNullable(statusRegistry.problems().get(code)))
        .forEach(problem -> notes.add(problem.toString()));
    return notes;
  }

  private DnsServerState.Running running() {
    return switch (statusRegistry.dnsState()) {
      case DnsServerState.Running running -> running;
      case DnsServerState.Starting _ ->
          throw new QueryException(
              503, "the node's DNS server has not started yet: try again shortly");
      case DnsServerState.Off _ ->
          throw new QueryException(
              404,
              "the node has no DNS server: selvedge.node.dns is"
                  + " disabled, or another CNI plugin manages its pods");
    };
  }

  private static <T> T await(CompletableFuture<T> answer) {
    try {
      return answer.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    } catch (CompletionException failed) {
      throw new QueryException(503, "the node's DNS server did not respond: " + failed.getCause());
    }
  }
}
