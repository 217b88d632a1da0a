// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CpuPressureTest {
  @TempDir private Path proc;
  private long nanos;

  @Test
  void isHighWhenTasksStallMostOfTheTime() throws IOException {
    writeCpuPsi("some avg10=12.50 avg60=90.00 avg300=90.00 total=9\nfull avg10=0.00 total=0\n");
    Files.writeString(proc.resolve("loadavg"), "0.10 0.40 2.10 5/480 1234\n");
    assertThat(pressure().isHigh()).isFalse();

    writeCpuPsi("some avg10=87.50 avg60=1.00 avg300=1.00 total=9\nfull avg10=0.00 total=0\n");
    assertThat(pressure().isHigh()).isTrue();
  }

  @Test
  void isLowWhenTasksStallButRunQueueIsShort() throws IOException {
    writeCpuPsi("some avg10=87.50 avg60=1.00 avg300=1.00 total=9\nfull avg10=0.00 total=0\n");
    Files.writeString(proc.resolve("loadavg"), "0.10 0.40 2.10 1/480 1234\n");
    assertThat(pressure().isHigh()).isFalse();
  }

  @Test
  void usesRunQueueWhenKernelHasNoPsi() throws IOException {
    Files.writeString(proc.resolve("loadavg"), "9.80 4.40 2.10 2/480 1234\n");
    assertThat(pressure().isHigh()).isFalse();

    Files.writeString(proc.resolve("loadavg"), "0.10 0.40 2.10 9/480 1234\n");
    assertThat(pressure().isHigh()).isTrue();
  }

  @Test
  void isLowWhenProcFilesAreMissing() {
    assertThat(pressure().isHigh()).isFalse();
  }

  @Test
  void readsTheKernelAtMostOncePerSecond() throws IOException {
    var pressure = pressure();
    assertThat(pressure.isHigh()).isFalse();
    Files.writeString(proc.resolve("loadavg"), "0.10 0.40 2.10 9/480 1234\n");

    nanos += 999_999_999;
    assertThat(pressure.isHigh()).isFalse();
    nanos++;
    assertThat(pressure.isHigh()).isTrue();
  }

  private CpuPressure pressure() {
    return new CpuPressure(proc, 2, () -> nanos);
  }

  private void writeCpuPsi(String text) throws IOException {
    Files.createDirectories(proc.resolve("pressure"));
    Files.writeString(proc.resolve("pressure/cpu"), text);
  }
}
