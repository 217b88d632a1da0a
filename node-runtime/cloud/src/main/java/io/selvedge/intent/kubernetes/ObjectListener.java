// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentKind;
import java.util.List;
import java.util.Set;

/**
 * Hears of the objects themselves, beside what they declare, as soon as the API server tells of
 * them. Called by many threads; must not wait.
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

    /** An object is there, or another than it was. */
    void saw(IntentKind kind, GenericKubernetesResource object, Declared.Whole declared);

    /** The API server says so; one that was missed while nobody listened is not told. */
    void gone(IntentKind kind, String name);

    /** These are all of a kind, and each was just seen. */
    default void listed(IntentKind kind, Set<String> names) {}

    /** One that tells this, and then another. */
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
