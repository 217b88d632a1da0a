// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.node.settings.NodeSettings;
import org.jspecify.annotations.Nullable;

/**
 * How a cloud node lets edges in by their tokens, documented in {@code reference.conf}.
 *
 * @param serviceAccount whose tokens count, as {@code namespace:name}
 */
public record TokenSettings(
        AuthorityFolder authority, ApiAccess access, int port, String serviceAccount) {
    /**
     * Null where none are accepted; an {@link IllegalArgumentException} names a setting that is
     * wrong.
     */
    public static @Nullable TokenSettings of(
            NodeSettings node, @Nullable AuthorityFolders folders) {
        var config = node.all();
        if (!config.getBoolean("authority.tokens.accepted")) {
            return null;
        }
        if (folders == null || folders.cluster() == null) {
            throw new IllegalArgumentException(
                    "selvedge.node.authority.tokens are accepted by the node that has intent.kubernetes: set that, or switch them off here");
        }
        var account = config.getString("authority.tokens.service-account");
        if (!account.matches("[^:]+:[^:]+")) {
            throw new IllegalArgumentException(
                    "selvedge.node.authority.tokens.service-account is '%s': write \"namespace:name\""
                            .formatted(account));
        }
        return new TokenSettings(
                AuthorityFolder.of(folders),
                folders.cluster().access(),
                NodeSettings.port(config, "authority.tokens.port"),
                account);
    }

    /** What tokens have to be made for: so none of them opens an API server, or another fabric. */
    public static String audience(String fabric) {
        return "selvedge.io/" + fabric;
    }
}
