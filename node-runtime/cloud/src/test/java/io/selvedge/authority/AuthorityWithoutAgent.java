// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.audit.AuditRetention;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.bootstrap.CloudNodeDiscoverySources;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.RecordLookup;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Opens a {@link CloudAuthority} that has no node agent and is in no cluster set. */
public final class AuthorityWithoutAgent {
  private AuthorityWithoutAgent() {}

  /** Returns the parameters for the only cloud node of a fabric. */
  public static CloudAuthority.Parameters parameters(
      String cluster,
      String node,
      Path key,
      JournalSettings journal,
      CloudAuthority.ApiParameters api,
      @Nullable AuthorityDirectories directories) {
    return new CloudAuthority.Parameters(
        cluster,
        node,
        new TreeSet<>(List.of(node)),
        key,
        journal,
        api,
        directories,
        new CloudNodeDiscoverySources(Map::of, List.of(), Path.of(""), ""),
        new AuditRetention(Duration.ZERO));
  }

  public static CloudAuthority open(
      CloudAuthority.Parameters parameters,
      RecordLookup lookup,
      Consumer<List<SignedRecord>> publish)
      throws IOException {
    var noRecords = TrustedFabricView.of(List.of(), new RecordPublicKey(Bytes.of(new byte[32])));
    return CloudAuthority.open(
        parameters,
        new ClusterSetRecordLookup(() -> noRecords, lookup),
        publish,
        KubernetesObjectListener.NONE);
  }
}
