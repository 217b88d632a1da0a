// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuery.QuestionWithFlags;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponseWriter;
import io.selvedge.dns.message.DnsResponseWriter.AaRaHeaderFlags;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.EncodedDnsAnswer;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.zone.DnsZoneAnswer;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.dns.zone.LocalDnsZones;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.DnsRankedEndpoint;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries. Local pods can resolve any name, while external clients can resolve only
 * names in {@code global} and {@code clusterset.local}. To prevent amplification attacks, a UDP
 * response to an external client is never larger than the query, unless a DNS cookie verifies the
 * client's address. Not thread-safe.
 */
public final class DnsResponder {
  private static final EncodedDnsAnswer REFUSED_ANSWER = EncodedDnsAnswer.empty(Rcode.REFUSED);
  private static final IpAddress HOST = IpAddress.parse("127.0.0.1");

  private final ResolverSettings settings;
  private final DnsCounters counts;
  private final UpstreamServers upstreams;
  private final DnsForwarder forwarder;
  private final DnsServerCookies cookies;
  private final ResponseRateCounter rates;
  private final DnsQueryLog log;
  private final ZoneAnswerCache zoneCache = new ZoneAnswerCache();
  private final DnsResponseWriter writer = new DnsResponseWriter();
  private LocalDnsZones zones;

  public DnsResponder(
      ResolverSettings settings, ServiceDnsSnapshot facts, DnsResolverIo io, DnsCounters counts) {
    this.settings = settings;
    this.counts = counts;
    this.upstreams = new UpstreamServers(forwards(settings, facts), io);
    this.forwarder = new DnsForwarder(settings, upstreams, io, counts);
    this.cookies = new DnsServerCookies(io);
    this.rates = new ResponseRateCounter(io);
    this.log = new DnsQueryLog(io);
    this.zones = new LocalDnsZones(settings.zones(), facts);
  }

  /** Replaces the data from which the local zones are answered, starting with the next query. */
  public void update(ServiceDnsSnapshot facts) {
    zones = new LocalDnsZones(settings.zones(), facts);
    zoneCache.clear();
    if (upstreams.forwards(forwards(settings, facts))) {
      forwarder.clearCache();
    }
  }

  /** Returns the fabric's upstream servers by zone, overridden by the node's own settings. */
  private static Map<DomainName, List<InetSocketAddress>> forwards(
      ResolverSettings settings, ServiceDnsSnapshot facts) {
    var forwards = new HashMap<DomainName, List<InetSocketAddress>>();
    facts
        .fabricDns()
        .forwards()
        .forEach((zone, servers) ->
            forwards.put(
                DomainName.parse(zone),
                servers.stream()
                    .map(FabricDnsSettings::parseServer)
                    .map(server ->
                        new InetSocketAddress(server.address().toInetAddress(), server.port()))
                    .distinct()
                    .toList()));
    forwards.putAll(settings.forwards());
    return forwards;
  }

  public UpstreamServers upstreams() {
    return upstreams;
  }

  public DnsQueryLog log() {
    return log;
  }

  /**
   * Handles the first {@code size} bytes of the query buffer, which may contain arbitrary data.
   * Sends at most one response, either immediately or within a few seconds. The caller may reuse
   * the buffer as soon as this method returns.
   */
  public void respond(DnsQuery query, int size, DnsReplyChannel requester) {
    var fault = query.read(size);
    if (fault == null) {
      counts.add(DnsCounters.DropReason.MALFORMED);
    } else if (!isWithinRate(query, requester)) {
      counts.add(DnsCounters.DropReason.RATE);
    } else if (fault != Rcode.NOERROR) {
      send(query, requester, EncodedDnsAnswer.empty(fault), DnsResponseSource.SERVER);
    } else if (!query.isOrdinary()
        || (!requester.client().local()
            && !DnsZoneSettings.spansClusters(query.request().question().name()))) {
      send(query, requester, REFUSED_ANSWER, DnsResponseSource.SERVER);
    } else {
      var known = zoneCache.get(query);
      if (known == null) {
        lookUp(query, requester);
      } else {
        send(query, requester, known, DnsResponseSource.ZONE);
      }
    }
  }

  /**
   * Applies the response rate limit, and returns whether the query may be answered. Of an external
   * client's queries above the limit, every second query gets an empty, truncated response. An
   * attacker can exhaust a client's limit by spoofing its address, and the truncated response makes
   * the real client retry over TCP, which is not limited.
   */
  private boolean isWithinRate(DnsQuery query, DnsReplyChannel requester) {
    var client = requester.client();
    int rate = client.local() ? settings.podRate() : settings.externalRate();
    if (rate == 0
        || requester.isTcp()
        || (!client.local() && cookies.isValid(query.cookie(), client.address()))) {
      return true;
    }
    int number = rates.count(client);
    if (number > rate && number % 2 == 0 && !client.local()) {
      requester.send(writer.bytes(), writer.truncate(query));
    }
    return number <= rate;
  }

