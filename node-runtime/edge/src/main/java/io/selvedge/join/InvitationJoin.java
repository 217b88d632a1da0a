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
 * Enrolls this host as the node that an invitation names. An interrupted join can be repeated and resumes with the same keys, until {@link #settle} is called.
 * @param folder the enrollment directory to create; it must not exist yet
 * @param clock this host's clock
 */
public record InvitationJoin(Invitation invitation, Path folder, InstantSource clock) {
    /**
     * The name of the marker file that records for which invitation the keys were generated.
     */
    private static final String MARK = "invitation";

    private static final int MARK_MAX = 1_024;

    public InvitationJoin(Invitation invitation, Path folder) {
        this(invitation, folder, InstantSource.system());
    }

    /**
     * Joins the fabric, writes the enrollment directory, and returns the node's grant.
     */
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

    /**
     * Returns whether this invitation has already produced the enrollment directory, and {@link #settle} has not been called since.
     */
    public boolean isFulfilled() throws IOException {
        var mark = folder.resolve(MARK);
        return Files.exists(mark) && BoundedFile.text(mark, MARK_MAX).equals(mark());
    }

    /**
     * Marks the host's setup as complete, so that the join can no longer be resumed with the same invitation.
     */
    public void settle() throws IOException {
        AtomicFile.delete(folder.resolve(MARK));
    }

    private String mark() {
        return Sha256.of(invitation.secret()).hex();
    }

    /**
     * Prepares the enrollment directory. Existing keys are reused only if the marker file has the given content, so a different invitation gets new keys.
     */
    NodeFolder begin(String file, String mark) throws IOException {
        var files = SecretFolder.begin(folder);
        if (!files.text(file, "").equals(mark)) {
            NodeFolder.forgetKeys(files);
            files.put(file, mark);
        }
        return NodeFolder.begin(folder, new SecureRandom());
    }

    /**
     * Confirms the join, so that the inviting command can stop waiting. If the confirmation is lost, the invitation expires by itself.
     */
    private static void thank(JoinClient client, JoinRequest request) {
        try {
            client.ask(JoinClient.JOINED, request);
        } catch (IOException lost) {
            // The node is fully enrolled, so the join has succeeded.
        }
    }
}
