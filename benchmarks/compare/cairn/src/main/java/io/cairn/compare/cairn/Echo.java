package io.cairn.compare.cairn;

import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** The gRPC method of {@link EchoServer}: returns the request's bytes, without protobuf. */
final class Echo {
  /** About the size of a put with 16 bytes of key and 128 of value. */
  static final int MESSAGE_BYTES = 160;

  static final MethodDescriptor<byte[], byte[]> METHOD =
      MethodDescriptor.newBuilder(new ByteArrayMarshaller(), new ByteArrayMarshaller())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("compare.Echo/Echo")
          .build();

  private Echo() {}

  private static final class ByteArrayMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        // The whole message is available. readAllBytes would allocate 16 KB for it.
        return stream.readNBytes(stream.available());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
