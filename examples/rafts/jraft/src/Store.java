import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;

/** The keys and values of one group. Both are kept as they are in a URL, so they contain no space. */
final class Store {
    private static final int RECENT_MAX = 200;

    private final Map<String, String> values = new HashMap<>();
    private final Deque<String> recentDigests = new ArrayDeque<>();
    private long applied;
    /** The sum of the hashes of all pairs. */
    private long digest;

    synchronized Answer get(String key) {
        String value = values.get(key);
        return value == null ? new Answer(404, "no such key") : new Answer(200, value);
    }

    /** Runs `write KEY VALUE`, `cas KEY OLD NEW` or `nothing`. An old value of `nil` expects a missing key. */
    synchronized Answer apply(long index, String command) {
        String[] words = command.split(" ");
        boolean differs = words[0].equals("cas") && !values.getOrDefault(words[1], "nil").equals(words[2]);
        if (words.length > 1 && !differs) {
            put(words[1], words[words.length - 1]);
        }
        applied = index;
        recentDigests.add(index + "=" + digest);
        if (recentDigests.size() > RECENT_MAX) {
            recentDigests.remove();
        }
        return differs ? new Answer(409, "the value differs") : Answer.OK;
    }

    private void put(String key, String value) {
        String old = values.put(key, value);
        digest += hash(key, value) - (old == null ? 0 : hash(key, old));
    }

    private static long hash(String key, String value) {
        CRC32 checksum = new CRC32();
        checksum.update((key + " " + value).getBytes(UTF_8));
        return checksum.getValue();
    }

    synchronized Answer digest() {
        String recent = String.join(" ", recentDigests);
        return new Answer(200, "{\"applied\":" + applied + ",\"digest\":\"" + digest + "\",\"recent\":\"" + recent + "\"}");
    }

    synchronized List<String> save() {
        List<String> lines = new ArrayList<>(List.of(Long.toString(applied)));
        values.forEach((key, value) -> lines.add(key + " " + value));
        return lines;
    }

    synchronized void load(List<String> lines) {
        values.clear();
        digest = 0;
        applied = Long.parseLong(lines.get(0));
        for (String line : lines.subList(1, lines.size())) {
            String[] pair = line.split(" ");
            put(pair[0], pair[1]);
        }
    }
}
