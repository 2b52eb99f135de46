package whitewater.jacoco;

import java.io.IOException;
import java.lang.instrument.Instrumentation;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import org.jacoco.agent.rt.RT;

/** Starts JaCoCo's agent, and saves its counters twice a second, since a node ends by SIGKILL. */
public final class Agent {
  private static final long INTERVAL_MS = 500;

  private Agent() {}

  /** Does nothing unless Whitewater measures the program's code coverage. */
  public static void premain(String options, Instrumentation instrumentation) {
    String counters = System.getenv("WHITEWATER_COUNTERS");
    if (counters == null) {
      return;
    }
    Path folder = Path.of(counters);
    try {
      startJacoco(instrumentation);
      // A restart may get the same process ID.
      Path file = Files.createTempFile(folder, "", ".exec");
      Thread.ofPlatform().name("whitewater-coverage").daemon().start(() -> keepSaving(file));
      Runtime.getRuntime().addShutdownHook(new Thread(() -> save(file)));
    } catch (Exception | LinkageError error) {
      // The node must run all the same.
      complain(folder, error);
    }
  }

  private static void startJacoco(Instrumentation instrumentation) throws Exception {
    Set<String> includes = new TreeSet<>();
    for (String code : System.getenv("WHITEWATER_CODE").split("\n")) {
      if (Files.isDirectory(Path.of(code))) {
        addPackages(Path.of(code), includes);
      } else {
        try (var jar = FileSystems.newFileSystem(Path.of(code))) {
          addPackages(jar.getPath("/"), includes);
        }
      }
    }
    // The name of its package changes with each release.
    try (var jar = new JarFile(Path.of(RT.class.getProtectionDomain().getCodeSource().getLocation().toURI()).toFile())) {
      Class.forName(jar.getManifest().getMainAttributes().getValue("Premain-Class"))
          .getMethod("premain", String.class, Instrumentation.class)
          .invoke(null, "output=none,includes=" + String.join(":", includes), instrumentation);
    }
  }

  /** Instrumenting other classes than those of the report would only slow the start. */
  private static void addPackages(Path root, Set<String> includes) throws IOException {
    try (var files = Files.walk(root)) {
      for (Path file : files.toList()) {
        String name = root.relativize(file).toString().replaceFirst("^((BOOT|WEB)-INF/classes|META-INF/versions/\\d+)/", "");
        if (name.endsWith(".class")) {
          int end = name.contains("/") ? name.lastIndexOf('/') + 1 : name.lastIndexOf('.');
          includes.add(name.substring(0, end).replace('/', '.') + "*");
        }
      }
    }
  }

  private static void keepSaving(Path file) {
    // The first pauses are shorter, for a process that lives only briefly.
    for (long pauseMs = INTERVAL_MS / 8; ; pauseMs = Math.min(2 * pauseMs, INTERVAL_MS)) {
      try {
        Thread.sleep(pauseMs);
      } catch (InterruptedException _) {
        // Some servers interrupt all threads when they shut down. Their last steps count too.
      }
      save(file);
    }
  }

  /** Replaces the file at once, so that a kill leaves a whole one. */
  private static synchronized void save(Path file) {
    try {
      Path draft = file.resolveSibling(file.getFileName() + ".new");
      Files.write(draft, RT.getAgent().getExecutionData(false));
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException | OutOfMemoryError error) {
      // A fault may have taken the descriptors or the memory for a while.
      complain(file.getParent(), error);
    }
  }

  private static void complain(Path folder, Throwable error) {
    try {
      Files.writeString(folder.resolve("complaint.txt"), (error.getCause() == null ? error : error.getCause()).toString());
    } catch (IOException _) {
      // The report still says that there are no counters.
    }
  }
}
