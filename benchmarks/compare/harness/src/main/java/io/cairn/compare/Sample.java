package io.cairn.compare;

import io.cairn.compare.client.Measured;

/**
 * One measurement.
 *
 * @param section id of its section
 * @param contender label of its contender
 * @param cpuSeconds CPU time of all servers and the client during the window
 */
public record Sample(
    String section, String contender, Work work, int round, Measured measured, double cpuSeconds) {}
