// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A kind of Kubernetes object from which the intent is built. The Fabric is declared first.
 */
public enum IntentKind implements ApiKind {
    FABRIC("selvedge.io", "v1alpha1", "Fabric", "fabrics", Life.SELDOM_ENDS),
    NODE("", "v1", "Node", "nodes", Life.SELDOM_ENDS),
    COMMUNITY("fabedge.io", "v1alpha1", "Community", "communities", Life.SELDOM_ENDS),
    CLUSTER("fabedge.io", "v1alpha1", "Cluster", "clusters", Life.SELDOM_ENDS),
    SERVICE("", "v1", "Service", "services", Life.COMES_AND_GOES),
    ENDPOINTS("discovery.k8s.io", "v1", "EndpointSlice", "endpointslices", Life.COMES_AND_GOES),
    SERVICE_CIDR("networking.k8s.io", "v1", "ServiceCIDR", "servicecidrs", Life.COMES_AND_GOES),
    POOL(IntentKind.CALICO, "v1", "IPPool", "ippools", Life.SELDOM_ENDS),
    BLOCK(IntentKind.CALICO, "v1", "IPAMBlock", "ipamblocks", Life.COMES_AND_GOES);

    private static final String CALICO = "crd.projectcalico.org";

    private final String group;
    private final String version;
    private final String title;
    private final String plural;
    private final Life life;

    /**
     * The rate at which objects of a kind are normally deleted, which determines whether a mass deletion is suspicious.
     */
    private enum Life {
        /**
         * Objects are rarely deleted, so a mass deletion may be a mistake.
         */
        SELDOM_ENDS,
        /**
         * Mass deletions are routine, for example when a namespace is deleted or a controller cleans up.
         */
        COMES_AND_GOES
    }

    IntentKind(String group, String version, String title, String plural, Life life) {
        this.group = group;
        this.version = version;
        this.title = title;
        this.plural = plural;
        this.life = life;
    }

    /**
     * Returns all kinds except Service and EndpointSlice, for a fabric that does not handle Services.
     */
    public static Set<IntentKind> withoutServices() {
        return EnumSet.complementOf(EnumSet.of(SERVICE, ENDPOINTS));
    }

    /**
     * Returns whether many objects of this kind may be deleted at once without confirmation.
     */
    public boolean comesAndGoes() {
        return life == Life.COMES_AND_GOES;
    }

    /**
     * Returns whether objects of this kind belong to a namespace.
     */
    @Override
    public boolean isNamespaced() {
        return this == SERVICE || this == ENDPOINTS;
    }

    /**
     * Returns whether the kind is optional: a cluster may lack it and install it later.
     */
    public boolean mayBeMissing() {
        return group.equals(CALICO) || this == SERVICE_CIDR;
    }

    /**
     * Returns whether the fabric cannot proceed without permission to read this kind.
     */
    public boolean isVital() {
        return this == FABRIC || this == NODE || this == COMMUNITY;
    }

    @Override
    public String apiVersion() {
        return group.isEmpty() ? version : group + "/" + version;
    }

    /**
     * Returns the kind as written in manifests, such as {@code Node}.
     */
    @Override
    public String title() {
        return title;
    }

    /**
     * Returns the resource name used in API paths and by kubectl, such as {@code nodes}.
     */
    @Override
    public String plural() {
        return plural;
    }

    /**
     * Returns the fully qualified resource name, such as {@code fabrics.selvedge.io}.
     */
    public String fullName() {
        return group.isEmpty() ? plural : plural + "." + group;
    }

    /** Returns the kind with the given {@link #title}, or null if intent has no such kind. */
    public static @Nullable IntentKind ofTitle(String title) {
        return Stream.of(values()).filter(kind -> kind.title.equals(title)).findAny().orElse(null);
    }
}
