package io.cairn.compare;

import io.cairn.compare.client.Operation;
import java.util.List;

/**
 * A section of the report: the {@link Contender}s that are compared on one operation.
 *
 * @param id file name of the section's chart
 * @param subjects contenders whose rate is also reported as a ratio to the others' rates
 */
public record Section(
    String id,
    String title,
    int nodes,
    Operation operation,
    List<Contender> contenders,
    List<Contender> subjects) {}
