// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.RecordType;
import io.selvedge.wire.MalformedRecordException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the trust bundle and revocations that a {@link MemberClusterProfile} embeds. A profile with
 * an invalid embedded record is rejected like a record with an invalid signature, so the embedded
 * records of a stored profile are always verified.
 */
public final class MemberClusterTrustBundleReader {
  private MemberClusterTrustBundleReader() {}

  /** Returns the embedded records, without those that are malformed or of another type. */
  public static List<SignedRecord> of(MemberClusterProfile profile) {
    return profile.trust().stream().flatMap(bytes -> Stream.ofNullable(parse(bytes))).toList();
  }

  /** Returns false if the record is a profile with an invalid embedded record. */
  static boolean isValidOrAbsent(SignedRecord record, SignatureVerifier verifier) {
    if (!record.type().equals(RecordType.CLUSTER_PROFILE)
        || !(record.decodePayload() instanceof MemberClusterProfile profile)) {
      return true;
    }
    var embedded = of(profile);
    return embedded.size() == profile.trust().size()
        && embedded.stream().allMatch(each -> verifier.verify(each));
  }

  private static @Nullable SignedRecord parse(Bytes bytes) {
    try {
      var record = SignedRecord.parse(bytes);
      var type = record.type();
      return type.equals(RecordType.TRUST_BUNDLE) || type.equals(RecordType.REVOCATION)
          ? record
          : null;
    } catch (MalformedRecordException malformed) {
      return null;
    }
  }
}
