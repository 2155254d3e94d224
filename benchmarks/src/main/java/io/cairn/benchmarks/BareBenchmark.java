package io.cairn.benchmarks;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The least that a STRONG put of {@link LatencyBenchmark} can cost: a thread for each node reads
 * the bytes from a socket, passes them to its followers, forces them to a file, and answers.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 1, time = 5)
@Measurement(iterations = 4, time = 5)
public class BareBenchmark {
  private static final int PUT_BYTES = Dataset.KEY_BYTES + Dataset.VALUE_BYTES;
  private static final int FILE_BYTES = 16 << 20;

  @Param("3")
  int nodes;

  private final ByteBuffer put = ByteBuffer.allocateDirect(PUT_BYTES);
  private final ByteBuffer answer = ByteBuffer.allocateDirect(1);
  private final List<Thread> threads = new ArrayList<>();
  private TemporaryDirectory directory;
  private SocketChannel leader;

  @Setup
  public void start() throws IOException {
    directory = new TemporaryDirectory();
    List<SocketChannel> followers = new ArrayList<>();
    while (followers.size() < nodes - 1) {
      followers.add(startNode(List.of()));
    }
    leader = startNode(followers);
  }

  @TearDown
  public void stop() throws IOException, InterruptedException {
    leader.close();
    for (Thread thread : threads) {
      thread.join();
    }
    directory.close();
  }

  @Benchmark
  public void put() throws IOException {
    leader.write(put.clear());
    awaitAnswer(leader, answer);
  }

  /** Returns a connection to the node. The node ends when that is closed. */
  private SocketChannel startNode(List<SocketChannel> followers) throws IOException {
    try (ServerSocketChannel server = ServerSocketChannel.open()) {
      server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      SocketChannel connection = SocketChannel.open(server.getLocalAddress());
      SocketChannel caller = server.accept();
      Path path = directory.resolve("log-" + threads.size());
      Thread thread = new Thread(() -> serve(caller, followers, path));
      threads.add(thread);
      thread.start();
      return connection;
    }
  }

  private static void serve(SocketChannel caller, List<SocketChannel> followers, Path path) {
    ByteBuffer bytes = ByteBuffer.allocateDirect(PUT_BYTES);
    ByteBuffer answer = ByteBuffer.allocateDirect(1);
    try (caller;
        FileChannel file =
            FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      JournalForceBenchmark.fill(file, 0, FILE_BYTES);
      for (long end = 0; readFully(caller, bytes); end += PUT_BYTES) {
        for (SocketChannel follower : followers) {
          follower.write(bytes.clear());
        }
        file.write(bytes.clear(), end % (FILE_BYTES - PUT_BYTES));
        file.force(false);
        for (SocketChannel follower : followers) {
          awaitAnswer(follower, answer);
        }
        caller.write(answer.clear());
      }
      for (SocketChannel follower : followers) {
        follower.close();
      }
    } catch (IOException failed) {
      throw new IllegalStateException(failed);
    }
  }

  private static void awaitAnswer(SocketChannel node, ByteBuffer answer) throws IOException {
    if (!readFully(node, answer)) {
      throw new IOException("a node has ended");
    }
  }

  /** Returns false if the other end has closed the connection. */
  private static boolean readFully(SocketChannel from, ByteBuffer into) throws IOException {
    into.clear();
    while (into.hasRemaining()) {
      if (from.read(into) < 0) {
        return false;
      }
    }
    return true;
  }
}
