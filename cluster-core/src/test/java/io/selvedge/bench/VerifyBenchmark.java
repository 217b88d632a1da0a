// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Bytes;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.MalformedRecordException;
import org.openjdk.jmh.annotations.Benchmark;

/** Measures the cost of parsing a node's endpoint record and of verifying its signature. */
public class VerifyBenchmark extends BenchmarkBase {
  private final RecordVerifier verifier = new RecordVerifier();
  private final SignedRecord endpoint = endpoint();
  private final Bytes bytes = endpoint.bytes();

  private static SignedRecord endpoint() {
    var decoded = new LargeFabric(100, 100).endpoint(2, 2);
    return TestKeys.signer(2)
        .sign(
            decoded.header().subject(),
            decoded.header().scope(),
            decoded.header().version(),
            decoded.payload());
  }

  @Benchmark
  public boolean ed25519() {
    return verifier.test(endpoint);
  }

  @Benchmark
  public SignedRecord parse() throws MalformedRecordException {
    return SignedRecord.parse(bytes);
  }
}
