package io.cairn.reliability.sweep;

import io.cairn.node.config.CairnVersion;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The things that a node does with its files. Each is done with every one of its operations
 * failing.
 */
enum Step {
  FIRST_START {
    @Override
    BooleanSupplier prepare(Patient patient) {
      return patient::isWell;
    }
  },

  /** After a kill, with writes in the logs and the journal. */
  RESTART {
    @Override
    BooleanSupplier prepare(Patient patient) throws IOException {
      fillJournal(patient);
      patient.kill();
      return patient::isWell;
    }
  },

  SPLIT {
    @Override
    BooleanSupplier prepare(Patient patient) {
      patient.await("merges", () -> merge(patient));
      return () -> split(patient);
    }
  },

  /** Ends with the deletion of a shard, also on a standalone node. */
  MERGE {
    @Override
    BooleanSupplier prepare(Patient patient) {
      patient.await("splits", () -> split(patient));
      return () -> merge(patient);
    }
  },

  /** A replica moves here. It needs a snapshot, because its leader's log begins at the split. */
  INSTALL {
    @Override
    BooleanSupplier prepare(Patient patient) {
      patient.await("gives a replica away", () -> split(patient) && leave(patient));
      return () -> join(patient);
    }
  },

  REPAIR {
    @Override
    @SuppressWarnings("ReferenceEquality") // identity is meant
    BooleanSupplier prepare(Patient patient) {
      Shard shard = patient.node().shards().get(0);
      KeyValueStore damaged = shard.store();
      return () -> {
        shard.onDamage(damaged, new StoreException(StoreException.Category.CORRUPTION, "planted"));
        return patient.node().shards().stream().noneMatch(each -> each.storeOrNull() == damaged)
            && patient.isWell();
      };
    }
  },

  DELETION {
    @Override
    BooleanSupplier prepare(Patient patient) {
      patient.await("gets a replica", () -> split(patient) && join(patient));
      return () -> leave(patient);
    }
  },

  /** The journal fills a segment, settles the logs, and deletes that segment. */
  JOURNAL_TURN {
    @Override
    BooleanSupplier prepare(Patient patient) {
      fillJournal(patient);
      Path segment = Objects.requireNonNull(journalSegmentOrNull(patient));
      // A journal that has failed rests until the next start, and keeps the segment.
      long most = patient.writes.bytes() + (1 << 20);
      return () ->
          patient.writes.add(patient.client(), 2, 24 << 10)
              && (Files.notExists(segment) || patient.writes.bytes() > most);
    }
  },

  /** From level 1, where a cluster has no random id yet. */
  LEVEL_RISE {
    @Override
    BooleanSupplier prepare(Patient patient) {
      Finding.unless(patient.node().identity().level() == 1, "the level has risen too early");
      return () ->
          rise(patient)
              && (!patient.isMember() || !patient.node().identity().randomId().isEmpty())
              && set(patient, ClusterSetting.UPGRADE_HOLD);
    }
  };

  /**
   * Brings the patient to the moment before the step. It is well, except before its first start.
   *
   * @return asks the running node for the step, and is true once that is done
   */
  abstract BooleanSupplier prepare(Patient patient) throws IOException;

  boolean needsPeers() {
    return this == INSTALL || this == REPAIR || this == DELETION;
  }

  /** The number of cases after which the patient is replaced. */
  int casesOfAPatient() {
    return switch (this) {
      case FIRST_START, LEVEL_RISE -> 1;
      case JOURNAL_TURN -> 5;
      default -> 20;
    };
  }

  static boolean rise(Patient patient) {
    int level = CairnVersion.release().newestLevel();
    if (patient.metadata().level() < level) {
      patient.propose(new FeatureLevel.Raise(patient.metadata().level() + 1, true));
      return false;
    }
    return patient.node().identity().level() == level && patient.isWell();
  }

  static boolean set(Patient patient, ClusterSetting toOn) {
    boolean isOn = patient.metadata().settings().get(toOn) == 1;
    if (!isOn) {
      patient.propose(new ChangeSetting(toOn, 1));
    }
    return isOn;
  }

  static void fillJournal(Patient patient) {
    patient.await("splits", () -> split(patient));
    patient.await(
        "uses its journal",
        () ->
            patient.writes.add(patient.client(), 4, 100) && journalSegmentOrNull(patient) != null);
  }

  private static @Nullable Path journalSegmentOrNull(Patient patient) {
    File[] segments =
        patient
            .data()
            .resolve("journal/queue")
            .toFile()
            .listFiles((in, name) -> name.startsWith("seg-"));
    return segments == null || segments.length == 0 ? null : segments[0].toPath();
  }

  private static boolean split(Patient patient) {
    if (patient.metadata().shards().size() == 1 && patient.lastShard().keys().splitAt() == null) {
      patient.propose(
          new SplitChange.PlanSplit(patient.lastShard().shard(), Key.of(new byte[] {'m'})));
    }
    return patient.metadata().shards().size() == 2 && patient.isWell();
  }

  /** The shard with the shorter log goes, because no version of a key may fall. */
  private static boolean merge(Patient patient) {
    Map<Integer, ShardMetadata> agreed = patient.metadata().shards();
    List<Shard> held = new ArrayList<>(patient.node().shards());
    held.sort(Comparator.comparingLong(shard -> shard.status().highWatermark()));
    if (held.size() == 2
        && agreed.size() == 2
        && agreed.values().stream().allMatch(shard -> shard.keys().mergePlan() == null)) {
      ShardMetadata small = agreed.get(held.get(0).number());
      ShardMetadata heir = agreed.get(held.get(1).number());
      if (small != null && heir != null) {
        patient.propose(
            new MergeChange.PlanMerge(
                small.shard(),
                ShardKeys.MergePlan.of(small, heir, held.get(1).status().highWatermark())));
      }
    }
    return agreed.size() == 1 && hasOneFolder(patient);
  }

  private static boolean leave(Patient patient) {
    if (patient.metadata().shards().size() == 2 && patient.lastShard().involves(Patient.ID)) {
      patient.propose(new ReplicaChange.RemoveReplica(patient.lastShard().shard(), Patient.ID));
    }
    return hasOneFolder(patient);
  }

  private static boolean hasOneFolder(Patient patient) {
    String[] folders = patient.data().resolve("shards").toFile().list();
    return folders != null && folders.length == 1 && patient.isWell();
  }

  private static boolean join(Patient patient) {
    if (patient.isWell() && !patient.lastShard().involves(Patient.ID)) {
      patient.propose(
          new ReplicaChange.AddReplica(patient.lastShard().shard(), Patient.ID, NodeMetadata.NONE));
    }
    return patient.node().shards().size() == 2 && patient.isWell();
  }
}
