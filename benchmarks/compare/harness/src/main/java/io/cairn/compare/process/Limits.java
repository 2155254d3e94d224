package io.cairn.compare.process;

/**
 * The size of the machine that each node seems to have.
 *
 * @param memoryMib includes the file cache; 0 for no limit
 */
public record Limits(int memoryMib, int diskGib) {}
