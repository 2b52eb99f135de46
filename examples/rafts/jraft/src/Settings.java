import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** The command line, which is pairs of `--name value`. system.toml explains the options. */
final class Settings {
    enum Reads { INDEX, LEASE, LOCAL }

    final String ip;
    final int httpPort;
    final int raftPort;
    final String peers;
    final Path data;
    final int groups;
    final int electionMs;
    final int snapshotEntries;
    final int batch;
    final Reads reads;
    final boolean pipelines;
    final boolean syncs;
    final boolean handsOver;
    final boolean traces;
    /** Whether the node waits to be added to a running cluster. */
    final boolean joins;
    /** Whether the node exits after a few requests of its own, for `build` to learn which classes it loads. */
    final boolean rehearses;

    private final Map<String, String> unread = new HashMap<>();

    Settings(String[] args) {
        for (int at = 0; at < args.length; at += 2) {
            if (at + 1 == args.length) {
                throw new IllegalArgumentException(args[at] + " needs a value");
            }
            unread.put(args[at], args[at + 1]);
        }
        ip = take("--ip", null);
        httpPort = Integer.parseInt(take("--http", null));
        raftPort = Integer.parseInt(take("--raft", null));
        peers = take("--peers", null);
        data = Path.of(take("--data", null)).toAbsolutePath();
        groups = count("--groups", 1);
        electionMs = count("--election-ms", 1000);
        snapshotEntries = count("--snapshot-entries", 500);
        batch = count("--batch", 32);
        reads = switch (take("--reads", "index")) {
            case "index" -> Reads.INDEX;
            case "lease" -> Reads.LEASE;
            case "local" -> Reads.LOCAL;
            default -> throw new IllegalArgumentException("--reads must be index, lease or local");
        };
        pipelines = isOn("--pipeline", "on");
        syncs = isOn("--fsync", "on");
        handsOver = isOn("--hand-over", "on");
        traces = isOn("--trace", "off");
        joins = isOn("--join", "off");
        rehearses = isOn("--rehearse", "off");
        if (!unread.isEmpty()) {
            throw new IllegalArgumentException("unknown options: " + unread.keySet());
        }
    }

    private String take(String name, String fallback) {
        String value = unread.remove(name);
        if (value == null && fallback == null) {
            throw new IllegalArgumentException(name + " is missing");
        }
        return value == null ? fallback : value;
    }

    private int count(String name, int fallback) {
        int value = Integer.parseInt(take(name, Integer.toString(fallback)));
        if (value < 1) {
            throw new IllegalArgumentException(name + " must be at least 1");
        }
        return value;
    }

    private boolean isOn(String name, String fallback) {
        return switch (take(name, fallback)) {
            case "on" -> true;
            case "off" -> false;
            default -> throw new IllegalArgumentException(name + " must be on or off");
        };
    }
}
