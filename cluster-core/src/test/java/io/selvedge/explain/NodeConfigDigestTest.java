// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeConfigDigestTest {
  @Test
  void revocationChangesTheDigestOfCloudNodesAndOfPeers() {
    var records =
        new ArrayList<>(
            Fabrics.of(
                List.of(
                    new NodeShape(1, "a", Attachment.NATED),
                    new NodeShape(2, "b", Attachment.PUBLIC),
                    new NodeShape(3, "c", Attachment.PUBLIC)),
                Map.of("line", List.of(1, 2))));
    var before = Fabrics.view(records);
    records.add(Fabrics.revocation(2));
    var after = Fabrics.view(records);

    assertThat(List.of(0, 1, 3))
        .filteredOn(node ->
            !NodeConfigDigest.of(before, Fabrics.subject(node))
                .equals(NodeConfigDigest.of(after, Fabrics.subject(node))))
        .containsExactly(0, 1);
  }
}
