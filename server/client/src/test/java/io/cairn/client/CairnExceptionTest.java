package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.grpc.Status;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class CairnExceptionTest {

  static List<Failure> invalidArguments() {
    return Arrays.stream(Failure.values())
        .filter(failure -> failure.code() == Status.Code.INVALID_ARGUMENT)
        .toList();
  }

  @ParameterizedTest
  @MethodSource("invalidArguments")
  void anInvalidArgumentIsAnInvalidRequest(Failure failure) {
    assertThat(CairnException.of(FailureStatus.ofRead(failure, "The call is wrong."), null))
        .isInstanceOf(InvalidRequestException.class);
  }
}
