// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.intent.IntentKind;
import io.selvedge.kube.client.ApiAccess;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The folders of an authority.
 *
 * @param intent manifests, only read
 * @param registrations keys of nodes, only read
 * @param state the authority's own: its journal, its keys, and the last good manifests
 * @param cluster the Kubernetes cluster that says in place of manifests what is wanted; null for
 *     none
 */
public record AuthorityFolders(
        Path intent, Path registrations, Path state, @Nullable ClusterSource cluster) {
    /**
     * A cluster that is asked.
     *
     * @param kinds what it is asked for
     * @param removalLimit the part of its objects, from 0 to 1, that may be gone at once before
     *     somebody has to confirm it
     */
    public record ClusterSource(ApiAccess access, Set<IntentKind> kinds, double removalLimit) {}

    public AuthorityFolders(Path intent, Path registrations, Path state) {
        this(intent, registrations, state, null);
    }

    public static final String KEY_FILE = "authority.key";

    /** The CA of the nodes' certificates. */
    public static final String CA_KEY = "ca.key";

    public static final String CA_CERTIFICATE = "ca.crt";

    /** The root's word that the key is to be believed, for nodes that are enrolled. */
    public static final String TRUST_FILE = "trust";

    /** The manifests that count while others are refused. */
    public Path lastGood() {
        return state.resolve("last-good-manifests");
    }

    /** Who has yet to be seen carrying a change. */
    public Path awaited() {
        return state.resolve("awaited");
    }

    /** How far the Kubernetes cluster had come when all that it said counted. */
    public Path clusterVersion() {
        return state.resolve("kubernetes-version");
    }

    public Path key() {
        return state.resolve(KEY_FILE);
    }
}
