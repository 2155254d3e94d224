package io.cairn.replication.simulator.world;

/** One direction of the network between two nodes, in the liveness mode. */
public final class Route {
  /** The ports on which nodes call each other. */
  public enum Port {
    PEER,
    METADATA
  }

  /** What a firewall does with the connections that are opened along a route. */
  public enum Firewall {
    ACCEPT,
    DROP,
    REFUSE
  }

  /** A router queues at most this much. The rest of a bulk transfer waits at its sender. */
  private static final long ROUTER_QUEUE_MICROS = 50_000;

  private static final long FULL_BITS_PER_MICRO = 10_000;

  private Firewall peerPort = Firewall.ACCEPT;
  private Firewall metadataPort = Firewall.ACCEPT;
  private int delayMicros;
  private long bitsPerMicro = FULL_BITS_PER_MICRO;
  private int lossPerMille;
  private long flapsSinceMicros;
  private int downMicros;
  private int upMicros;
  private long busyUntilMicros;
  private long bulkBytes;

  public void setFirewall(Port port, Firewall rule) {
    switch (port) {
      case PEER -> peerPort = rule;
      case METADATA -> metadataPort = rule;
    }
  }

  public Firewall firewall(Port port) {
    return port == Port.PEER ? peerPort : metadataPort;
  }

  public void setDelay(int micros) {
    delayMicros = micros;
  }

  int delayMicros() {
    return delayMicros;
  }

  public void setBandwidth(int megabitsPerSecond) {
    bitsPerMicro = megabitsPerSecond;
  }

  public void setLoss(int perMille) {
    lossPerMille = perMille;
  }

  /** Makes the route lose all packets for a while, then none for a while, and so on. */
  public void flap(long sinceMicros, int downMicros, int upMicros) {
    flapsSinceMicros = sinceMicros;
    this.downMicros = downMicros;
    this.upMicros = upMicros;
  }

  /** Ends every fault. */
  public void heal() {
    peerPort = Firewall.ACCEPT;
    metadataPort = Firewall.ACCEPT;
    delayMicros = 0;
    bitsPerMicro = FULL_BITS_PER_MICRO;
    lossPerMille = 0;
    downMicros = 0;
  }

  boolean isDown(long atMicros) {
    return downMicros > 0 && (atMicros - flapsSinceMicros) % (downMicros + upMicros) < downMicros;
  }

  boolean losesPacket(long atMicros, Chance chance) {
    return isDown(atMicros) || chance.perMille(lossPerMille);
  }

  /** Returns when a message has passed the bottleneck. Only records take up bandwidth. */
  long transmit(long nowMicros, long bytes) {
    long free = Math.max(nowMicros, busyUntilMicros);
    if (bytes == 0) {
      return Math.min(free, nowMicros + ROUTER_QUEUE_MICROS);
    }
    bulkBytes += bytes;
    busyUntilMicros = free + 8 * bytes / bitsPerMicro;
    return busyUntilMicros;
  }

  /** Returns the size of all records that were sent along the route. */
  public long bulkBytes() {
    return bulkBytes;
  }
}
