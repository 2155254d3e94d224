package io.cairn.reliability;

import io.cairn.client.CairnClient;
import java.util.List;

/**
 * The clients that put a cluster under load.
 *
 * @param pace each of their threads runs it between two operations; it may wait
 */
record Clients(List<CairnClient> all, Runnable pace) {}
