// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentKind;
import java.util.List;
import java.util.Set;

/**
 * Receives the raw Kubernetes objects and their parsed declarations as soon as the API server reports them. Methods are called from multiple threads and must not block.
 */
public interface ObjectListener {
    ObjectListener NOBODY =
            new ObjectListener() {
                @Override
                public void saw(
                        IntentKind kind,
                        GenericKubernetesResource object,
                        Declared.Whole declared) {}

                @Override
                public void gone(IntentKind kind, String name) {}
            };

    /**
     * Called when an object is listed, added or modified.
     */
    void saw(IntentKind kind, GenericKubernetesResource object, Declared.Whole declared);

    /**
     * Called when the API server reports a deletion. It is not called for objects that were deleted while no watch was running.
     */
    void gone(IntentKind kind, String name);

    /**
     * Called after a complete list, with the names of all objects of the kind. Each object has just been reported individually.
     */
    default void listed(IntentKind kind, Set<String> names) {}

    /**
     * Returns a listener that notifies this listener first and then the other.
     */
    default ObjectListener and(ObjectListener other) {
        var both = List.of(this, other);
        return new ObjectListener() {
            @Override
            public void saw(
                    IntentKind kind, GenericKubernetesResource object, Declared.Whole declared) {
                both.forEach(each -> each.saw(kind, object, declared));
            }

            @Override
            public void gone(IntentKind kind, String name) {
                both.forEach(each -> each.gone(kind, name));
            }

            @Override
            public void listed(IntentKind kind, Set<String> names) {
                both.forEach(each -> each.listed(kind, names));
            }
        };
    }
}
