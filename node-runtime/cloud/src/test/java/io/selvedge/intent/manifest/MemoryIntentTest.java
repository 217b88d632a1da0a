// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.IntentSource;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.MemoryIntentSource;

class MemoryIntentTest extends IntentSourceContract {
  private final MemoryIntentSource memory = new MemoryIntentSource();

  @Override
  protected IntentSource source(int edges) {
    change(edges);
    return memory;
  }

  @Override
  protected void change(int edges) {
    memory.publish(ManifestReader.read("memory", SampleManifests.fabricOf(edges)));
  }

  @Override
  protected void add(String manifests) {
    memory.publish(
        ManifestReader.read("memory", SampleManifests.fabricOf(1) + "---\n" + manifests));
  }

  @Override
  protected void makeUnreadable() {
    memory.publish(new IntentSourceReadResult.Unreadable("injected failure"));
  }
}
