// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import static io.selvedge.imports.ImportFixture.TILL;
import static io.selvedge.imports.ImportFixture.exported;
import static io.selvedge.imports.ImportFixture.till;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.imports.ImportFixture;
import io.selvedge.model.ServiceSpec;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ServiceExportConditionsTest {
  private final ServiceSpec service = exported(till(SHANGHAI, 0, 8080), 1, Map.of());

  private String conditions(String error, boolean published, @Nullable String failure) {
    var fixture = new ImportFixture();
    fixture.declare(service);
    return ServiceExportConditions.of(
            TILL, error, service, published ? fixture.tillImport() : null, failure)
        .valueStream()
        .map(each -> each.path("status").asText() + "/" + each.path("reason").asText())
        .collect(Collectors.joining(" "));
  }

  @Test
  void isPendingUntilServiceIsPublished() {
    assertThat(conditions("", false, null)).isEqualTo("True/Valid False/Pending False/NoConflicts");
  }

  @Test
  void failsIfOtherClustersCannotUseService() {
    assertThat(conditions("", true, "no shared pods")).startsWith("True/Valid False/Failed");
    assertThat(conditions("", false, "too many ports")).startsWith("True/Valid False/Failed");
  }

  @Test
  void staysReadyOnlyIfInvalidObjectHadValidVersion() {
    assertThat(conditions("too long", true, null)).startsWith("False/InvalidSpec True/Exported");
    assertThat(conditions("too long", false, null)).startsWith("False/InvalidSpec False/Failed");
  }
}
