// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.selvedge.disk.AtomicFile;
import io.selvedge.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Issues the console's one-time links, and exchanges them for sessions. Thread-safe.
 *
 * <p>Browsers send a cookie to every port of a host, so any other server on the user's loopback
 * address would receive it. A session therefore has two secrets: the cookie, and a key that is part
 * of the cookie's path and that only the console's own origin stores.
 */
final class ConsoleSessions {
  private static final Logger LOG = LoggerFactory.getLogger(ConsoleSessions.class);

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

  private @Nullable Path file;

  record OneTimeLink(String token, Instant expires) {}

  /** A session, with the token of the link that started it. */
  record Session(String token, String key, String cookie, Instant expires) {}

  record SavedSessions(List<Session> sessions) {}

  ConsoleSessions(InstantSource clock) {
    this.clock = clock;
  }

  /** Adds the sessions that an earlier process saved in a file, and saves each change there. */
  synchronized void restore(Path saved) throws IOException {
    file = saved;
    if (Files.exists(saved)) {
      for (var session : Json.read(Files.readString(saved), SavedSessions.class).sessions()) {
        lastUse.put(session, clock.instant());
      }
    }
  }

  private void save() {
    try {
      if (file != null) {
        // If the write fails, no earlier file may bring back a session that has ended.
        AtomicFile.delete(file);
        AtomicFile.writeSecret(file, Json.write(new SavedSessions(List.copyOf(lastUse.keySet()))));
      }
    } catch (IOException failed) {
      LOG.warn("failed to save the console's sessions: {}", failed.toString());
    }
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
    save();
    return session;
  }

  /** Invalidates a link, or ends the session that it started. Ignores an unknown token. */
  synchronized void logout(String token) {
    links.removeIf(link -> isEqual(link.token(), token));
    endSessions(each -> isEqual(each.getKey().token(), token));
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
    endSessions(each ->
        !now.isBefore(each.getKey().expires())
            || !now.isBefore(each.getValue().plus(IDLE_TIMEOUT)));
  }

  private void endSessions(Predicate<Map.Entry<Session, Instant>> hasEnded) {
    if (lastUse.entrySet().removeIf(hasEnded)) {
      save();
    }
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
