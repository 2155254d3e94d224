package io.cairn.rig;

import com.sun.jna.Function;
import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The Windows equivalents of the signals and shell commands that control processes elsewhere. For
 * 64-bit Windows only.
 */
public final class WindowsProcesses {
  /** PROCESS_TERMINATE, PROCESS_SET_QUOTA and PROCESS_SUSPEND_RESUME. */
  private static final int RIGHTS = 0x1 | 0x100 | 0x800;

  // JOBOBJECT_EXTENDED_LIMIT_INFORMATION
  private static final int LIMITS_CLASS = 9;
  private static final int LIMITS_BYTES = 144;
  private static final int FLAGS_POSITION = 16;
  private static final int KILL_ON_JOB_CLOSE = 0x2000;

  /** Stays open until this process ends. Windows then kills the processes in it. */
  private static @Nullable Pointer job;

  private WindowsProcesses() {}

  public static boolean isWindows() {
    return System.getProperty("os.name").startsWith("Windows");
  }

  /** Makes a process and its later children end with this one, even if this one is killed. */
  public static void endWithThisProcess(ProcessHandle process) {
    use(process, "guard", it -> call("kernel32", "AssignProcessToJobObject", job(), it) != 0);
  }

  /** Returns when they are gone. */
  static void killChildren(ProcessHandle parent) {
    if (parent.isAlive()) { // else its id may belong to another process
      for (ProcessHandle child : parent.children().toList()) {
        if (child.destroyForcibly()) {
          child.onExit().join();
        }
      }
    }
  }

  static void suspend(ProcessHandle process) {
    use(process, "pause", it -> call("ntdll", "NtSuspendProcess", it) == 0);
  }

  static void resume(ProcessHandle process) {
    use(process, "resume", it -> call("ntdll", "NtResumeProcess", it) == 0);
  }

  private static synchronized Pointer job() {
    if (job == null) {
      Pointer made =
          Function.getFunction("kernel32", "CreateJobObjectW").invokePointer(new Object[2]);
      Memory limits = new Memory(LIMITS_BYTES);
      limits.clear();
      limits.setInt(FLAGS_POSITION, KILL_ON_JOB_CLOSE);
      if (call("kernel32", "SetInformationJobObject", made, LIMITS_CLASS, limits, LIMITS_BYTES)
          == 0) {
        throw new IllegalStateException(
            "Windows made no job object: error " + Native.getLastError());
      }
      job = made;
    }
    return job;
  }

  /** Throws if the action fails, unless the process has ended. */
  private static void use(ProcessHandle process, String verb, Predicate<Pointer> action) {
    Pointer handle =
        Function.getFunction("kernel32", "OpenProcess")
            .invokePointer(new Object[] {RIGHTS, 0, (int) process.pid()});
    try {
      if ((handle == null || !action.test(handle)) && process.isAlive()) {
        throw new IllegalStateException("Windows refused to " + verb + " process " + process.pid());
      }
    } finally {
      if (handle != null) {
        call("kernel32", "CloseHandle", handle);
      }
    }
  }

  private static int call(String library, String name, Object... arguments) {
    return Function.getFunction(library, name).invokeInt(arguments);
  }
}
