// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentSource;
import io.selvedge.intent.MemoryIntent;

class MemoryIntentTest extends IntentSourceContract {
    private final MemoryIntent memory = new MemoryIntent();

    @Override
    protected IntentSource source(int edges) {
        change(edges);
        return memory;
    }

    @Override
    protected void change(int edges) {
        memory.publish(ManifestReader.read("memory", IntentTexts.fabricOf(edges)));
    }

    @Override
    protected void add(String manifests) {
        memory.publish(
                ManifestReader.read("memory", IntentTexts.fabricOf(1) + "---\n" + manifests));
    }

    @Override
    protected void spoil() {
        memory.publish(new Declared.Unreadable("injected failure"));
    }
}
