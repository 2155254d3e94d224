package io.cairn.backup.files;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_NOT_IMPLEMENTED;
import static java.net.HttpURLConnection.HTTP_PRECON_FAILED;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/** Backups in a bucket of S3, or of a service with the same protocol. */
final class BucketTarget implements Target {

  private final S3Client s3;
  private final String bucket;
  private final String prefix;
  private final boolean isAmazon;

  /** False once the service has refused a put with a condition, and accepted it without. */
  private volatile boolean takesConditions = true;

  private BucketTarget(S3Client s3, BucketAddress address) {
    this.s3 = s3;
    this.bucket = address.bucket();
    this.prefix = address.prefix();
    this.isAmazon = address.endpoint() == null;
  }

  static Target open(String text, Map<String, String> environment) throws IOException {
    BucketAddress address = BucketAddress.parse(text);
    try {
      return new BucketTarget(new BucketClient(address, environment).build(), address);
    } catch (SdkException failed) {
      throw new IOException(text + " cannot be opened: " + failed.getMessage(), failed);
    }
  }

  /**
   * Creates the object with a conditional put. Vendors other than Amazon may silently ignore {@code
   * If-None-Match}, so for them this first checks whether the object exists.
   */
  @Override
  public void create(String name, byte[] content) throws IOException {
    try {
      if (((isAmazon && takesConditions) || !exists(name)) && putIfAbsent(name, content)) {
        return;
      }
    } catch (SdkException failed) {
      throw failure(name, "written", failed);
    }
    // The file is ours if only the answer to an earlier attempt was lost.
    if (!Arrays.equals(read(name), content)) {
      throw new FileAlreadyExistsException(place(name));
    }
  }

  /**
   * Checks for the object by listing it. If the permission to list is restricted to a prefix, S3
   * answers a get of a missing object with "access denied" instead of "not found".
   */
  private boolean exists(String name) {
    String folder = name.substring(0, name.lastIndexOf('/') + 1);
    return listFolder(folder, list -> list.prefix(prefix + name), "", Integer.MAX_VALUE)
        .containsKey(name);
  }

  /** Returns false if the name is taken. */
  private boolean putIfAbsent(String name, byte[] content) {
    PutObjectRequest.Builder put = PutObjectRequest.builder().bucket(bucket).key(prefix + name);
    if (!isAmazon) {
      put.contentMD5(Md5Utils.md5AsBase64(content)); // Object Lock demands a checksum
    }
    RequestBody body =
        RequestBody.fromContentProvider(
            () -> new ByteArrayInputStream(content), content.length, "application/octet-stream");
    if (takesConditions) {
      try {
        s3.putObject(put.copy().ifNoneMatch("*").build(), body);
        return true;
      } catch (S3Exception refused) {
        if (refused.statusCode() == HTTP_PRECON_FAILED) {
          return false;
        }
        if (refused.statusCode() != HTTP_NOT_IMPLEMENTED
            && refused.statusCode() != HTTP_BAD_REQUEST) {
          throw refused;
        }
        if (exists(name)) {
          return false;
        }
      }
    }
    s3.putObject(put.build(), body);
    takesConditions = false;
    return true;
  }

  @Override
  public byte[] read(String name) throws IOException {
    return get(name, null).asByteArrayUnsafe();
  }

  /** HTTP allows a service to ignore the range, and to send the whole object. */
  @Override
  public byte[] read(String name, int position, int length) throws IOException {
    ResponseBytes<GetObjectResponse> answer =
        get(name, "bytes=" + position + "-" + (position + length - 1));
    byte[] bytes = answer.asByteArrayUnsafe();
    return answer.response().contentRange() == null ? Target.piece(bytes, position, length) : bytes;
  }

  private ResponseBytes<GetObjectResponse> get(String name, @Nullable String range)
      throws IOException {
    try {
      return s3.getObjectAsBytes(get -> get.bucket(bucket).key(prefix + name).range(range));
    } catch (NoSuchKeyException missing) {
      throw new NoSuchFileException(place(name));
    } catch (InvalidObjectStateException archived) {
      throw new BadFileException(place(name), "is archived: the service must bring it back first");
    } catch (SdkException failed) {
      throw failure(name, "read", failed);
    }
  }

