// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import javax.net.ssl.SSLParameters;

/** Asks who invited this machine, at one of the addresses that the invitation names. */
public final class JoinClient implements AutoCloseable {
    /** Where a request is sent, and where a node says that it has the answer. */
    public static final String JOIN = "/v1/join";

    public static final String JOINED = "/v1/joined";

    /** As {@link #JOIN}, where the secret is a token of Kubernetes'. */
    public static final String BY_TOKEN = "/v1/join-by-token";

    /**
     * The header that names the CA which a machine expects: so nothing is spent on an answer that
     * it would refuse.
     */
    public static final String CA = "Selvedge-Ca";

    private static final Duration CONNECT = Duration.ofSeconds(10);

    /** More than the authority takes to grant a node. */
    private static final Duration ANSWER = Duration.ofMinutes(2);

    private static final int OK = 200;

    /** Said by the server: it cannot now, and may later. */
    private static final int UNAVAILABLE = 503;

    private final Invitation invitation;
    private final HttpClient client;

    JoinClient(Invitation invitation) {
        this.invitation = invitation;
        this.client =
                HttpClient.newBuilder()
                        .sslContext(PinnedServer.context(invitation.server()))
                        .sslParameters(new SSLParameters(null, new String[] {"TLSv1.3"}))
                        .connectTimeout(CONNECT)
                        .version(HttpClient.Version.HTTP_1_1)
                        .build();
    }

    /** The body of the answer; a {@link JoinRefused} says why there is none. */
    String ask(String path, JoinRequest request) throws IOException {
        var silent = new ArrayList<String>();
        for (var address : invitation.askAt()) {
            HttpResponse<String> answer;
            try {
                answer = send(address, path, request);
            } catch (InterruptedIOException stopped) {
                throw stopped;
            } catch (IOException unreached) {
                silent.add(address + ": " + reason(unreached));
                continue;
            }
            return body(answer);
        }
        throw new ConnectException(
                "nobody who may let %s in answers (%s): see that 'selvedge invite' waits on the cloud node, or that it accepts tokens, and that this machine reaches its port; then do the same again"
                        .formatted(invitation.node(), String.join("; ", silent)));
    }

    private static String body(HttpResponse<String> answer) throws IOException {
        return switch (answer.statusCode()) {
            case OK -> answer.body();
            case UNAVAILABLE -> throw new IOException(answer.body().strip());
            default -> throw new JoinRefused(answer.body().strip());
        };
    }

    @Override
    public void close() {
        client.close();
    }

    private HttpResponse<String> send(String address, String path, JoinRequest request)
            throws IOException {
        var question =
                HttpRequest.newBuilder(URI.create("https://" + address + path))
                        .timeout(ANSWER)
                        .header(CA, invitation.ca().hex())
                        .POST(BodyPublishers.ofString(request.text()))
                        .build();
        try {
            return client.send(
                    question, BodyHandlers.limiting(BodyHandlers.ofString(), JoinAnswer.SIZE_MAX));
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted: do the same again");
        }
    }

    /** The innermost cause says it best: who wraps it adds nothing. */
    private static String reason(Throwable thrown) {
        var innermost = thrown;
        while (innermost.getCause() != null) {
            innermost = innermost.getCause();
        }
        var message = innermost.getMessage();
        return message == null ? "no answer" : message;
    }
}
