package io.cairn.reliability.load;

import io.cairn.client.CairnClient;
import java.util.List;

/**
 * The clients that put a cluster under load.
 *
 * @param pace run by each client thread between two operations; it may sleep to lower the load
 */
public record Clients(List<CairnClient> all, Runnable pace) {}
