// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.replication.trust.View;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeConfigDigestTest {
  private final View view = view(List.of(1, 2, 4), List.of(3, 4));

  @Test
  void expectedDigestOfCloudNodeCoversAllChanges() {
    var less = view(List.of(1, 2, 4), List.of());
    var cloud = view.grants().firstKey();
    var edge = view.grants().headMap(view.grants().lastKey()).lastKey();
    assertThat(NodeConfigDigest.expectedOn(view, cloud))
        .isNotEqualTo(NodeConfigDigest.expectedOn(less, cloud));
    assertThat(NodeConfigDigest.of(view, cloud)).isEqualTo(NodeConfigDigest.of(less, cloud));
    assertThat(NodeConfigDigest.expectedOn(view, edge)).isEqualTo(NodeConfigDigest.of(view, edge));
  }

  private static View view(List<Integer> line, List<Integer> office) {
    return Fabrics.view(
        Fabrics.of(
            List.of(
                new NodeShape(1, "a", Attachment.NATED),
                new NodeShape(2, "b", Attachment.PUBLIC),
                new NodeShape(3, "c", Attachment.PUBLIC),
                new NodeShape(4, "c", Attachment.PUBLIC)),
            office.isEmpty() ? Map.of("line", line) : Map.of("line", line, "office", office)));
  }
}