  @Override
  public Map<String, Long> list() throws IOException {
    Map<String, Long> sizes = new HashMap<>();
    try {
      for (S3Object object :
          s3.listObjectsV2Paginator(list -> list.bucket(bucket).prefix(prefix)).contents()) {
        String name = object.key().substring(prefix.length());
        if (Run.isName(name.split("/", 2)[0])) {
          sizes.put(name, object.size());
        }
      }
    } catch (SdkException failed) {
      throw failure("", "listed", failed);
    }
    return sizes;
  }

  @Override
  public Set<String> runs() throws IOException {
    Set<String> runs = new HashSet<>();
    try {
      for (ListObjectsV2Response page :
          s3.listObjectsV2Paginator(list -> list.bucket(bucket).prefix(prefix).delimiter("/"))) {
        // A service that ignores the delimiter lists the objects themselves.
        Stream.concat(
                page.commonPrefixes().stream().map(CommonPrefix::prefix),
                page.contents().stream().map(S3Object::key))
            .map(key -> key.substring(prefix.length()).split("/", 2)[0])
            .filter(Run::isName)
            .forEach(runs::add);
      }
    } catch (SdkException failed) {
      throw failure("", "listed", failed);
    }
    return runs;
  }

  @Override
  public NavigableMap<String, Long> list(String run, String after, int limit) throws IOException {
    String start = after.isEmpty() ? null : prefix + after;
    try {
      return listFolder(run + "/", list -> list.startAfter(start), after, limit);
    } catch (SdkException failed) {
      throw failure(run, "listed", failed);
    }
  }

  /**
   * Lists the first files of a folder whose names sort after a name. Amazon's directory buckets
   * list only whole folders, and in no order, so neither a shortcut nor the order is relied on.
   *
   * @param shortcut lets the service skip files that the caller does not need
   */
  private NavigableMap<String, Long> listFolder(
      String folder, Consumer<ListObjectsV2Request.Builder> shortcut, String after, int limit) {
    ListObjectsV2Request whole =
        ListObjectsV2Request.builder().bucket(bucket).prefix(prefix + folder).build();
    try {
      return firstFiles(whole.toBuilder().applyMutation(shortcut).build(), after, limit);
    } catch (S3Exception refused) {
      return firstFiles(whole, after, limit);
    }
  }

  private NavigableMap<String, Long> firstFiles(
      ListObjectsV2Request list, String after, int limit) {
    NavigableMap<String, Long> sizes = new TreeMap<>();
    boolean isSorted = true;
    for (ListObjectsV2Response page : s3.listObjectsV2Paginator(list)) {
      for (S3Object object : page.contents()) {
        String name = object.key().substring(prefix.length());
        isSorted &= sizes.higherKey(name) == null;
        if (name.compareTo(after) > 0) {
          sizes.put(name, object.size());
        }
        if (sizes.size() > limit) {
          sizes.pollLastEntry();
        }
      }
      if (isSorted && sizes.size() == limit) {
        break;
      }
    }
    return sizes;
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      s3.deleteObject(delete -> delete.bucket(bucket).key(prefix + name));
    } catch (SdkException failed) {
      throw failure(name, "deleted", failed);
    }
  }

  private IOException failure(String name, String verb, SdkException cause) {
    String hint =
        BucketClient.isUntrusted(cause) ? ". The option ca=FILE names a private authority" : "";
    // For some vendors only the code shows that the bucket is full.
    String code =
        cause instanceof S3Exception e && e.awsErrorDetails() != null
            ? e.awsErrorDetails().errorCode()
            : null;
    return new IOException(
        place(name)
            + " cannot be "
            + verb
            + ": "
            + (code == null ? "" : code + ": ")
            + cause.getMessage()
            + hint,
        cause);
  }

  @Override
  public String place(String name) {
    return "s3://" + bucket + "/" + prefix + name;
  }

  @Override
  public void close() {
    s3.close();
  }
}
