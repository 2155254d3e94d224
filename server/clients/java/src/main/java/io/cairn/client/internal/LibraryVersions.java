package io.cairn.client.internal;

import com.google.protobuf.MapFieldBuilder;
import io.cairn.v1.DescribeRequest;
import io.grpc.CallOptions;
import java.net.URL;
import java.util.List;
import java.util.stream.Collectors;

/** Explains the errors of a program whose own gRPC or protobuf does not fit the client. */
public final class LibraryVersions {
  /** One class of each jar that matters. */
  private static final List<String> CLASSES =
      List.of(
          "io/grpc/Status",
          "io/grpc/internal/GrpcUtil",
          "io/grpc/stub/ClientCalls",
          "io/grpc/protobuf/ProtoUtils",
          "io/grpc/netty/shaded/io/grpc/netty/NettyChannelBuilder",
          "com/google/protobuf/Message");

  private LibraryVersions() {}

  /** Throws the {@link LinkageError} of an old library now, instead of in some later call. */
  public static void probe() {
    var _ =
        List.of(
            MapFieldBuilder.class,
            DescribeRequest.getDefaultInstance(),
            CallOptions.DEFAULT.withOnReadyThreshold(1));
  }

  public static String explain(LinkageError mismatch) {
    String jars =
        CLASSES.stream().map(LibraryVersions::jarOf).distinct().collect(Collectors.joining(", "));
    return "Cairn needs all jars of gRPC in one version from 1.70 on (import io.grpc:grpc-bom), and"
        + " protobuf-java 3.25 or from 4.28 on, but the program has "
        + jars
        + " ("
        + mismatch.getClass().getSimpleName()
        + ").";
  }

  private static String jarOf(String name) {
    URL file = LibraryVersions.class.getClassLoader().getResource(name + ".class");
    return file == null ? "no " + name : file.toString().replaceFirst(".*/([^/]+)\\.jar.*", "$1");
  }
}
