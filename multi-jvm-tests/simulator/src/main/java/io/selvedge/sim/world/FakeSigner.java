// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignatureVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Creates and verifies fast fake signatures for the simulator, and tracks which records were
 * signed. Simulated nodes cannot forge signatures, because valid ones are only available through
 * the key's {@link Signer}.
 */
public final class FakeSigner implements SignatureVerifier {
  private static final int SIGNATURE_SIZE = 64;

  private final Map<RecordPublicKey, Map<String, Bytes>> bodies = new HashMap<>();
  private final Map<String, Set<RecordPublicKey>> writers = new HashMap<>();
  private final Set<Bytes> signed = new HashSet<>();
  private final Set<RecordPublicKey> dishonest = new HashSet<>();
  private @Nullable String equivocation;
  private boolean authenticates = true;

  /** Returns a signer whose key is derived from the given number. */
  public Signer signer(int number) {
    var bytes = new byte[32];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (number * 37 + i * 11 + (number >> 8));
    }
    bytes[0] = (byte) number;
    bytes[1] = (byte) (number >> 8);
    return new HashSigner(new RecordPublicKey(Bytes.of(bytes)), authenticates);
  }

  /** Makes all later signers accept any datagram, to inject a bug. */
  void disableAuthentication() {
    authenticates = false;
  }

  private record HashSigner(RecordPublicKey key, boolean authenticates) implements Signer {

    @Override
    public Bytes sign(Bytes bytes) {
      return signature(key, bytes);
    }

    @Override
    public Bytes authenticate(RecordPublicKey peer, Bytes bytes) {
      long pair = mix(0, key.bytes().toArray()) + mix(0, peer.bytes().toArray());
      return Bytes.ofLongs(pair, authenticates ? mix(pair, bytes.toArray()) : 0);
    }
  }

  /**
   * Marks a key as hostile, so that conflicting records signed with it are no longer reported as a
   * bug.
   */
  public void markDishonest(RecordPublicKey key) {
    dishonest.add(key);
  }

  public boolean isHonest(RecordPublicKey key) {
    return !dishonest.contains(key);
  }

  /**
   * Clears the list of record versions that a key has signed, after the key's owner has lost its
   * disk. The owner no longer knows which versions it has used, so signing one again must not be
   * reported as a bug.
   */
  void clearHistory(RecordPublicKey key) {
    bodies.remove(key);
  }

  /**
   * Registers a signed record, and detects whether an honest writer has signed two different
   * payloads with the same version.
   */
  public void register(SignedRecord record) {
    var header = record.header();
    boolean isNew = signed.add(record.hash());
    var slot = record.slot() + "@" + header.version();
    writers
        .computeIfAbsent(
            header.type() + " " + header.subject() + "@" + header.version(), _ -> new HashSet<>())
        .add(header.writer());
    var before =
        bodies
            .computeIfAbsent(header.writer(), _ -> new HashMap<>())
            .putIfAbsent(slot, record.body());
    if (isNew && before != null && !before.equals(record.body()) && isHonest(header.writer())) {
      equivocation =
          ("version %s was signed with two different payloads by %.8s; the"
                  + " second is the %s record of %s")
              .formatted(header.version(), header.writer(), header.type(), header.subject());
    }
  }

  /** Returns whether exactly this record was signed by its writer, and so is not a forgery. */
  public boolean isKnown(SignedRecord record) {
    return signed.contains(record.hash());
  }

  /**
   * Returns the keys that have signed a record, or an empty set if the record is unknown.
   *
   * @param record the record's identifier, in the format {@code "TYPE SUBJECT@VERSION"}
   */
  public Set<RecordPublicKey> writersOf(String record) {
    return writers.getOrDefault(record, Set.of());
  }

  /**
   * Returns a description of two conflicting records signed by an honest writer, or null if no such
   * conflict has occurred.
   */
  public @Nullable String equivocation() {
    return equivocation;
  }

  @Override
  public boolean verify(RecordPublicKey key, Bytes bytes, Bytes signature) {
    return signature.equals(signature(key, bytes));
  }

  private static Bytes signature(RecordPublicKey key, Bytes bytes) {
    long a = mix(0x9e3779b97f4a7c15L, key.bytes().toArray());
    long b = mix(a, bytes.toArray());
    var signature = new byte[SIGNATURE_SIZE];
    for (int i = 0; i < SIGNATURE_SIZE; i++) {
      signature[i] = (byte) ((i < 32 ? a + b : b) >>> (8 * (i % 8)));
    }
    return Bytes.of(signature);
  }

  private static long mix(long start, byte[] bytes) {
    long hash = start;
    for (byte each : bytes) {
      hash = (hash ^ each) * 0x100000001b3L;
      hash ^= hash >>> 29;
    }
    return hash;
  }
}
