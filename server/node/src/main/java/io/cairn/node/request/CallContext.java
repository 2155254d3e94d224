package io.cairn.node.request;

import io.cairn.node.flow.Admission;
import io.cairn.node.shard.Shards;

/** The parts of the node that every read or write call needs. */
public record CallContext(Shards shards, Lanes lanes, Admission admission, Answers answers) {}
