// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSource;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.model.ServiceSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The tests that every {@link IntentSource} implementation must pass. */
public abstract class IntentSourceContract {
  protected final List<IntentSourceReadResult> updates = new CopyOnWriteArrayList<>();

  /** Creates a source with valid manifests that declare {@code edges} edges. */
  protected abstract IntentSource source(int edges) throws Exception;

  /** Changes the manifests of the source to declare the given number of edges. */
  protected abstract void change(int edges) throws Exception;

  /** Adds manifests to the source. */
  protected abstract void add(String manifests) throws Exception;

  /** Makes the manifests of the source unreadable. */
  protected abstract void makeUnreadable() throws Exception;

  @Test
  void reportsInitialStateAndThenOnlyChanges() throws Exception {
    try (var source = source(1)) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 1);
      change(2);
      await().until(() -> edges(last()) == 2);
      change(2);
      change(1);
      await().until(() -> edges(last()) == 1);
    }
    for (int i = 1; i < updates.size(); i++) {
      assertThat(updates.get(i)).isNotEqualTo(updates.get(i - 1));
    }
  }

  @Test
  void neverReportsReadErrorAsDeletion() throws Exception {
    try (var source = source(2)) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 2);
      makeUnreadable();
      await().until(() -> edges(last()) == -1);
      change(2);
      await().until(() -> edges(last()) == 2);
    }
    assertThat(updates).allMatch(each -> edges(each) != 0 && edges(each) != 1);
  }

  @Test
  void reportsNothingAfterClose() throws Exception {
    var source = source(1);
    source.start(updates::add);
    await().until(() -> edges(last()) == 1);
    source.close();
    int before = updates.size();
    change(2);
    await().during(Duration.ofMillis(300)).until(() -> updates.size() == before);
  }

  @Test
  void reportsServicesAndTheirPods() throws Exception {
    try (var source = source(1)) {
      source.start(updates::add);
      add(SampleManifests.service("till-a"));
      await().until(() -> pods().equals("{node1=[till-a]}"));
      add(SampleManifests.service("till-b"));
      await().until(() -> pods().equals("{node1=[till-b]}"));
    }
  }

  /**
   * Returns the pods of the Service by node, or an empty string if the Service has not been
   * assembled yet.
   */
  private String pods() {
    if (last() instanceof IntentSourceReadResult.Snapshot whole
        && IntentAssembler.assemble("intent", whole, LastGoodManifestObjects.EMPTY)
            instanceof IntentLoadResult.Loaded(var intent, _, _)) {
      var service = intent.services().get("default/till");
      return service == null
          ? ""
          : service.podsByNode().entrySet().stream()
              .collect(
                  Collectors.toMap(
                      Map.Entry::getKey,
                      on -> on.getValue().stream().map(ServiceSpec.Pod::name).toList()))
              .toString();
    }
    return "";
  }

  protected IntentSourceReadResult last() {
    return updates.isEmpty()
        ? new IntentSourceReadResult.Unreadable("no update received yet")
        : updates.getLast();
  }

  /** Returns the number of declared edges, or -1 if any manifest is unreadable or rejected. */
  protected static int edges(IntentSourceReadResult declared) {
    return declared instanceof IntentSourceReadResult.Snapshot(var all, var rejected)
            && rejected.isEmpty()
        ? (int) all.stream().filter(DeclaredManifestObject.OfNode.class::isInstance).count() - 1
        : -1;
  }
}
