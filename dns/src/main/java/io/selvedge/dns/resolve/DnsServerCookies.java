// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.IpAddress;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import javax.crypto.Mac;
import org.jspecify.annotations.Nullable;

/**
 * Issues and verifies DNS server cookies (RFC 7873) in the format of RFC 9018. Cookies are never
 * shared between servers, so they use HMAC-SHA256 from the JDK instead of SipHash.
 */
final class DnsServerCookies {
  private static final int CLIENT_SIZE = 8;
  private static final int HASHED_SIZE = CLIENT_SIZE + 8;
  private static final int COOKIE_SIZE = HASHED_SIZE + 8;
  private static final int VERSION = 1 << 24;
  private static final int LIFETIME_SECONDS = 3_600;

  private final DnsResolverIo io;
  private @Nullable Mac mac;

  DnsServerCookies(DnsResolverIo io) {
    this.io = io;
  }

  /** Returns the client cookie from the received option, followed by a new server cookie. */
  byte[] issue(byte[] received, IpAddress client) {
    return issue(received, seconds(), client);
  }

  /** Returns whether the cookie was issued to this client address within the last hour. */
  boolean isValid(byte @Nullable [] received, IpAddress client) {
    if (received == null || received.length != COOKIE_SIZE) {
      return false;
    }
    int stamp = ByteBuffer.wrap(received).getInt(HASHED_SIZE - Integer.BYTES);
    return seconds() - stamp <= LIFETIME_SECONDS
        && MessageDigest.isEqual(received, issue(received, stamp, client));
  }

  private byte[] issue(byte[] received, int stamp, IpAddress client) {
    var cookie =
        ByteBuffer.allocate(COOKIE_SIZE)
            .put(received, 0, CLIENT_SIZE)
            .putInt(VERSION)
            .putInt(stamp);
    var keyed = mac();
    keyed.update(cookie.array(), 0, HASHED_SIZE);
    return cookie
        .put(keyed.doFinal(client.bytes().toArray()), 0, COOKIE_SIZE - HASHED_SIZE)
        .array();
  }

  private int seconds() {
    return (int) (io.millis() / 1_000);
  }

  /**
   * Returns the HMAC, which is created lazily because the resolvers of most pods send no cookies.
   */
  private Mac mac() {
    if (mac == null) {
      mac = Digests.hmacSha256(Bytes.ofLongs(io.random(), io.random()).toArray());
    }
    return mac;
  }
}
