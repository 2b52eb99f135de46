import java.nio.file.Files;
import java.nio.file.Path;

/** Runs first() only until its first kill, and again() only afterwards. Usage: Node FOLDER */
interface Node {
  static String first() {
    return "first";
  }

  static String again() {
    return "again";
  }

  static void small() {
    IO.println("never");
  }

  static void large() {
    Runnable lambda = () -> IO.println("never");
    lambda.run();
    small();
  }

  static void main(String[] arguments) throws Exception {
    if (arguments.length > 1) {
      large();
    }
    String name = Files.exists(Path.of(arguments[0], "first")) ? again() : first();
    Thread.sleep(300);
    Files.writeString(Path.of(arguments[0], name), "");
    Thread.sleep(3_600_000);
  }
}
