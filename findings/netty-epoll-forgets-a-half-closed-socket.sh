#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Netty 4.2.21: A large response to a client that has half-closed its connection fails with epoll, but not with
# NIO.
#
# With ALLOW_HALF_CLOSURE, Netty removes the socket from epoll when there are no events left to wait for. To
# wait until the socket is writable, it then modifies the registration instead of adding the socket again.
#
# > nio: written
# > epoll: epoll_ctl(..) failed with error(-2): No such file or directory
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
get() { "${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get "$@"; }
get -Dartifact=io.netty:netty-transport-classes-epoll:4.2.21.Final
get -Dartifact="io.netty:netty-transport-native-epoll:4.2.21.Final:jar:linux-$(uname -m | sed s/aarch64/aarch_64/)" -Dtransitive=false

cat >Half.java <<'END'
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.*;
import io.netty.channel.epoll.*;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.*;
import java.util.concurrent.*;

class Half {
    public static void main(String[] arguments) throws Exception {
        System.out.println("nio: " + answer(NioIoHandler.newFactory(), NioServerSocketChannel.class));
        System.out.println("epoll: " + answer(EpollIoHandler.newFactory(), EpollServerSocketChannel.class));
        System.exit(0);
    }

    static String answer(IoHandlerFactory io, Class<? extends ServerChannel> kind) throws Exception {
        var outcome = new CompletableFuture<Throwable>();
        var tried = new CountDownLatch(1);
        var handler = new ChannelInboundHandlerAdapter() {
            public void userEventTriggered(ChannelHandlerContext context, Object event) {
                if (event instanceof ChannelInputShutdownEvent) {
                    context.executor().schedule(() -> {
                        if (tried.getCount() > 0) {
                            context.writeAndFlush(Unpooled.wrappedBuffer(new byte[32 << 20]))
                                    .addListener(done -> { outcome.complete(done.cause()); context.close(); });
                            tried.countDown();
                        }
                    }, 200, TimeUnit.MILLISECONDS);
                }
            }

            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {}
        };
        var server = new ServerBootstrap().group(new MultiThreadIoEventLoopGroup(1, io)).channel(kind)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true).childHandler(handler)
                .bind(InetAddress.getLoopbackAddress(), 0).sync().channel();
        try (var client = new Socket()) {
            client.connect(server.localAddress());
            client.shutdownOutput();
            tried.await();
            client.getInputStream().readAllBytes();
        }
        var cause = outcome.get(10, TimeUnit.SECONDS);
        while (cause != null && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause == null ? "written" : cause.getMessage();
    }
}
END
timeout 60 java -cp "$(find io/netty -name '*.jar' | paste -sd:)" Half.java >seen 2>warnings
diff <(sed -n 's/^# > //p' "$self") seen
