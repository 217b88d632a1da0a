// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

/**
 * The definition of one site in a simulation scenario.
 *
 * @param natTimeoutMillis the idle timeout of the site's NAT mappings, or zero if the site has no
 *     NAT
 * @param strict whether the NAT accepts inbound packets only from endpoints that the internal node
 *     has contacted
 */
public record ScenarioSiteSpec(long natTimeoutMillis, boolean strict) {
  /**
   * Returns whether the site's NAT is symmetric, which means that it uses a different port for each
   * destination. The choice is pseudo-random: a NAT with {@code strict} filtering is symmetric if
   * its timeout is an odd number.
   */
  public boolean symmetric() {
    return strict && natTimeoutMillis % 2 == 1;
  }

  public boolean hasNat() {
    return natTimeoutMillis > 0;
  }
}
