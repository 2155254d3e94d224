package io.cairn.spring;

import io.cairn.client.CairnClientBuilder;

/** A bean that changes settings of the client for which there is no property. */
@FunctionalInterface
public interface CairnClientCustomizer {

  /** Called after the properties were applied. */
  void customize(CairnClientBuilder builder);
}
