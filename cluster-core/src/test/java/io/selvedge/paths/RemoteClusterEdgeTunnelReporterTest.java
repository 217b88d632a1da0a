// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.ratelimit.RecordQuota;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RemoteClusterEdgeTunnelReporterTest {
  private static final RecordSubjectId REMOTE = new RecordSubjectId("suzhou", "edge1");
  private static final IkeEndpoint AT = new IkeEndpoint(IpAddress.parse("203.0.113.2"), 4500);

  @Test
  void flappingTunnelLeavesMostOfTheRecordQuotaAndItsLastStateIsPublished() {
    var reporter = new RemoteClusterEdgeTunnelReporter();
    var published = new ArrayList<RemoteEdgeTunnels>();
    for (long now = 0; now < 65_000; now += 100) {
      boolean direct = now < 60_000 && now % 200 == 0;
      var paths = List.of(new RemoteClusterEdgePath(REMOTE, direct ? AT : null, ""));
      Optional.ofNullable(reporter.next(paths, now)).ifPresent(published::add);
      if (now == 100) {
        assertThat(published).as("the first failure is not delayed").hasSize(2);
      }
    }
    // A record that replaces another record costs two tokens.
    assertThat(2 * published.size()).isLessThan(60 * RecordQuota.NODE.rate().tokens() / 4);
    assertThat(published.getLast().direct()).isEmpty();
  }
}
