// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.json.Json;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import io.selvedge.wire.MalformedRecordException;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts a signed revocation on the node's socket, so that it takes effect without a running
 * authority. Thread-safe.
 *
 * @param view supplies the node's view, or null while it has none
 * @param publish stores a record and passes it to gossip; must not block
 */
public record RevocationReceiver(Supplier<@Nullable View> view, Consumer<SignedRecord> publish) {
    static final String PREFIX = "revoke ";

    /** Returns the request line that delivers a revocation. */
    public static String request(SignedRecord revocation) {
        return PREFIX + revocation.bytes().hex();
    }

    String answer(String line) {
        SignedRecord record;
        try {
            record = SignedRecord.parse(Bytes.ofHex(line.substring(PREFIX.length()).strip()));
        } catch (MalformedRecordException | IllegalArgumentException malformed) {
            return Json.write(
                    ApiResponse.problem(
                            400, "the revocation is malformed: " + malformed.getMessage()));
        }
        var current = view.get();
        if (current == null) {
            return Json.write(
                    ApiResponse.problem(503, "the node is still starting: try again shortly"));
        }
        if (!record.header().type().equals(RecordType.REVOCATION)
                || !record.scope().equals(new Scope.Fabric())
                || !current.trust().isActiveAuthority(record.header().writer())
                || !new RecordVerifier().test(record)) {
            return Json.write(
                    ApiResponse.problem(
                            403,
                            "the record is not a revocation that this fabric's authority has signed"));
        }
        publish.accept(record);
        return Json.write(ApiResponse.ok(Map.of()));
    }
}
