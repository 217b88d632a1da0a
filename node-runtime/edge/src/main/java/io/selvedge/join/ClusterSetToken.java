// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import java.io.IOException;
import java.net.URI;

/**
 * A single-use secret with which one cluster joins the cluster set of a host cluster. The token
 * pins the key of the host's join server and the host's root key.
 *
 * @param invitation the content of the token; its node is the name of the invited cluster
 */
public record ClusterSetToken(NodeInvitation invitation) {
  public static final String PREFIX = "selvedge-cluster-";

  private static final int MAX_PORT = 0xffff;

  public ClusterSetToken {
    invitation.addresses().forEach(ClusterSetToken::requireAddress);
  }

  /**
   * Returns an address as {@code host:port}. The default port is added unless the host has a port.
   *
   * @throws IllegalArgumentException if the host is neither a host name nor an IP address
   */
  public static String address(String host, int defaultPort) {
    var bracketed = host.matches("[^\\[]*:.*:.*") ? "[" + host + "]" : host;
    var address = bracketed.matches(".*:[0-9]+") ? bracketed : bracketed + ":" + defaultPort;
    requireAddress(address);
    return address;
  }

  private static void requireAddress(String address) {
    var uri = URI.create("https://" + address);
    if (uri.getHost() == null || uri.getPort() < 1 || uri.getPort() > MAX_PORT) {
      throw new IllegalArgumentException(
          "'%s' is not a host name or IP address with a port".formatted(address));
    }
  }

  /**
   * Parses the format of {@link #text}, ignoring whitespace.
   *
   * @throws IllegalArgumentException if the text is not a cluster token
   */
  public static ClusterSetToken parse(String text) {
    if (text.strip().startsWith(NodeInvitation.PREFIX)) {
      throw new IllegalArgumentException(
          "this invitation is for a node, not for a cluster: create a cluster token with"
              + " 'selvedge cluster invite' on the host cluster");
    }
    try {
      var fields = NodeInvitation.decode(PREFIX, text);
      return new ClusterSetToken(
          JoinServerInfo.of(fields)
              .invitationFor(
                  fields.text("cluster"), fields.instant("until"), fields.bytes("secret")));
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          ("the cluster token is incomplete or invalid (%s): copy the entire token that"
                  + " 'selvedge cluster invite' printed on the host cluster")
              .formatted(invalid.getMessage()),
          invalid);
    }
  }

  public String text() {
    return NodeInvitation.encode(PREFIX, invitation.fields("cluster"));
  }

  /** Returns the name of the invited cluster. */
  public String cluster() {
    return invitation.node();
  }

  /** Returns the name of the host cluster. */
  public String host() {
    return invitation.fabric();
  }

  /**
   * Sends a request to the host's join server, and returns the response body.
   *
   * @throws JoinRejectedException if the host rejects the request
   * @throws java.net.ConnectException if no server with the pinned key responds
   */
  public String post(String path, String request) throws IOException {
    try (var client = new JoinClient(invitation)) {
      return client.post(
          path,
          request,
          failures ->
              ("cannot reach host cluster %s (%s): check that its cloud node is running and"
                      + " reachable on that TCP port. The port may also be closed because the"
                      + " token was used or canceled; 'selvedge cluster list' on the host"
                      + " shows whether %s is still invited")
                  .formatted(host(), failures, cluster()));
    }
  }
}
