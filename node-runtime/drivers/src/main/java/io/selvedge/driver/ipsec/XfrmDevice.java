// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Manages the XFRM interface of one IKE daemon and its IPsec states and policies, which remain in
 * the kernel when the daemon is killed. Uses ip-xfrm(8). The methods block.
 *
 * @param id the interface's {@code if_id}, which distinguishes managed states and policies from
 *     foreign ones
 */
record XfrmDevice(CommandRunner host, String name, int id) {
  private static final Path IPV6 = Path.of("/proc/sys/net/ipv6");
  private static final String CANARY_ENDPOINTS = "src 192.0.2.1 dst 192.0.2.2";
  private static final String CANARY_POLICY = CANARY_ENDPOINTS + " dir out";

  /** The size in bytes of an AES-128-GCM key, including its salt (RFC 4106). */
  private static final int KEY_SIZE = 20;

  private static final Pattern STATE =
      Pattern.compile("(src \\S+ dst [\\w.:/]+)\\W+(proto esp spi \\S+)");
  private static final Pattern POLICY = Pattern.compile("(src \\S+ dst [\\w.:/]+)\\W+(dir \\S+)");

  /** Matches the errors of ip(8) for a missing feature, unlike those for a lack of resources. */
  private static final Pattern REJECTION =
      Pattern.compile(
          "(?i)not (supported|found|implemented|available|permitted)|unknown|unable to|no such"
              + " file|invalid|garbage");

  /** Shows that kernel ESP cannot work on this host as it is. Any other error may be temporary. */
  static final class UnsupportedException extends IOException {
    UnsupportedException(String reason) {
      super(reason);
    }
  }

  private static final Pattern MARK = Pattern.compile("\\smark (0x\\p{XDigit}+)/(0x\\p{XDigit}+)");

  /**
   * Recreates the XFRM interface and verifies that the kernel supports all features that tunnels
   * need, by installing canary states between documentation addresses (RFC 5737, RFC 3849). The
   * canary states and a canary policy stay installed for {@link #isIntact}.
   *
   * @throws UnsupportedException if the kernel lacks a feature; nothing is then left installed
   */
  void create() throws IOException {

    var add =
        List.of(
            "ip",
            "link",
            "add",
            name,
            "mtu",
            "" + HostNetworkSettings.TUNNEL_MTU,
            "type",
            "xfrm",
            "if_id",
            "" + id);
    var added = host.attempt("", add);
    if (added.exit() != 0 && !added.stderr().contains("exists")) {
      throw failure(add, added);
    }
    remove();
    host.run("", add.toArray(String[]::new));
    try {
      var lines =
          new ArrayList<>(
              List.of(
                  "xfrm policy add %s if_id %d action block".formatted(CANARY_POLICY, id),
                  canaryState(CANARY_ENDPOINTS, "0.0.0.0")));
      if (Files.exists(IPV6)) {
        lines.add(canaryState("src 2001:db8::1 dst 2001:db8::2", "::"));
      }
      lines.add("link set %s up".formatted(name));
      batch(lines);
      requirePolicyChecks();
    } catch (IOException failed) {
      remove();
      throw failed;
    }
  }

  private String canaryState(String endpoints, String anyAddress) {
    var key = new byte[KEY_SIZE];
    new SecureRandom().nextBytes(key);
    return "xfrm state add %s proto esp spi %d mode tunnel aead rfc4106(gcm(aes)) 0x%s 128 encap espinudp 4500 4500 %s output-mark 1 mask 1 if_id %2$d"
        .formatted(endpoints, id, HexFormat.of().formatHex(key), anyAddress);
  }

  /**
   * Verifies that IPsec policy checks are enabled. Without them, any peer could spoof any source
   * address.
   */
  private void requirePolicyChecks() throws IOException {
    var output =
        host.run("", "sysctl", "-a", "-r", "\\.conf\\.(all|%s)\\.disable_policy$".formatted(name));
    var off = output.lines().filter(line -> !line.endsWith(" 0")).findFirst();
    if (off.isPresent()) {
      throw new UnsupportedException(
          "the kernel does not verify the source of IPsec packets because of the sysctl "
              + off.get());
    }
  }

  /**
   * Returns whether the dummy (canary) XFRM state and policy that {@link #create} installed still
   * exist. If not, another program has flushed the kernel's XFRM tables, which the IKE daemon does
   * not notice.
   */
  boolean isIntact() throws IOException {
    var script =
        "xfrm state get %s proto esp spi %d%nxfrm policy get %s if_id %2$d%n"
            .formatted(CANARY_ENDPOINTS, id, CANARY_POLICY);
    return host.attempt(script, List.of("ip", "-batch", "-")).exit() == 0;
  }

  /**
   * Tests kernel ESP support with a temporary XFRM interface, without affecting this interface.
   *
   * @throws IOException if the temporary interface cannot be created
   */
  void testKernelSupport() throws IOException {
    var scratch = new XfrmDevice(host, name + "-try", id + 0x100);
    scratch.create();
    scratch.remove();
  }

  /**
   * Removes the XFRM interface with its states and policies. Does nothing if the kernel has no XFRM
   * support.
   */
  void remove() throws IOException {
    var lines = new ArrayList<String>();
    for (var policy : listManaged("xfrm", "policy", "list")) {
      var match = POLICY.matcher(policy);
      var mark = MARK.matcher(policy);
      if (match.find()) {
        lines.add(
            "xfrm policy delete %s %s if_id %d%s"
                .formatted(
                    match.group(1),
                    match.group(2),
                    id,
                    mark.find() ? " mark %s mask %s".formatted(mark.group(1), mark.group(2)) : ""));
      }
    }
    for (var state : listManaged("xfrm", "state", "list", "nokeys")) {
      var match = STATE.matcher(state);
      if (match.find()) {
        lines.add("xfrm state delete %s %s".formatted(match.group(1), match.group(2)));
      }
    }
    if (!listManaged("-d", "link", "show", "dev", name).isEmpty()) {
      lines.add("link delete " + name);
    }
    if (!lines.isEmpty()) {
      batch(lines);
    }
  }

  private List<String> listManaged(String... listing) throws IOException {
    var command = ImmutableCopies.concat(List.of("ip", "-o"), List.of(listing));
    var marked = Pattern.compile("\\bif_id 0x%x\\b".formatted(id)).asPredicate();
    return host.attempt("", command).stdout().lines().filter(marked).toList();
  }

  private void batch(List<String> lines) throws IOException {
    var command = List.of("ip", "-batch", "-");
    var output = host.attempt(String.join("\n", lines) + "\n", command);
    if (output.exit() != 0) {
      throw failure(command, output);
    }
  }

  private IOException failure(List<String> command, CommandRunner.Output output) {
    var failed = host.failed(command, output);
    return REJECTION.matcher(output.stderr()).find()
        ? new UnsupportedException(String.valueOf(failed.getMessage()))
        : failed;
  }
}
