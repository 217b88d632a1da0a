// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.fabric8.kubernetes.client.LocalPortForward;
import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.kube.ProgressPoller;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.console.ConsoleLoginLink;
import io.selvedge.console.ConsoleServer;
import io.selvedge.console.ConsoleSocketProxy;
import io.selvedge.file.IoSupplier;
import io.selvedge.json.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code selvedge console}, which gets a one-time link to the web console. */
@Command(
    name = "console",
    description = {
      "Open the read-only web console in a browser.",
      "On a workstation, the command forwards a local port to the cluster until you stop it."
          + " On a cloud node, it prints a link and the SSH command that forwards the"
          + " port, which also works without the API server."
    },
    footer = {"  selvedge console", "  selvedge console --context production --no-browser"})
final class ConsoleCommand extends CliCommand {
  private static final int MAX_PORT = 65_535;
  private static final int MAX_MISSING_RELAYS = 3;
  private static final int ROUNDS_PER_PROBE = 5;
  private static final Duration FORWARD_CHECK_INTERVAL = Duration.ofSeconds(2);
  private static final Duration RECONNECT_TIMEOUT = Duration.ofHours(1);

  @Mixin private final NodeSocketClient node = new NodeSocketClient();

  @Mixin private final LabSelectionOptions lab = Selvedge.extension().labSelector();

  @Mixin private KubernetesOptions kubernetes;

  @Mixin private OutputOption output;

