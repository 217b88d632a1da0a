// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.node.FastPathArgs;
import io.selvedge.cli.node.NodeSocket;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricApi;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.socket.LineClient;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Asks the authority: over the socket of the cloud node that one is on, or over HTTPS. */
final class AuthorityClient implements FabricApi {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Mixin private final NodeSocket node;

    @Option(
            names = "--api",
            paramLabel = "URL",
            description = "The API of any cloud node, https://address:port; needs --enrolment.")
    private @Nullable URI api;

    @Option(
            names = "--enrolment",
            paramLabel = "FOLDER",
            description = "Where the certificate lies with which to ask.")
    private @Nullable Path enrolment;

    @Mixin private final LabSelector lab;

    AuthorityClient() {
        this(new NodeSocket(), null);
    }

    /** Of whom a question names. */
    AuthorityClient(FastPathArgs question) {
        this(new NodeSocket(question), question.whom().get("--lab"));
    }

    /**
     * @param lab the value of {@code --lab} if the caller has already parsed it, or null
     */
    AuthorityClient(NodeSocket node, @Nullable String lab) {
        this.node = node;
        this.lab = Selvedge.extension().labSelector(lab);
    }

    @Override
    public Map<?, ?> ask(String question, SequencedMap<String, String> parameters)
            throws IOException {
        return api == null && enrolment == null
                ? NodeSocket.ask(
                        Set.of("service", "resolve").contains(question)
                                ? socket(parameters.get("from"))
                                : socket(null),
                        question,
                        parameters)
                : get("/v1/" + question, parameters);
    }

    /** Asks the authority; a {@link CommandException} says why there is no answer. */
    Map<?, ?> get(String path, Map<String, String> parameters) throws IOException {
        var query =
                parameters.entrySet().stream()
                        .map(each -> each.getKey() + "=" + encode(each.getValue()))
                        .collect(Collectors.joining("&"));
        var target = query.isEmpty() ? path : path + "?" + query;
        if (api != null && enrolment != null) {
            return overHttps(api, enrolment, target);
        }
        if (api != null || enrolment != null) {
            throw new CommandException(
                    ExitCode.USAGE, "--api and --enrolment go together: add the other one");
        }
        return NodeSocket.line(socket(null), "GET " + target);
    }

    /** A node of a lab speaks for itself, also while it is cut off. */
    private Path socket(@Nullable String of) {
        var local = lab.isGiven() ? Optional.<Path>empty() : node.path();
        return local.or(() -> lab.socket(of))
                .orElseThrow(() ->
                        new CommandException(
                                ExitCode.USAGE,
                                "cannot find a node to query: %s does not exist; use --config FILE for a node on this host, or --api URL with --enrolment FOLDER%s"
                                        .formatted(NodeSettings.INSTALLED, lab.usageHint())));
    }

    private static Map<?, ?> overHttps(URI api, Path enrolment, String target) throws IOException {
        if (!"https".equals(api.getScheme())) {
            throw new CommandException(
                    ExitCode.USAGE, "--api is %s, but the API speaks https alone".formatted(api));
        }
        var request = HttpRequest.newBuilder(api.resolve(target)).timeout(PATIENCE).build();
        try (var client =
                HttpClient.newBuilder()
                        .sslContext(TlsContexts.of(TlsStores.in(enrolment)))
                        .sslParameters(TlsContexts.newestAlone())
                        .connectTimeout(PATIENCE)
                        .version(HttpClient.Version.HTTP_1_1)
                        .build()) {
            var answer =
                    client.send(
                            request,
                            BodyHandlers.limiting(BodyHandlers.ofString(), LineClient.ANSWER_MAX));
            return FabricApi.body(answer.statusCode(), JSON.std.mapFrom(answer.body()));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupted);
        }
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
