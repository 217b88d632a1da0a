// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A kind of objects that intent is made of, as Kubernetes names it; the Fabric first. */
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

    /** How much the end of many at once says. */
    private enum Life {
        /** It may be a mistake. */
        SELDOM_ENDS,
        /** Whole namespaces go, and programs clean up: that is a day's work. */
        COMES_AND_GOES
    }

    IntentKind(String group, String version, String title, String plural, Life life) {
        this.group = group;
        this.version = version;
        this.title = title;
        this.plural = plural;
        this.life = life;
    }

    /** Those without which there is no fabric; of Services nobody hears then. */
    public static Set<IntentKind> withoutServices() {
        return EnumSet.complementOf(EnumSet.of(SERVICE, ENDPOINTS));
    }

    /** Whether many of them may end at once without anybody's word. */
    public boolean comesAndGoes() {
        return life == Life.COMES_AND_GOES;
    }

    /** Whether its objects have their names within a namespace. */
    @Override
    public boolean isNamespaced() {
        return this == SERVICE || this == ENDPOINTS;
    }

    /** Whether a cluster may do without the kind, and get it later. */
    public boolean mayBeMissing() {
        return group.equals(CALICO) || this == SERVICE_CIDR;
    }

    /** Whether the fabric cannot go on without a word of them. */
    public boolean isVital() {
        return this == FABRIC || this == NODE || this == COMMUNITY;
    }

    @Override
    public String apiVersion() {
        return group.isEmpty() ? version : group + "/" + version;
    }

    /** As manifests say it, {@code Node}. */
    @Override
    public String title() {
        return title;
    }

    /** As paths and kubectl say it, {@code nodes}. */
    @Override
    public String plural() {
        return plural;
    }

    /** As no other is called, {@code fabrics.selvedge.io}. */
    public String fullName() {
        return group.isEmpty() ? plural : plural + "." + group;
    }

    /** Returns the kind with the given {@link #title}, or null if intent has no such kind. */
    public static @Nullable IntentKind ofTitle(String title) {
        return Stream.of(values()).filter(kind -> kind.title.equals(title)).findAny().orElse(null);
    }
}
