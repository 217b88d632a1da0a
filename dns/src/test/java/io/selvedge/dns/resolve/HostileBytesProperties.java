// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.zone.DnsFixtures;
import java.util.Arrays;
import java.util.Objects;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.xbill.DNS.CookieOption;

/**
 * Checks that the DNS responder handles corrupted or truncated messages from clients and upstream
 * servers.
 */
class HostileBytesProperties {
  private static final int MESSAGES_PER_TRY = 300;

  @Property(tries = 50)
  void sendsAtMostOneValidResponseWithoutAmplification(@ForAll long seed) {
    var random = new Random(seed);
    var io = new FakeResolverIo(false, 0);
    io.addService(DnsFixtures.largeService("till", 40));
    for (int i = 0; i < MESSAGES_PER_TRY; i++) {
      var query =
          DnsJava.query(
              "till.shop.svc." + (random.nextBoolean() ? "global" : "cluster.local"),
              random.nextBoolean() ? DnsType.A : DnsType.SRV);
      var bytes =
          mutate(
              (random.nextBoolean()
                      ? query
                      : DnsJava.edns(query, 4096, new CookieOption(new byte[8], new byte[16])))
                  .toWire(),
              random);
      var client = random.nextBoolean() ? FakeResolverIo.POD : FakeResolverIo.EXTERNAL_CLIENT;
      var requester = io.ask(client, false, bytes);
      io.advanceMillis(UpstreamDnsLookup.TIMEOUT_MILLIS);

      assertThat(requester.responses())
          .hasSizeLessThan(2)
          .allSatisfy(response -> {
            assertThat(response.length)
                .isLessThanOrEqualTo(client.local() ? DnsQuery.UDP_MAX : bytes.length);
            assertThat(DnsJava.read(response).numBytes()).isEqualTo(response.length);
          });
    }
  }

  @Property(tries = 50)
  void neverForwardsMalformedUpstreamResponse(@ForAll long seed) {
    var random = new Random(seed);
    var io = new FakeResolverIo(false, 0);
    for (int i = 0; i < MESSAGES_PER_TRY; i++) {
      var name = "n%d.example.org.".formatted(i);
      var requester = io.ask(name);
      var sent = io.pending.getLast();
      sent.onResponse()
          .accept(
              mutate(
                  DnsJava.response(
                          sent.query(),
                          0,
                          name + " 9 IN CNAME a.example.org.",
                          "a.example.org. 9 IN A 192.0.2.1",
                          "a.example.org. 9 IN SRV 1 2 3 " + name,
                          "example.org. 9 IN SOA a.example.org. b.example.org. 1 1 1 1 1")
                      .toWire(),
                  random));
      io.advanceMillis(UpstreamDnsLookup.TIMEOUT_MILLIS);

      assertThat(requester.responses())
          .singleElement()
          .satisfies(response ->
              Objects.requireNonNull(DnsResponse.parse(response))
                  .sections()
                  .all()
                  .forEach(each -> assertThat(each.value()).matches("[ -~]*")));
    }
  }

  private static byte[] mutate(byte[] bytes, Random random) {
    for (int changes = random.nextInt(3); changes > 0; changes--) {
      bytes[random.nextInt(bytes.length)] =
          (byte) (random.nextBoolean() ? random.nextInt() : random.nextInt(3));
    }
    return random.nextInt(5) == 0 ? Arrays.copyOf(bytes, random.nextInt(bytes.length)) : bytes;
  }
}
