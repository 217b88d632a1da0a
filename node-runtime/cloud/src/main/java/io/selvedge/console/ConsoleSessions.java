// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Issues the console's one-time links, and exchanges them for sessions. Thread-safe.
 *
 * <p>Browsers send a cookie to every port of a host, so any other server on the user's loopback
 * address would receive it. A session therefore has two secrets: the cookie, and a key that is part
 * of the cookie's path and that only the console's own origin stores.
 */
final class ConsoleSessions {
  static final Duration LINK_LIFETIME = Duration.ofMinutes(10);
  static final Duration SESSION_LIFETIME = Duration.ofHours(12);
  static final Duration IDLE_TIMEOUT = Duration.ofHours(2);

  /** The maximum number of unused links, and of sessions. A new entry replaces the oldest. */
  static final int MAX_ENTRIES = 64;

  private static final int SECRET_BYTES = 24;

  private final SecureRandom random = new SecureRandom();
  private final InstantSource clock;
  private final List<OneTimeLink> links = new ArrayList<>();

  /** The time of the last request of each session, with the least recently used session first. */
  private final LinkedHashMap<Session, Instant> lastUse = new LinkedHashMap<>();

  record OneTimeLink(String token, Instant expires) {}

  /** A session, with the token of the link that started it. */
  record Session(String token, String key, String cookie, Instant expires) {}

  ConsoleSessions(InstantSource clock) {
    this.clock = clock;
  }

  synchronized OneTimeLink newLink() {
    if (links.size() == MAX_ENTRIES) {
      links.removeFirst();
    }
    links.add(new OneTimeLink(secret(), clock.instant().plus(LINK_LIFETIME)));
    return links.getLast();
  }

  /** Uses up a link and returns a new session, or null if the link is unknown or has expired. */
  synchronized @Nullable Session login(String token) {
    expire();
    if (!links.removeIf(link -> isEqual(link.token(), token))) {
      return null;
    }
    if (lastUse.size() == MAX_ENTRIES) {
      lastUse.pollFirstEntry();
    }
    var session = new Session(token, secret(), secret(), clock.instant().plus(SESSION_LIFETIME));
    lastUse.put(session, clock.instant());
    return session;
  }

  /** Invalidates a link, or ends the session that it started. Ignores an unknown token. */
  synchronized void logout(String token) {
    links.removeIf(link -> isEqual(link.token(), token));
    lastUse.keySet().removeIf(session -> isEqual(session.token(), token));
  }

  /** Returns whether the secrets belong to a valid session, and restarts its idle timeout. */
  synchronized boolean authenticate(String key, String cookie) {
    expire();
    var found =
        lastUse.keySet().stream()
            .filter(each -> isEqual(each.key(), key) && isEqual(each.cookie(), cookie))
            .findAny();
    found.ifPresent(session -> lastUse.putLast(session, clock.instant()));
    return found.isPresent();
  }

  /** Returns whether all links and sessions have expired. */
  synchronized boolean isEmpty() {
    expire();
    return links.isEmpty() && lastUse.isEmpty();
  }

  private void expire() {
    var now = clock.instant();
    links.removeIf(link -> !now.isBefore(link.expires()));
    lastUse
        .entrySet()
        .removeIf(each ->
            !now.isBefore(each.getKey().expires())
                || !now.isBefore(each.getValue().plus(IDLE_TIMEOUT)));
  }

  private String secret() {
    var bytes = new byte[SECRET_BYTES];
    random.nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private static boolean isEqual(String secret, String presented) {
    return MessageDigest.isEqual(secret.getBytes(UTF_8), presented.getBytes(UTF_8));
  }
}
