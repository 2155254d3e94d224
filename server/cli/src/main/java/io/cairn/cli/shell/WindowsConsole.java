package io.cairn.cli.shell;

import com.sun.jna.Function;
import com.sun.jna.platform.win32.Kernel32;
import com.sun.jna.platform.win32.Shell32Util;
import com.sun.jna.platform.win32.WinNT;
import com.sun.jna.platform.win32.Wincon;
import com.sun.jna.ptr.IntByReference;
import java.util.Arrays;

/** Asks Windows for the facts that bin/cairn supplies on other systems. */
public final class WindowsConsole {
  private WindowsConsole() {}

  /**
   * Returns the arguments as they were typed. Java replaces characters outside the code page, and
   * expands * and ? to file names. Either would change a key.
   */
  public static String[] arguments(Class<?> main, String[] fromJava) {
    String line =
        Function.getFunction("kernel32", "GetCommandLineW").invokeString(new Object[0], true);
    String[] words = Shell32Util.CommandLineToArgv(line);
    for (int i = 1; i < words.length; i++) {
      if (words[i].equals(main.getName()) || words[i - 1].equals("-jar")) {
        return Arrays.copyOfRange(words, i + 1, words.length);
      }
    }
    return fromJava;
  }

  /** Returns the numbers of the standard streams that are consoles, and turns their colours on. */
  static String terminals() {
    Kernel32 kernel = Kernel32.INSTANCE;
    StringBuilder terminals = new StringBuilder();
    for (int stream = 0; stream <= 2; stream++) {
      WinNT.HANDLE handle = kernel.GetStdHandle(Wincon.STD_INPUT_HANDLE - stream);
      IntByReference mode = new IntByReference();
      if (kernel.GetConsoleMode(handle, mode)) {
        terminals.append(stream);
        if (stream > 0) {
          kernel.SetConsoleMode(
              handle, mode.getValue() | Wincon.ENABLE_VIRTUAL_TERMINAL_PROCESSING);
        }
      }
    }
    return terminals.toString();
  }
}
