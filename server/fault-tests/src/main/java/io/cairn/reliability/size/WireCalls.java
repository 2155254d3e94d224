package io.cairn.reliability.size;

import com.google.protobuf.MessageLite;
import io.cairn.rig.load.Answer;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Unary gRPC calls on one connection, as a plain stub makes them: each has a stream and a deadline,
 * waits for flow control, and is reset when it is late. A stub of grpc-java needs several times the
 * CPU that the node needs for a call, so on a small machine it cannot overload a node that does
 * thousands of calls a second. A request must fit a stream's first window of 64 KiB.
 */
final class WireCalls implements AutoCloseable {
  // HTTP/2's frame types and flags
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RESET = 3;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int WINDOW_UPDATE = 8;
  private static final int END_STREAM = 1;
  private static final int ACK = 1;
  private static final int END_HEADERS = 4;

  private static final int MAX_FRAME_BYTES = 16_384;
  private static final int CANCEL = 8;

  /** The default of limits.max-calls-per-connection. */
  private static final int MAX_STREAMS = 4_096;

  private record Call(int stream, String method, byte[] request, long dueNanos, Answer answer) {}

  private final Socket socket;
  private final DataOutputStream out; // guarded by itself
  private final Duration deadline;
  private final Queue<Call> unsent = new ConcurrentLinkedQueue<>();
  private final Map<Integer, Call> open = new ConcurrentHashMap<>();
  private final AtomicLong windowBytes = new AtomicLong(65_535);
  private int lastStream = -1;

  WireCalls(String address, Duration deadline) throws IOException {
    this.deadline = deadline;
    URI node = URI.create("http://" + address);
    socket = new Socket(node.getHost(), node.getPort());
    socket.setTcpNoDelay(true);
    out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), 1 << 16));
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    write(SETTINGS, 0, 0, ByteBuffer.allocate(0));
    write(WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(0, 1 << 30));
    new Thread(this::sendAll, "wire-out").start();
    new Thread(this::receiveAll, "wire-in").start();
  }

  /** Starts a call. Used by one thread at a time. */
  void start(MethodDescriptor<?, ?> method, MessageLite request, Answer answer) {
    lastStream += 2;
    long dueNanos = System.nanoTime() + deadline.toNanos();
    unsent.add(
        new Call(lastStream, method.getFullMethodName(), request.toByteArray(), dueNanos, answer));
  }

  private void sendAll() {
    Queue<Call> sent = new ArrayDeque<>();
    try {
      while (!socket.isClosed()) {
        long nowNanos = System.nanoTime();
        while (!sent.isEmpty() && sent.element().dueNanos - nowNanos <= 0) {
          int late = sent.remove().stream;
          if (end(late, Status.DEADLINE_EXCEEDED)) {
            write(RESET, 0, late, ByteBuffer.allocate(4).putInt(0, CANCEL));
          }
        }
        for (Call next = unsent.peek(); next != null; next = unsent.peek()) {
          if (next.dueNanos - nowNanos <= 0) {
            next.answer.failed(new Ended(Status.DEADLINE_EXCEEDED));
          } else if (open.size() < MAX_STREAMS && windowBytes.get() >= 5 + next.request.length) {
            sent.add(next);
            send(next);
          } else {
            break;
          }
          unsent.remove();
        }
        synchronized (out) {
          out.flush();
        }
        LockSupport.parkNanos(1_000_000);
      }
    } catch (IOException broken) {
      endAll(broken);
    }
  }

  private void send(Call call) throws IOException {
    open.put(call.stream, call);
    String[] headers = {
      ":method",
      "POST",
      ":scheme",
      "http",
      ":path",
      "/" + call.method,
      ":authority",
      "node",
      "content-type",
      "application/grpc",
      "te",
      "trailers",
      "grpc-timeout",
      Math.max(1, (call.dueNanos - System.nanoTime()) / 1_000) + "u"
    };
    ByteBuffer block = ByteBuffer.allocate(256);
    for (int i = 0; i < headers.length; i++) {
      if (i % 2 == 0) {
        block.put((byte) 0); // a literal name and value
      }
      block.put((byte) headers[i].length()).put(headers[i].getBytes(StandardCharsets.US_ASCII));
    }
    write(HEADERS, END_HEADERS, call.stream, block.flip());
    ByteBuffer message = ByteBuffer.allocate(5 + call.request.length);
    message.put((byte) 0).putInt(call.request.length).put(call.request);
    windowBytes.addAndGet(-message.capacity());
    for (int from = 0; from < message.capacity(); from += MAX_FRAME_BYTES) {
      int bytes = Math.min(MAX_FRAME_BYTES, message.capacity() - from);
      int flags = from + bytes == message.capacity() ? END_STREAM : 0;
      write(DATA, flags, call.stream, message.slice(from, bytes));
    }
  }

  private void write(int type, int flags, int stream, ByteBuffer payload) throws IOException {
    synchronized (out) {
      out.writeInt(payload.limit() << 8 | type);
      out.writeByte(flags);
      out.writeInt(stream);
      out.write(payload.array(), payload.arrayOffset(), payload.limit());
    }
  }

  private void receiveAll() {
    DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(false);
    try {
      DataInputStream in =
          new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 16));
      while (true) {
        int lengthAndType = in.readInt();
        int flags = in.readByte();
        int stream = in.readInt();
        byte[] payload = new byte[lengthAndType >>> 8];
        in.readFully(payload);
        ByteBuf frame = Unpooled.wrappedBuffer(payload);
        switch (lengthAndType & 0xff) {
          case HEADERS -> {
            Integer code = decoder.decodeHeaders(stream, frame).getInt("grpc-status");
            if (code != null) {
              end(stream, Status.fromCodeValue(code));
            }
          }
          case RESET -> end(stream, Status.CANCELLED);
          case WINDOW_UPDATE -> windowBytes.addAndGet(stream == 0 ? frame.readInt() : 0);
          case SETTINGS, PING -> {
            boolean isPing = (lengthAndType & 0xff) == PING;
            if ((flags & ACK) == 0) {
              write(lengthAndType & 0xff, ACK, 0, ByteBuffer.wrap(isPing ? payload : new byte[0]));
            }
          }
          default -> {}
        }
      }
    } catch (IOException | Http2Exception broken) {
      endAll(broken);
    }
  }

  /** Returns false if the call had ended already. */
  private boolean end(int stream, Status status) {
    Call call = open.remove(stream);
    if (call != null && status.isOk()) {
      call.answer.succeeded();
    } else if (call != null) {
      call.answer.failed(new Ended(status));
    }
    return call != null;
  }

  private void endAll(Exception cause) {
    if (!socket.isClosed()) {
      cause.printStackTrace();
      System.exit(1); // the figures of a broken connection would mean nothing
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  /** The failure of a call, whose message is its status code. */
  static final class Ended extends Exception {
    private static final long serialVersionUID = 1L;

    Ended(Status status) {
      super(status.getCode().name(), null, false, false);
    }
  }
}
