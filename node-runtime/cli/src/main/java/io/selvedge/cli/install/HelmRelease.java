// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static io.selvedge.kube.client.KubeApiClient.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.kube.client.KubeApiClient;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;

/**
 * The history of the Helm release {@code selvedge}, as Helm stores it in Secrets.
 *
 * @param revisions the revisions, oldest first
 */
record HelmRelease(List<Revision> revisions) {
    /**
     * One revision of the release.
     *
     * @param secret the name of the Secret that stores the revision
     * @param status Helm's status, such as {@code deployed} or {@code pending-install}
     * @param values the values that the user supplied
     */
    record Revision(String secret, int number, String status, String appVersion, JsonNode values) {
        boolean isPending() {
            return status.startsWith("pending-");
        }
    }

    /** Decodes the Secrets of a release, each of which contains compressed JSON in Base64. */
    static HelmRelease of(List<ObjectNode> secrets) throws IOException {
        var revisions = new ArrayList<Revision>();
        for (var secret : secrets) {
            var compressed = Base64.getDecoder().decode(secret.at("/data/release").binaryValue());
            try (var json = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
                var release = JSON.readTree(json);
                revisions.add(
                        new Revision(
                                KubeApiClient.name(secret),
                                release.path("version").asInt(),
                                release.at("/info/status").asText(),
                                release.at("/chart/metadata/appVersion").asText(),
                                release.path("config")));
            }
        }
        revisions.sort(Comparator.comparingInt(Revision::number));
        return new HelmRelease(List.copyOf(revisions));
    }

    /** Returns the status of the last revision, or {@code uninstalled} if there is none. */
    String status() {
        return revisions.isEmpty() ? "uninstalled" : revisions.getLast().status();
    }

    boolean exists() {
        return !status().equals("uninstalled");
    }

    boolean isPending() {
        return exists() && revisions.getLast().isPending();
    }

    /** Returns the last revision that Helm completed, unless the release was uninstalled since. */
    Optional<Revision> deployed() {
        return revisions.reversed().stream()
                .takeWhile(each -> !each.status().startsWith("uninstall"))
                .filter(each ->
                        each.status().equals("deployed") || each.status().equals("superseded"))
                .findFirst();
    }

    /** Returns the values to retain. The values of a failed upgrade are not retained. */
    JsonNode values() {
        return exists()
                ? deployed().orElseGet(revisions::getLast).values()
                : MissingNode.getInstance();
    }

    /**
     * Returns the revisions to delete so that Helm can run again after an interruption. A release
     * that was never deployed loses all revisions, so that Helm runs the hooks of an installation
     * again and adopts the objects that exist. No object of the release is deleted.
     */
    List<Revision> abandoned() {
        if (!exists()) {
            return List.of();
        }
        return deployed().isEmpty()
                ? revisions
                : revisions.stream().filter(Revision::isPending).toList();
    }
}
