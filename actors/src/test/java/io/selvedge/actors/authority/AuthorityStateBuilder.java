// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.AuthorityEvent.AddressAllocated;
import io.selvedge.actors.authority.AuthorityEvent.FabricCreated;
import io.selvedge.actors.authority.AuthorityEvent.NodeNamed;
import io.selvedge.actors.authority.AuthorityEvent.Published;
import io.selvedge.actors.authority.AuthorityState.Created;
import io.selvedge.actors.authority.AuthorityState.Empty;
import io.selvedge.actors.authority.AuthorityState.SlotKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds an {@link AuthorityState} by applying events one at a time, without copying the whole
 * state for each event. Not thread-safe.
 */
public final class AuthorityStateBuilder {
  private final TreeMap<String, String> uids = new TreeMap<>();
  private final TreeMap<String, IpAddress> addresses = new TreeMap<>();
  private final TreeMap<SlotKey, Payload> published = new TreeMap<>();
  private final TreeMap<ReplicationScope, Long> publications = new TreeMap<>();
  private final Set<String> knownUids = new HashSet<>();
  private final Set<IpAddress> knownAddresses = new HashSet<>();
  private final Set<RecordPublicKey> revoked = new HashSet<>();
  private @Nullable FabricCreated creation;
  private RecordVersion last = new RecordVersion(0, 0);

  private AuthorityStateBuilder() {}

  public static AuthorityStateBuilder of(AuthorityState state) {
    var builder = new AuthorityStateBuilder();
    if (state instanceof Created created) {
      builder.creation =
          new FabricCreated(created.cluster(), created.last().epoch(), created.fabricCidr());
      builder.last = created.last();
      builder.uids.putAll(created.uids());
      builder.addresses.putAll(created.addresses());
      builder.published.putAll(created.published());
      builder.publications.putAll(created.publications());
      builder.knownUids.addAll(created.uids().values());
      builder.knownAddresses.addAll(created.addresses().values());
      builder.revoked.addAll(created.revoked());
    }
    return builder;
  }

  /**
   * Applies an event. The builder must not be used after a failure.
   *
   * @throws IllegalArgumentException if the event contradicts the current state
   */
  public void apply(AuthorityEvent event) {
    if (creation == null) {
      if (!(event instanceof FabricCreated created)) {
        throw new IllegalArgumentException("event precedes the creation of the fabric: " + event);
      }
      creation = created;
      last = new RecordVersion(created.epoch(), 0);
    } else if (!tryApply(event)) {
      throw new IllegalArgumentException("event contradicts an earlier decision: " + event);
    }
  }

  public AuthorityState state() {
    return creation == null
        ? new Empty()
        : new Created(
            creation.cluster(),
            creation.fabricCidr(),
            last,
            uids,
            addresses,
            published,
            publications);
  }

  RecordVersion last() {
    return last;
  }

  @Nullable String uid(String name) {
    return uids.get(name);
  }

  boolean isTaken(String uid) {
    return knownUids.contains(uid);
  }

  @Nullable IpAddress address(String uid) {
    return addresses.get(uid);
  }

  int addressCount() {
    return addresses.size();
  }

  boolean isRevoked(RecordPublicKey key) {
    return revoked.contains(key);
  }

  @Nullable Payload published(SlotKey slot) {
    return published.get(slot);
  }

  /**
   * Returns the last grant that was published for the node, whether or not it is still live, or
   * null if there is none.
   */
  @Nullable NodeGrant grant(RecordSubjectId node) {
    var slot = new SlotKey(new ReplicationScope.OfNode(node), RecordType.NODE_GRANT, node);
    return published.get(slot) instanceof NodeGrant grant ? grant : null;
  }

  /** Returns the scopes that have a publication number. */
  List<ReplicationScope> publications() {
    return List.copyOf(publications.keySet());
  }

  long publication(ReplicationScope scope) {
    return publications.getOrDefault(scope, 0L);
  }

  private boolean tryApply(AuthorityEvent event) {
    return switch (event) {
      case FabricCreated _ -> false;
      case NodeNamed(var name, var uid) -> knownUids.add(uid) && uids.put(name, uid) == null;
      case AddressAllocated(var uid, var address) ->
          knownAddresses.add(address) && addresses.put(uid, address) == null;
      case Published recordEvent -> {
        boolean higher = recordEvent.version().compareTo(last) > 0;
        last = recordEvent.version();
        publish(recordEvent);
        yield higher;
      }
    };
  }

  private void publish(Published recordEvent) {
    var payload = recordEvent.payload();
    published.put(new SlotKey(recordEvent.scope(), payload.type(), recordEvent.subject()), payload);
    long publication = recordEvent.publication();
    if (payload instanceof Payload.Roster roster) {
      publication = roster.publication();
    }
    if (publication > 0) {
      publications.merge(recordEvent.scope(), publication, Math::max);
    }
    if (payload instanceof Revocation(var key, _, _)) {
      revoked.add(key);
    }
  }
}
