// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for the {@link HostConfigDriver} behavior that the reconciler relies on: applying
 * a diff produces exactly the desired state.
 */
public abstract class HostConfigDriverContract<R extends HostNetworkResource> {
  private static final PlanEntryExplanation TEST_REASON =
      new PlanEntryExplanation("required by a test", List.of());

  /**
   * Returns a driver for the host under test that has no cached state, as after a process restart.
   */
  protected abstract HostConfigDriver<R> openDriver() throws IOException;

  /** Returns the resources of the initial plan. */
  protected abstract List<R> firstPlan();

  /**
   * Returns the resources of a later plan, which keeps some resources of the initial plan and adds
   * new resources.
   */
  protected abstract List<R> secondPlan();

  /** Returns whether the resource can be changed but never removed, such as a kernel setting. */
  protected boolean isPermanent(HostNetworkResource resource) {
    return false;
  }

  /** Removes the resource from the host without using the driver, to simulate drift. */
  protected abstract void drift(R resource) throws IOException;

  protected static <R extends HostNetworkResource>
      SortedMap<String, PlannedHostResource<R>> desired(List<R> resources) {
    var desired = new TreeMap<String, PlannedHostResource<R>>();
    resources.forEach(
        each -> desired.put(each.key(), new PlannedHostResource<>(each, TEST_REASON)));
    return desired;
  }

  protected HostResourceDiff<R> diffTo(List<R> resources) throws IOException {
    return HostResourceDiff.between(openDriver().observe(desired(resources)), desired(resources));
  }

  /**
   * Reconciles as the node agent does (observe, diff, apply), using a driver without cached state.
   */
  protected void reconcile(List<R> resources) throws IOException {
    openDriver().apply(diffTo(resources));
  }

  protected void assertApplied(List<R> resources) throws IOException {
    var driver = openDriver();
    for (int observation = 0; observation < 2; observation++) {
      var diff = HostResourceDiff.between(driver.observe(desired(resources)), desired(resources));
      assertThat(diff.add()).as("missing resources in observation %d", observation).isEmpty();
      assertThat(diff.remove())
          .as("unexpected resources in observation %d", observation)
          .allMatch(this::isPermanent);
    }
  }

  @Test
  void observesNoManagedResourcesInitially() throws IOException {
    assertThat(openDriver().observe()).allMatch(this::isPermanent);
  }

  @Test
  void appliesPlanAndLeavesEmptyDiff() throws IOException {
    reconcile(firstPlan());
    assertApplied(firstPlan());
  }

  @Test
  void replacesOldPlanWithChangedPlan() throws IOException {
    reconcile(firstPlan());
    reconcile(secondPlan());
    assertApplied(secondPlan());
    reconcile(firstPlan());
    assertApplied(firstPlan());
  }

  @Test
  void emptyPlanRemovesAllManagedResources() throws IOException {
    reconcile(firstPlan());
    reconcile(List.of());
    assertThat(openDriver().observe()).allMatch(this::isPermanent);
    reconcile(firstPlan());
    assertApplied(firstPlan());
  }

  @Test
  void emptyDiffChangesNothing() throws IOException {
    openDriver().apply(new HostResourceDiff<>(List.of(), List.of()));
    assertThat(openDriver().observe()).allMatch(this::isPermanent);
  }

  @Test
  void completesPartiallyAppliedPlan() throws IOException {
    var half = new ArrayList<>(firstPlan());
    half.subList(half.size() / 2, half.size()).clear();
    reconcile(half);
    reconcile(firstPlan());
    assertApplied(firstPlan());
  }

  @Test
  void restoresExternallyRemovedResources() throws IOException {
    reconcile(firstPlan());
    for (var resource : firstPlan()) {
      if (!isPermanent(resource)) {
        drift(resource);
        assertThat(diffTo(firstPlan()).add())
            .as("resources to add after removing " + resource.key())
            .isNotEmpty();
        reconcile(firstPlan());
        assertApplied(firstPlan());
      }
    }
  }
}
