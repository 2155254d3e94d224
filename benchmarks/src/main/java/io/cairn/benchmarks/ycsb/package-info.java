/**
 * Internal: Cairn as a database of YCSB, the Yahoo! Cloud Serving Benchmark. Runs the workloads A
 * to F and prints the results.
 */
@NullMarked
package io.cairn.benchmarks.ycsb;

import org.jspecify.annotations.NullMarked;
