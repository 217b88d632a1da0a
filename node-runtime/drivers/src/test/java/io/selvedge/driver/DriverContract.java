// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.plan.Diff;
import io.selvedge.plan.Planned;
import io.selvedge.plan.Reason;
import io.selvedge.plan.Resource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for the {@link Driver} behavior that the reconciler relies on: applying a diff produces exactly the desired state.
 */
public abstract class DriverContract<R extends Resource> {
    private static final Reason TEST = new Reason("required by a test", List.of());

    /**
     * Returns a driver for the host under test that has no cached state, as after a process restart.
     */
    protected abstract Driver<R> opened() throws IOException;

    /**
     * Returns the resources of the initial plan.
     */
    protected abstract List<R> first();

    /**
     * Returns the resources of a later plan, which keeps some resources of the initial plan and adds new resources.
     */
    protected abstract List<R> second();

    /**
     * Returns whether the resource with this key can be changed but never removed, such as a kernel setting.
     */
    protected boolean isLasting(String key) {
        return false;
    }

    /**
     * Removes the resource with this key from the host without using the driver, to simulate drift.
     */
    protected abstract void drift(String key) throws IOException;

    protected static <R extends Resource> SortedMap<String, Planned<R>> desired(List<R> resources) {
        var desired = new TreeMap<String, Planned<R>>();
        resources.forEach(each -> desired.put(each.key(), new Planned<>(each, TEST)));
        return desired;
    }

    protected Diff<R> towards(List<R> resources) throws IOException {
        return Diff.between(opened().observe(), desired(resources));
    }

    /**
     * Reconciles as the node agent does (observe, diff, apply), using a driver without cached state.
     */
    protected void reconcile(List<R> resources) throws IOException {
        opened().apply(towards(resources));
    }

    protected void assertStanding(List<R> resources) throws IOException {
        var driver = opened();
        for (int look = 0; look < 2; look++) {
            var diff = Diff.between(driver.observe(), desired(resources));
            assertThat(diff.add()).as("missing resources in observation %d", look).isEmpty();
            assertThat(diff.remove()).as("unexpected resources in observation %d", look).allMatch(this::isLasting);
        }
    }

    @Test
    void nothingOfOursStandsAtFirst() throws IOException {
        assertThat(opened().observe()).allMatch(this::isLasting);
    }

    @Test
    void whatIsPlannedStandsAndTheSecondDifferenceIsEmpty() throws IOException {
        reconcile(first());
        assertStanding(first());
    }

    @Test
    void aChangedPlanReplacesTheOldOne() throws IOException {
        reconcile(first());
        reconcile(second());
        assertStanding(second());
        reconcile(first());
        assertStanding(first());
    }

    @Test
    void anEmptyPlanLeavesNothing() throws IOException {
        reconcile(first());
        reconcile(List.of());
        assertThat(opened().observe()).allMatch(this::isLasting);
        reconcile(first());
        assertStanding(first());
    }

    @Test
    void anEmptyDifferenceDoesNothing() throws IOException {
        opened().apply(new Diff<>(new TreeSet<>(), List.of()));
        assertThat(opened().observe()).allMatch(this::isLasting);
    }

    @Test
    void aHalfAppliedDifferenceIsRepaired() throws IOException {
        var half = new ArrayList<>(first());
        half.subList(half.size() / 2, half.size()).clear();
        reconcile(half);
        reconcile(first());
        assertStanding(first());
    }

    @Test
    void whatSomebodyTookAwayComesBack() throws IOException {
        for (var resource : first()) {
            if (!isLasting(resource.key())) {
                reconcile(first());
                drift(resource.key());
                assertThat(towards(first()).add())
                        .as("resources to add after removing " + resource.key())
                        .isNotEmpty();
                reconcile(first());
                assertStanding(first());
            }
        }
    }
}
