// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import java.time.Duration;

/**
 * The parameters of a scale simulation.
 *
 * @param nodes the total number of nodes, including the connector
 * @param community the number of members per Community; every edge belongs to exactly one Community
 * @param loss the fraction of datagrams that are lost
 * @param idle the virtual time for which idle traffic is measured
 * @param partition the virtual time for which the fabric is split into two halves, or zero for no
 *     partition
 * @param naive whether every node replicates all records and has random neighbors, instead of using
 *     scopes
 */
public record ScaleSettings(
    int nodes,
    int sites,
    int community,
    double loss,
    long seed,
    Duration idle,
    Duration partition,
    boolean naive) {
  /** The maximum number of simulated nodes, limited so that each node gets its own pod CIDR. */
  public static final int MAX_NODES = 20_000;

  private static final Duration MAX_DURATION = Duration.ofHours(24);

  /**
   * Validates the settings.
   *
   * @throws IllegalArgumentException if a value is out of range; the message names the option and
   *     its valid range
   */
  public ScaleSettings {
    require(
        nodes >= 3 && nodes <= MAX_NODES,
        "--nodes %d: must be from 3 to %d".formatted(nodes, MAX_NODES));
    require(
        sites >= 1 && sites < nodes,
        "--sites %d: must be from 1 to %d (less than --nodes)".formatted(sites, nodes - 1));
    require(
        community >= 2 && community < nodes,
        "--community %d: must be from 2 to %d (less than --nodes)".formatted(community, nodes - 1));
    require(
        loss >= 0 && loss <= 0.9,
        ("--loss %s: must be from 0 to 0.9, given as a fraction such as 0.01"
                + " or a percentage such as 1%%")
            .formatted(loss));
    require(
        idle.compareTo(Duration.ofSeconds(1)) >= 0 && idle.compareTo(MAX_DURATION) <= 0,
        "--duration %s: must be from 1s to 24h".formatted(idle));
    require(
        !partition.isNegative() && partition.compareTo(MAX_DURATION) <= 0,
        "--partition-hours %s: must be from 0 to 24".formatted(partition.toMinutes() / 60.0));
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
