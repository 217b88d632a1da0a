// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery.QuestionWithFlags;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.EncodedDnsAnswer;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import java.util.LinkedHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches answers from upstream DNS servers, including expired ones that can be served stale. Names
 * that do not exist use a separate partition, so that a flood of such queries cannot evict existing
 * names.
 */
final class UpstreamCache {
  private static final int TTL_MAX = 3_600;
  private static final int NEGATIVE_TTL_MAX = 60;

  private final LruPartition found = new LruPartition(2 << 20);
  private final LruPartition missing = new LruPartition(1 << 19);

  /** A cached answer with its arrival time and lifetime in milliseconds. */
  static final class CachedAnswer {
    final EncodedDnsAnswer answer;
    final boolean positive;
    final long receivedAt;
    final long ttlMillis;

    /** The time before which the upstream servers are not queried for a fresh answer. */
    long retryAt = Long.MIN_VALUE;

    CachedAnswer(EncodedDnsAnswer answer, boolean positive, long receivedAt, long ttlMillis) {
      this.answer = answer;
      this.positive = positive;
      this.receivedAt = receivedAt;
      this.ttlMillis = ttlMillis;
    }

    boolean isFailure() {
      return answer.rcode() != Rcode.NOERROR && answer.rcode() != Rcode.NXDOMAIN;
    }

    /**
     * Creates a cache entry with capped TTLs. A negative answer without an SOA record expires
     * immediately.
     */
    static CachedAnswer of(DnsQuestion question, DnsResponseSections sections, long now) {
      boolean positive =
          sections.rcode() == Rcode.NOERROR
              && sections.answers().stream()
                  .anyMatch(
                      each -> each.type() == question.type() || question.type() == DnsType.ANY);
      int maxTtl =
          positive
              ? TTL_MAX
              : Math.min(
                  NEGATIVE_TTL_MAX,
                  sections.authority().stream()
                      .filter(each -> each.type() == DnsType.SOA)
                      .mapToInt(ResourceRecord::negativeTtl)
                      .findFirst()
                      .orElse(0));
      var bounded = sections.map(each -> each.withTtl(Math.min(each.ttl(), maxTtl)));
      int seconds =
          Stream.concat(bounded.answers().stream(), bounded.authority().stream())
              .mapToInt(ResourceRecord::ttl)
              .min()
              .orElse(0);
      return new CachedAnswer(
          new EncodedDnsAnswer(question.name(), bounded, 0), positive, now, 1_000L * seconds);
    }
  }

  @Nullable CachedAnswer get(QuestionWithFlags request) {
    var cached = found.entries.get(request);
    return cached == null ? missing.entries.get(request) : cached;
  }

  void put(QuestionWithFlags request, CachedAnswer cached) {
    if (cached.positive && cached.ttlMillis == 0) {
      return;
    } // An answer with TTL 0 must not be cached (RFC 8767, section 7).
    found.remove(request);
    missing.remove(request);
    (cached.answer.rcode() == Rcode.NOERROR ? found : missing).add(request, cached);
  }

  /** A cache partition with a size limit in bytes and least-recently-used eviction. */
  private static final class LruPartition {
    private final LinkedHashMap<QuestionWithFlags, CachedAnswer> entries =
        new LinkedHashMap<>(16, 0.75f, true);
    private int free;

    LruPartition(int bytes) {
      this.free = bytes;
    }

    void add(QuestionWithFlags request, CachedAnswer cached) {
      entries.put(request, cached);
      free -= weight(request, cached);
      while (free < 0) {
        remove(entries.firstEntry().getKey());
      }
    }

    void remove(QuestionWithFlags request) {
      var cached = entries.remove(request);
      free += cached == null ? 0 : weight(request, cached);
    }

    private static int weight(QuestionWithFlags request, CachedAnswer cached) {
      return 150
          + cached.answer.weight()
          + request.question().name().labels().stream()
              .mapToInt(label -> 48 + label.length())
              .sum();
    }
  }
}
