import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes the keys a-pair/N and z-pair/N in one transaction, and prints each confirmed N, until it is
 * killed or a write fails. Arguments: endpoints, threads, and each thread's pause in milliseconds.
 * It runs with the client of any release from 01994544 on.
 */
public final class PairLoad {
  public static void main(String[] args) {
    DistributedKVStore store =
        DistributedKVStore.over(
            CairnClient.builder().endpoints(args[0]).deadline(Duration.ofSeconds(60)).build());
    long pauseNanos = Duration.ofMillis(Long.parseLong(args[2])).toNanos();
    AtomicLong numbers = new AtomicLong();
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          failure.printStackTrace();
          Runtime.getRuntime().halt(1);
        });
    for (int i = 0; i < Integer.parseInt(args[1]); i++) {
      new Thread(
              () -> {
                while (true) {
                  write(store, Long.toString(numbers.incrementAndGet()));
                  LockSupport.parkNanos(pauseNanos);
                }
              })
          .start();
    }
  }

  private static void write(DistributedKVStore store, String number) {
    store.transact(
        tx -> {
          tx.put("a-pair/" + number, number);
          tx.put("z-pair/" + number, number);
          return number;
        });
    System.out.println(number);
  }
}
