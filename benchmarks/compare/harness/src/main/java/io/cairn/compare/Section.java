package io.cairn.compare;

import io.cairn.compare.client.Operation;
import java.util.List;

/**
 * Contenders that do the same work; a section of the report.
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