  private void lookUp(DnsQuery query, DnsReplyChannel requester) {
    var request = query.request();
    var localAnswer = answerLocally(request.question());
    var clientZones =
        localAnswer != null && localAnswer.endpoints().stream().anyMatch(DnsRankedEndpoint::onLan)
            ? zones.forNodeAt(requester.client().address())
            : null;
    if (clientZones != null) {
      localAnswer = clientZones.answer(request.question());
    }
    if (localAnswer != null && localAnswer.alias() == null) {
      var answer =
          new EncodedDnsAnswer(
              request.question().name(), localAnswer.sections(), localAnswer.rotatable());
      if (clientZones == null) { // All sites share the cache.
        zoneCache.put(query, answer);
      }
      send(query, requester, answer, DnsResponseSource.ZONE);
    } else if (!requester.client().local()) {
      // External clients get no recursion, not even for public names under "global".
      var sections = zones.answerGlobal(request.question()).sections();
      var answer = new EncodedDnsAnswer(request.question().name(), sections, 0);
      send(query, requester, answer, DnsResponseSource.ZONE);
    } else if (request.question().equals(DnsProbeMessage.QUESTION)) {
      requester.send(
          writer.bytes(),
          writer.write(
              query,
              DnsProbeMessage.ANSWER,
              AaRaHeaderFlags.AUTHORITATIVE_RECURSIVE,
              query.udpLimit(),
              null));
    } else {
      var queryCopy = query.copy();
      forward(
          request,
          localAnswer,
          requester.client().address(),
          requester.isTcp(),
          (answer, origin) -> send(queryCopy, requester, answer, origin));
    }
  }

  private @Nullable DnsZoneAnswer answerLocally(DnsQuestion question) {
    var answer = zones.answer(question);
    // A stub domain can lead to another implementation of the Multi-Cluster Services API.
    if (answer != null
        && answer.sections().rcode() == Rcode.NXDOMAIN
        && question.name().isIn(DnsZoneSettings.CLUSTER_SET)
        && upstreams.hasZoneForward(question.name())) {
      return null;
    }
    return answer != null || upstreams.hasZoneForward(question.name())
        ? answer
        : zones.answerSearchPathName(question.name());
  }

  /**
   * Forwards a question, or the target of a local CNAME, upstream. A local CNAME record is returned
   * even if its target cannot be resolved.
   */
  private void forward(
      QuestionWithFlags request,
      @Nullable DnsZoneAnswer localAnswer,
      IpAddress client,
      boolean tcp,
      DnsForwarder.Listener listener) {
    var target = localAnswer == null ? null : localAnswer.alias();
    if (localAnswer == null || target == null) {
      forwarder.resolve(request, client, tcp, listener);
      return;
    }
    forwarder.resolve(
        new QuestionWithFlags(new DnsQuestion(target, request.question().type()), false, false),
        client,
        tcp,
        (answer, _) -> {
          var whole =
              answer.rcode() != Rcode.NOERROR && answer.rcode() != Rcode.NXDOMAIN
                  ? localAnswer.sections()
                  : answer.sections(target).withAliases(localAnswer.sections().answers());
          var encoded = new EncodedDnsAnswer(request.question().name(), whole, 0);
          listener.onAnswer(
              answer.isTruncated() ? encoded.truncated() : encoded, DnsResponseSource.ZONE);
        });
  }

  private void send(
      DnsQuery query,
      DnsReplyChannel requester,
      EncodedDnsAnswer answer,
      DnsResponseSource origin) {
    var client = requester.client();
    var cookie = query.cookie();
    int limit =
        requester.isTcp()
            ? DnsResponseWriter.SIZE_MAX
            : client.local() || cookies.isValid(cookie, client.address())
                ? query.udpLimit()
                : query.size();
    var serverFlags = AaRaHeaderFlags.of(origin == DnsResponseSource.ZONE, client.local());
    int size =
        writer.write(
            query,
            answer,
            serverFlags,
            limit,
            cookie == null ? null : cookies.issue(cookie, client.address()));
    counts.add(origin, answer.rcode());
    log.add(query, requester, answer.rcode(), origin);
    requester.send(writer.bytes(), size);
  }

  /**
   * Resolves a name as it would be resolved for a local pod, and passes the answer with an
   * explanation to the callback, immediately or within a few seconds.
   *
   * @param questions the questions that a pod would try along its DNS search path, in order; a
   *     question is skipped if its name does not exist in a local zone, unless it is the last
   *     question
   */
  public void explain(List<DnsQuestion> questions, Consumer<DnsLookupResult> callback) {
    var question = questions.getFirst();
    var localAnswer = answerLocally(question);
    if (questions.size() > 1
        && localAnswer != null
        && localAnswer.sections().rcode() == Rcode.NXDOMAIN
        && localAnswer.endpoints().isEmpty()) {
      explain(questions.subList(1, questions.size()), callback);
    } else if (localAnswer != null && localAnswer.alias() == null) {
      callback.accept(
          new DnsLookupResult(
              question,
              localAnswer.sections(),
              DnsResponseSource.ZONE,
              localAnswer.rule(),
              localAnswer.endpoints(),
              Map.of()));
    } else {
      forward(
          new QuestionWithFlags(question, false, false),
          localAnswer,
          HOST,
          true,
          (answer, origin) -> {
            var states = upstreams.states();
            states
                .keySet()
                .retainAll(
                    upstreams.configuredFor(
                        localAnswer == null
                            ? question.name()
                            : Objects.requireNonNull(localAnswer.alias())));
            callback.accept(
                new DnsLookupResult(
                    question,
                    answer.sections(question.name()),
                    origin,
                    localAnswer == null
                        ? "the name is not in a zone of this node, so the"
                            + " query is forwarded upstream"
                        : localAnswer.rule(),
                    List.of(),
                    states));
          });
    }
  }
}
