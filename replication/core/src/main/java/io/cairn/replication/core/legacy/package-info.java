/**
 * Internal: the index of what this module keeps for the data of old releases. The package has no
 * classes, because each item is one branch of a rule that is still in use.
 *
 * <p>The Raft log has changes, not their results, and each member replays them. A member that
 * judged an old change by a newer rule would elect other leaders than the cluster did. So these
 * rules of the metadata must keep their old branches:
 *
 * <ul>
 *   <li>{@code AssignId} and {@code ShardBatch} are refused at feature level 1, the level of
 *       releases 0.1 and 0.2.
 *   <li>{@code Election} breaks a tie in favour of the first candidate while the cluster has no
 *       random id, which it gets at level 2.
 *   <li>{@code Election} keeps a checked replica in the ISR only from level 3 (release 0.6), and
 *       notes a blind election only from level 4 (release 0.8).
 * </ul>
 *
 * <p>Two values stand for fields that old releases did not write: {@code Release.UNKNOWN} for a
 * node that registered under release 0.1, and {@code Place.UNNAMED} for the keys of a watch cursor
 * that release 0.2 made. {@code FeedResolver} and {@code WatchPlan} resume such a cursor.
 */
@NullMarked
package io.cairn.replication.core.legacy;

import org.jspecify.annotations.NullMarked;