  @Option(names = "--no-browser", description = "Print the link without opening a browser.")
  private boolean noBrowser;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description =
          "Port on the host of the browser that is forwarded to the console (default:"
              + " 7780 if it is free).")
  private @Nullable Integer port;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (port != null && (port < 1 || port > MAX_PORT)) {
      throw CommandException.usage(
          "invalid --port %d: must be from 1 to %d".formatted(port, MAX_PORT));
    }
    var given = spec.commandLine().getParseResult();
    boolean selectsNode =
        lab.isGiven() || given.hasMatchedOption("--config") || given.hasMatchedOption("--socket");
    if (selectsNode || !kubernetes.isGiven()) {
      var local = lab.isGiven() ? Optional.<Path>empty() : node.path();
      if (local.isPresent()) {
        return showOnNode(link(local.get()));
      }
      var socket = lab.socket(null);
      if (socket.isPresent()) {
        var link = link(socket.get());
        int forwarded = lab.forwardConsole(link.port(), port);
        show(link, forwarded, url -> openBrowser(() -> url));
        return ExitCode.DONE.code();
      }
    }
    return forwardFromCluster();
  }

  private static ConsoleLoginLink link(Path socket) throws IOException {
    return Json.fromTree(
        NodeSocketClient.line(socket, ConsoleServer.LINK_REQUEST), ConsoleLoginLink.class);
  }

  private int showOnNode(ConsoleLoginLink link) {
    int remote = link.port();
    int local = port == null ? remote : port;
    show(
        link,
        local,
        _ -> false,
        // Without the option and the address, ssh continues if another program has the
        // local port, and that program would receive the link.
        ("from another host, first forward the port: ssh -N -o ExitOnForwardFailure=yes"
                + " -L 127.0.0.1:%d:127.0.0.1:%d %s")
            .formatted(local, remote, sshDestination(link.node())));
    return ExitCode.DONE.code();
  }

  /** Returns the user and address of the current SSH session, or else the node's name. */
  private static String sshDestination(String node) {
    var connection = System.getenv().getOrDefault("SSH_CONNECTION", "").split(" ", -1);
    var user = System.getenv().getOrDefault("SUDO_USER", System.getProperty("user.name"));
    return connection.length == 4
        ? "%s%s@%s"
            .formatted(
                connection[3].equals("22") ? "" : "-p " + connection[3] + " ", user, connection[2])
        : user + "@" + node;
  }

  /** The port of a pod at which the console answers, and a new link to the console. */
  private record ConsoleTarget(AgentPodClient.Pod pod, int port, ConsoleLoginLink link) {
    static ConsoleTarget find(AgentPodClient pods) throws IOException, InterruptedException {
      var relays = relays(pods);
      if (!relays.isEmpty()) {
        return relays.size() == 1
            ? atRelay(pods, relays.getFirst())
            : pods.firstReply(relays, name -> atRelay(pods, name));
      }
      var pod = authority(pods);
      var link = linkByExec(pods, pod);
      return new ConsoleTarget(pod, link.port(), link);
    }

    /** Returns the running pods for viewers, who may get these pods but not list them. */
    private static List<String> relays(AgentPodClient pods) {
      var names = new ArrayList<String>();
      try {
        for (int index = 0; index < names.size() + MAX_MISSING_RELAYS; index++) {
          if (pods.named(ConsoleSocketProxy.pod(index)) != null) {
            names.add(ConsoleSocketProxy.pod(index));
          }
        }
      } catch (IOException _) {
        // The Role of viewers has no further name. The next request reports any other failure.
      }
      return names;
    }

    private static ConsoleTarget atRelay(AgentPodClient pods, String name)
        throws IOException, InterruptedException {
      var relay = pods.named(name);
      if (relay == null) {
        throw forwardFailure(name);
      }
      return new ConsoleTarget(relay, ConsoleServer.DEFAULT_PORT, linkByRelay(pods, relay));
    }
  }

  private int forwardFromCluster() throws IOException, InterruptedException {
    try (var client = kubernetes.connect()) {
      var pods = new AgentPodClient(client, err());
      var target = ConsoleTarget.find(pods);
      var path = path(target.link());
      // On the authority's host, the console has just started to listen on the default port.
      var forward = pods.portForward(target.pod(), target.port(), freePort());
      int local = forward.getLocalPort();
      try (var console = new PortForwardedConsoleLink(local, path, err())) {
        if (!console.isReachable()) {
          throw forwardFailure(target.pod().name());
        }
        // A browser that is installed as a snap cannot read /tmp or hidden files.
        var home = Path.of(System.getProperty("user.home"));
        show(
            target.link(),
            local,
            _ -> openBrowser(() -> console.writeRedirectPage(home).toString()),
            "to end the session and stop forwarding the port: Ctrl-C");
        for (int round = 1; ; round++) {
          Thread.sleep(FORWARD_CHECK_INTERVAL);
          boolean hasErrors = !forward.isAlive() || !forward.getServerThrowables().isEmpty();
          // A dead node and a node that is no longer active cause no error.
          if ((hasErrors || round % ROUNDS_PER_PROBE == 0) && !console.isReachable()) {
            forward = reconnect(pods, forward, local);
          }
        }
      } finally {
        forward.close();
      }
    }
  }

  /**
   * Waits until a pod offers the console again, and forwards the same local port to that pod. The
   * port stays open meanwhile, so that no other program receives the requests of the page.
   */
  private LocalPortForward reconnect(AgentPodClient pods, LocalPortForward broken, int local)
      throws InterruptedException {
    var poller =
        new ProgressPoller(
            FORWARD_CHECK_INTERVAL,
            RECONNECT_TIMEOUT,
            cause -> err().printf("reconnecting to the console: %s%n", cause).flush());
    while (true) {
      try {
        var target = ConsoleTarget.find(pods);
        broken.close();
        var forward = pods.portForward(target.pod(), target.port(), local);
        err().printf("reconnected to the console%n").flush();
        return forward;
      } catch (IOException | RuntimeException failed) {
        if (!poller.pause(CommandFailure.firstLine(failed))) {
          throw new CommandException(
              ExitCode.UNREACHABLE,
              "the console has not returned: run 'selvedge doctor', and then this command again",
              failed);
        }
      }
    }
  }

  private static AgentPodClient.Pod authority(AgentPodClient pods) throws IOException {
    try {
      return pods.authority();
    } catch (IOException forbidden) {
      throw new IOException(
          forbidden.getMessage()
              + ". Viewers need the pod console-0, which is not running; see the Helm value"
              + " console.viewers",
          forbidden);
    }
  }

  private static ConsoleLoginLink linkByExec(AgentPodClient pods, AgentPodClient.Pod pod)
      throws IOException {
    var answer = pods.selvedge(pod, "console", "--no-browser", "-o", "json");
    if (answer.exitCode() != 0) {
      throw CommandException.failed(
          "failed to get a link from pod %s: %s".formatted(pod.name(), answer.err().strip()));
    }
    return Json.read(answer.out(), ConsoleLoginLink.class);
  }

  private static ConsoleLoginLink linkByRelay(AgentPodClient pods, AgentPodClient.Pod pod)
      throws IOException, InterruptedException {
    var reply = pods.requestLine(pod, ConsoleSocketProxy.LINK_PORT, ConsoleServer.LINK_REQUEST);
    if (reply.length == 0) {
      throw forwardFailure(pod.name());
    }
    return Json.fromTree(NodeSocketClient.body(pod.name(), reply), ConsoleLoginLink.class);
  }

  private static CommandException forwardFailure(String pod) {
    return new CommandException(
        ExitCode.UNREACHABLE,
        ("failed to forward a port to pod %s: check that the pod is running and that you"
                + " may create pods/portforward. Without the API server, run"
                + " 'selvedge console' on the cloud node")
            .formatted(pod));
  }

  /** Returns the local port to forward, or 0 for any free port. */
  private int freePort() {
    int wanted = port == null ? ConsoleServer.DEFAULT_PORT : port;
    try (var _ = new ServerSocket(wanted, 1, InetAddress.getLoopbackAddress())) {
      return wanted;
    } catch (IOException inUse) {
      if (port == null) {
        return 0;
      }
      throw new CommandException(
          ExitCode.USAGE,
          "cannot listen on port %d (%s): choose another --port"
              .formatted(wanted, inUse.getMessage()),
          inUse);
    }
  }

  private static String path(ConsoleLoginLink link) {
    // Any other text, such as "@example.org/", could make the link refer to another host.
    if (!link.path().matches("/login\\?token=[\\w-]+")) {
      throw CommandException.failed("the node returned an invalid link; run 'selvedge doctor'");
    }
    return link.path();
  }

  /** Prints a link. {@code browser} tries to open its URL, and returns whether it did. */
  private void show(
      ConsoleLoginLink link, int localPort, Predicate<String> browser, String... hints) {
    var url = "http://127.0.0.1:%d%s".formatted(localPort, path(link));

    if (output.isStructured()) {

      output.print(out(), () -> url, () -> link.withUrl(url));
      return;
    }
    // These lines are not wrapped, so that they can be copied.
    out().printf("the console of %s is at %s%n", link.node(), url);
    out()
        .printf(
            "  - the link works once, within %d minutes%s%n",
            Duration.ofSeconds(link.validSeconds()).toMinutes(),
            !noBrowser && browser.test(url) ? "; opening it in a browser" : "");
    Stream.of(hints).forEach(hint -> out().println("  - " + hint));
    out().flush();
  }

  /** Starts the user's browser, and returns false if this host has no desktop. */
  private static boolean openBrowser(IoSupplier<String> target) {
    var environment = System.getenv();
    var program = environment.getOrDefault("BROWSER", "");
    if (program.isEmpty() && System.getProperty("os.name").startsWith("Mac")) {
      program = "open";
    } else if (program.isEmpty()) {
      if (!environment.containsKey("DISPLAY") && !environment.containsKey("WAYLAND_DISPLAY")) {
        return false;
      }
      program = "xdg-open";
    }
    try {
      new ProcessBuilder(program, target.get())
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .start();
      return true;
    } catch (IOException failed) {
      return false;
    }
  }
}
