// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import io.selvedge.actors.failover.CloudMain.ControlCommand;
import java.io.IOException;

/** A fault that the failover test injects into a cloud node and later clears. */
enum CloudNodeFault {
  /** The process is killed, and is restarted after the other nodes have taken over. */
  KILLED {
    @Override
    void inject(CloudProcess node) {
      node.kill();
    }

    @Override
    void clear(CloudProcess node) throws IOException {
      node.restart();
    }
  },
  /** The process is killed and restarted immediately, as a process supervisor would do. */
  RESTARTED {
    @Override
    void inject(CloudProcess node) throws IOException {
      node.kill();
      node.restart();
    }

    @Override
    void clear(CloudProcess node) {}
  },
  /**
   * The node is partitioned from the Akka cluster. It still reaches the journal, and its clients
   * keep running.
   */
  PARTITIONED {
    @Override
    void inject(CloudProcess node) throws IOException {
      node.send(ControlCommand.PARTITION);
    }

    @Override
    void clear(CloudProcess node) throws IOException {
      node.send(ControlCommand.HEAL);
    }
  },
  /** The process is suspended with SIGSTOP at an arbitrary point, and is later resumed. */
  FROZEN {
    @Override
    void inject(CloudProcess node) throws IOException {
      node.freeze();
    }

    @Override
    void clear(CloudProcess node) throws IOException {
      node.thaw();
    }
  };

  abstract void inject(CloudProcess node) throws IOException;

  abstract void clear(CloudProcess node) throws IOException;
}
