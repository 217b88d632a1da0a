// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * A fake API server that returns stored responses, and runs the commands of exec requests on this
 * host. Like a container runtime, it only closes a command's input when the client disconnects.
 */
final class FakeExecServer implements AutoCloseable {
  private static final String WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

  /** The response bodies, by a regular expression for the method and the decoded target. */
  final Map<String, String> responses = new ConcurrentHashMap<>();

  /** The HTTP status with which exec requests are rejected, by pod name. */
  final Map<String, Integer> rejections = new ConcurrentHashMap<>();

  /** The pods whose exec requests get no response, as with a kubelet that has lost its power. */
  final Set<String> hanging = ConcurrentHashMap.newKeySet();

  /** The reply to each forwarded connection, by {@code POD:PORT}. */
  final Map<String, String> ports = new ConcurrentHashMap<>();

  /** The request lines, each followed by its authorization and its body. */
  final List<String> requests = new CopyOnWriteArrayList<>();

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Path programs;

  /** Starts a server whose pods find the programs in the given directory first. */
  FakeExecServer(Path programs) throws IOException {
    this.programs = programs;
    start(() -> {
      while (true) {
        var socket = listener.accept();
        start(() -> serve(socket));
      }
    });
  }

  private interface Task {
    void run() throws Exception;
  }

  private static Thread start(Task task) {
    return Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            task.run();
          } catch (Exception _) {
            // The client or the test has closed the socket.
          }
        });
  }

  String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  private void serve(Socket socket) throws Exception {
    try (socket) {
      var in = new DataInputStream(socket.getInputStream());
      var out = socket.getOutputStream();
      var request = line(in).replaceFirst(" HTTP/1.1$", "");
      var headers = new HashMap<String, String>();
      for (var line = line(in); !line.isEmpty(); line = line(in)) {
        var parts = line.split(": ", 2);
        headers.put(parts[0].toLowerCase(Locale.ROOT), parts[1]);
      }
      var body = in.readNBytes(Integer.parseInt(headers.getOrDefault("content-length", "0")));
      requests.add(
          "%s %s %s"
              .formatted(
                  request,
                  headers.getOrDefault("authorization", ""),
                  new String(body, StandardCharsets.UTF_8)));
      var reply = ports.get(request.replaceFirst(".*/(.+)/portforward\\?ports=", "$1:"));
      if (reply != null) {
        accept(out, Objects.requireNonNull(headers.get("sec-websocket-key")));
        var frames = new DataOutputStream(out);
        // Each of the two channels starts with the port.
        copy(new ByteArrayInputStream(new byte[2]), 0, frames);
        copy(new ByteArrayInputStream(new byte[2]), 1, frames);
        var _ = in.readByte();
        copy(new ByteArrayInputStream(reply.getBytes(StandardCharsets.UTF_8)), 0, frames);
        out.write(new byte[] {(byte) 0x88, 2, 3, (byte) 0xe8}); // a normal closure
        in.transferTo(OutputStream.nullOutputStream());
        return;
      }
      if (!request.contains("/exec?")) {
        var found =
            responses.entrySet().stream()
                .filter(each -> decode(request).matches(each.getKey()))
                .map(Map.Entry::getValue)
                .findFirst();
        respond(out, found.isPresent() ? 200 : 404, found.orElse("{}"));
        return;
      }
      var pod = request.split("/", -1)[6];
      if (hanging.contains(pod)) {
        in.transferTo(OutputStream.nullOutputStream());
        return;
      }
      if (rejections.containsKey(pod)) {
        respond(out, rejections.get(pod), "{}");
        return;
      }
      accept(out, Objects.requireNonNull(headers.get("sec-websocket-key")));
      var command = Stream.of(request.split("&command=", -1)).skip(1).map(FakeExecServer::decode);
      exec(pod, command.toList(), in, new DataOutputStream(out));
    }
  }

  private void exec(String pod, List<String> command, DataInputStream in, DataOutputStream out)
      throws Exception {
    var builder = new ProcessBuilder(command).directory(new File("/"));
    builder.environment().put("PATH", programs + ":" + System.getenv("PATH"));
    builder.environment().put("POD", pod);
    var process = builder.start();
    var reader =
        start(() -> {
          try (var stdin = process.getOutputStream()) {
            while ((in.readByte() & 0xf) != 8) {
              int length = in.readByte() & 0x7f;
              length = length == 126 ? in.readUnsignedShort() : length;
              var mask = in.readNBytes(4);
              var data = in.readNBytes(length);
              for (int i = 0; i < length; i++) {
                data[i] ^= mask[i % 4];
              }
              stdin.write(data, 1, length - 1);
              stdin.flush();
            }
          }
        });
    var errors = start(() -> copy(process.getErrorStream(), 2, out));
    copy(process.getInputStream(), 1, out);
    errors.join();
    int code = process.waitFor();
    var status =
        code == 0
            ? "{\"status\": \"Success\"}"
            : "{\"details\": {\"causes\": [{\"reason\": \"ExitCode\", \"message\": \"%d\"}]}}"
                .formatted(code);
    copy(new ByteArrayInputStream(status.getBytes(StandardCharsets.UTF_8)), 3, out);
    reader.join();
  }

  private static void copy(InputStream from, int channel, DataOutputStream to) throws IOException {
    var buffer = new byte[4096];
    for (int count = from.read(buffer); count > 0; count = from.read(buffer)) {
      var frame = ByteBuffer.allocate(count + 5).put((byte) 0x82);
      if (count < 125) {
        frame.put((byte) (count + 1));
      } else {
        frame.put((byte) 126).putShort((short) (count + 1));
      }
      frame.put((byte) channel).put(buffer, 0, count);
      to.write(frame.array(), 0, frame.position());
    }
  }

  private static void accept(OutputStream out, String key)
      throws IOException, NoSuchAlgorithmException {
    var digest =
        MessageDigest.getInstance("SHA-1")
            .digest((key + WEBSOCKET_GUID).getBytes(StandardCharsets.UTF_8));
    out.write(
        """
        HTTP/1.1 101 OK\r
        Upgrade: websocket\r
        Connection: Upgrade\r
        Sec-WebSocket-Protocol: v4.channel.k8s.io\r
        Sec-WebSocket-Accept: %s\r
        \r
        """
            .formatted(Base64.getEncoder().encodeToString(digest))
            .getBytes(StandardCharsets.UTF_8));
  }

  private static void respond(OutputStream out, int status, String body) throws IOException {
    out.write(
        "HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(status, body.length(), body)
            .getBytes(StandardCharsets.UTF_8));
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }

  private static String line(DataInputStream in) throws IOException {
    var line = new StringBuilder();
    for (int next = in.readByte(); next != '\n'; next = in.readByte()) {
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
