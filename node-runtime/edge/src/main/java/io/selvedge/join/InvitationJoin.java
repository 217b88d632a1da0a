// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretFolder;
import io.selvedge.file.BoundedFile;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.pki.CertificateRequest;
import io.selvedge.replication.record.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;

/**
 * Makes of this machine the node that an invitation names. Whatever interrupts it, the same again
 * goes on with the same keys, until it is {@link #settle settled}.
 *
 * @param folder that the node will start from; not there yet
 * @param clock of this machine
 */
public record InvitationJoin(Invitation invitation, Path folder, InstantSource clock) {
    /** For which invitation the keys were made. */
    private static final String MARK = "invitation";

    private static final int MARK_MAX = 1_024;

    public InvitationJoin(Invitation invitation, Path folder) {
        this(invitation, folder, InstantSource.system());
    }

    /** Gives what the node was granted, once its folder is whole. */
    public NodeGrant join() throws IOException {
        return join(JoinClient.JOIN, begin(MARK, mark()));
    }

    NodeGrant join(String path, NodeFolder node) throws IOException {
        var request =
                new JoinRequest(
                        invitation.node(),
                        invitation.secret(),
                        node.record().recordKey(),
                        CertificateRequest.make(invitation.fabric(), invitation.node(), node.ike()),
                        node.possession(invitation.authority()));
        try (var client = new JoinClient(invitation)) {
            var answer = JoinAnswer.parse(client.ask(path, request));
            answer.requireStarted(clock.instant());
            var grant = answer.proven(invitation, node.record().recordKey(), node.ike().ikeKey());
            node.fill(
                    answer.certificate(), answer.authority(), invitation.root(), answer.records());
            node.files().finish();
            thank(client, request);
            return grant;
        }
    }

    /** Whether this very invitation has filled the folder, and nothing was settled since. */
    public boolean isFulfilled() throws IOException {
        var mark = folder.resolve(MARK);
        return Files.exists(mark) && BoundedFile.text(mark, MARK_MAX).equals(mark());
    }

    /** The machine is set up: the same invitation joins it no more. */
    public void settle() throws IOException {
        AtomicFile.delete(folder.resolve(MARK));
    }

    private String mark() {
        return Sha256.of(invitation.secret()).hex();
    }

    /** Keys are made for what a file of the folder says: another invitation gets others. */
    NodeFolder begin(String file, String mark) throws IOException {
        var files = SecretFolder.begin(folder);
        if (!files.text(file, "").equals(mark)) {
            NodeFolder.forgetKeys(files);
            files.put(file, mark);
        }
        return NodeFolder.begin(folder, new SecureRandom());
    }

    /** So that who invited need not wait on; if it is lost, the invitation ends by itself. */
    private static void thank(JoinClient client, JoinRequest request) {
        try {
            client.ask(JoinClient.JOINED, request);
        } catch (IOException lost) {
            // The node is whole, which is all that was asked for.
        }
    }
}
