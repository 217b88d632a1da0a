// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Builds the default options of a Service, with the differences that a test names. */
public final class ServiceOptionsBuilder {
  private final SortedMap<String, String> selector = new TreeMap<>();
  private List<ServiceSpec.TopologyLevel> levels = List.of();
  private boolean internalLocal;
  private boolean externalLocal;
  private boolean publishNotReady;
  private String externalName = "";
  private boolean global;
  private boolean otherProxy;
  private ServiceExposure exposure = ServiceExposure.NONE;

  private ServiceOptionsBuilder() {}

  public static ServiceOptionsBuilder serviceOptions() {
    return new ServiceOptionsBuilder();
  }

  public ServiceOptionsBuilder selecting(String app) {
    selector.put("app", app);
    return this;
  }

  public ServiceOptionsBuilder withLevels(List<ServiceSpec.TopologyLevel> value) {
    levels = value;
    return this;
  }

  public ServiceOptionsBuilder internalLocal(boolean value) {
    internalLocal = value;
    return this;
  }

  public ServiceOptionsBuilder externalLocal(boolean value) {
    externalLocal = value;
    return this;
  }

  public ServiceOptionsBuilder publishNotReady(boolean value) {
    publishNotReady = value;
    return this;
  }

  public ServiceOptionsBuilder withExternalName(String name) {
    externalName = name;
    return this;
  }

  public ServiceOptionsBuilder global() {
    global = true;
    return this;
  }

  public ServiceOptionsBuilder otherProxy() {
    otherProxy = true;
    return this;
  }

  public ServiceOptionsBuilder withExposure(ServiceExposure value) {
    exposure = value;
    return this;
  }

  public ServiceSpec.Options build() {
    return new ServiceSpec.Options(
        selector,
        levels,
        internalLocal,
        externalLocal,
        publishNotReady,
        externalName,
        global,
        otherProxy,
        exposure,
        null);
  }
}
