// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.sharding.EntityShardingConfig.PassivationPolicy;
import org.junit.jupiter.api.Test;

class ShardedEntityClientTest {
  @Test
  void passivatesServiceEntitiesOnlyOnSingleCloudNode() {
    assertThat(ShardedEntityClient.retention(EntityKind.SERVICE, true))
        .isInstanceOf(PassivationPolicy.PassivateWhenIdle.class);
    assertThat(ShardedEntityClient.retention(EntityKind.SERVICE, false))
        .isInstanceOf(PassivationPolicy.NeverPassivate.class);
    assertThat(ShardedEntityClient.retention(EntityKind.NODE, true))
        .isInstanceOf(PassivationPolicy.NeverPassivate.class);
  }
}
