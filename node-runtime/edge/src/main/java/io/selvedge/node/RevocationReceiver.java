// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.json.Json;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts a signed revocation on the node's socket, so that it takes effect without a running
 * authority. Thread-safe.
 *
 * @param self the name of this node
 * @param view supplies the node's view, or null while it has none
 * @param publish stores a record and passes it to gossip; must not block
 */
public record RevocationReceiver(
    String self, Supplier<@Nullable TrustedFabricView> view, Consumer<SignedRecord> publish) {
  static final String PREFIX = "revoke ";
  private static final String GRANT_PREFIX = PREFIX + "grant ";

  /** Returns the request line that delivers a revocation. */
  public static String request(SignedRecord revocation) {
    return PREFIX + revocation.bytes().hex();
  }

  /** Returns the request line for the grant of a node, which the signer of a revocation needs. */
  public static String grantRequest(String node) {
    return GRANT_PREFIX + node;
  }

  /** Replies with the node's subject and its encoded grant, or with an empty object. */
  private String grant(String name) {
    var reply = new TreeMap<String, String>();
    var current = view.get();
    if (current != null) {
      current
          .grants()
          .forEach((subject, grant) -> {
            if (grant.payload().name().equals(name)) {
              reply.put("subject", subject.toString());
              reply.put("grant", RecordCodec.payload(grant.payload()).hex());
            }
          });
    }
    return Json.write(ApiResponse.ok(reply));
  }

  /** Handles a request line. For a revocation, replies whether it is already in effect. */
  public String answer(String line) {
    if (line.startsWith(GRANT_PREFIX)) {
      return grant(line.substring(GRANT_PREFIX.length()).strip());
    }
    SignedRecord record;
    try {
      record = SignedRecord.parse(Bytes.ofHex(line.substring(PREFIX.length()).strip()));
    } catch (MalformedRecordException | IllegalArgumentException malformed) {
      return problem(400, "the revocation is malformed: " + malformed.getMessage());
    }
    var current = view.get();
    if (current == null) {
      return problem(503, "the node is still starting: try again shortly");
    }
    if (!(record.decodePayload() instanceof Revocation(var key, _, var owner))
        || (owner == null && !current.isAuthority(key))
        || !record.scope().equals(new ReplicationScope.Fabric())
        || !current.trust().isActiveAuthority(record.writer())
        || !new RecordVerifier().test(record)) {
      return problem(
          403,
          "the record is not a revocation that this fabric's current authority has signed: prepare"
              + " it again");
    }
    boolean applied = current.isRevoked(key);
    if (applied
        && owner != null
        && current.grants().values().stream()
            .anyMatch(grant -> grant.payload().name().equals(owner.name()))) {
      return problem(
          409,
          "the revocation is for an earlier key of %s, which has joined again: prepare a new one"
              .formatted(owner.name()));
    }
    if (!applied && owner != null && owner.name().equals(self)) {
      return problem(
          409,
          "%s is this node, which could not pass on its own revocation: run the command on another node"
              .formatted(self));
    }
    publish.accept(record);
    return Json.write(ApiResponse.ok(Map.of("applied", applied)));
  }

  private static String problem(int status, String message) {
    return Json.write(ApiResponse.problem(status, message));
  }
}
