package whitewater.jraft;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The events of one node of one group, from one start. The library's threads call it under any of their locks, so it
 * never waits for the library while it holds its own.
 */
final class NodeTrace {
    private static final class Unsynced {
        final LogEntry last;
        final long id;

        Unsynced(LogEntry last, long id) {
            this.last = last;
            this.id = id;
        }
    }

    private final String group;
    private final String name;
    private final OutputStream file;
    /** The writes of entries that the disk has yet to confirm, oldest first. */
    private final Deque<Unsynced> unsynced = new ArrayDeque<>();
    /** The terms in which this node has made entries that it has not applied, by the first such index. */
    private final NavigableMap<Long, Long> proposals = new TreeMap<>();
    /** What happens before `boot` is the repair of the data that `boot` reports. */
    private boolean isOpen;
    private long seq;
    private long lastId;
    private String role;
    private long term;
    private long committed;
    private SnapshotMeta snapshot;

    NodeTrace(OutputStream file, String group, String name) {
        this.file = file;
        this.group = group;
        this.name = name;
    }

    synchronized void boot(long storedTerm, PeerId vote, List<Json> entries, Json members) {
        isOpen = true;
        Json restored = snapshot == null ? null : Shapes.snapshot(snapshot);
        line("boot", ballot(storedTerm, vote).and("snapshot", restored).and("entries", entries).and("members", members));
        if (restored != null) {
            line("restore", Json.of("snapshot", restored));
        }
        role(State.STATE_FOLLOWER, storedTerm);
    }

    /** Another instance of the node has started in this process. */
    synchronized void close() {
        isOpen = false;
    }

    synchronized void role(State state, long newTerm) {
        String newRole = leads(state) ? "leader" : state == State.STATE_CANDIDATE ? "candidate" : "follower";
        if (isOpen && (!newRole.equals(role) || newTerm != term)) {
            role = newRole;
            term = newTerm;
            line("role", Json.of("role", role).and("term", term));
        }
    }

    /**
     * Notes an election that was won, for a thread that need not hold the node's lock. A node cannot win a term that
     * is not traced, so the state belongs to the traced term if it is read under this lock.
     */
    synchronized void leadership(Supplier<State> state) {
        if (leads(state.get())) {
            role(State.STATE_LEADER, term);
        }
    }

    private static boolean leads(State state) {
        return state == State.STATE_LEADER || state == State.STATE_TRANSFERRING;
    }

    static Json ballot(long term, PeerId vote) {
        return Json.of("term", term).and("vote", vote == null || vote.isEmpty() ? null : Shapes.name(vote));
    }

    synchronized long nextId() {
        return ++lastId;
    }

    synchronized long write(Json fields) {
        long id = nextId();
        line("write", fields.and("id", id));
        return id;
    }

    synchronized void synced(long id) {
        line("synced", Json.of("id", id));
    }

    synchronized void appended(List<LogEntry> entries, boolean areOwn) {
        List<Json> shapes = new ArrayList<>();
        for (LogEntry entry : entries) {
            shapes.add(Shapes.entry(entry));
        }
        unsynced.add(new Unsynced(entries.get(entries.size() - 1), write(Json.of("entries", shapes))));
        LogId first = entries.get(0).getId();
        if (areOwn && (proposals.isEmpty() || proposals.lastEntry().getValue() != first.getTerm())) {
            proposals.tailMap(first.getIndex()).clear();
            proposals.put(first.getIndex(), first.getTerm());
        }
    }

    /** The disk stores whole writes, in their order. */
    synchronized void stored(LogEntry last) {
        for (Unsynced write = unsynced.poll(); write != null; write = unsynced.poll()) {
            if (write.last == last) {
                synced(write.id);
                return;
            }
        }
    }

    /**
     * The disk may remove a conflicting suffix before the entries that replace it are in memory. It has stored all
     * earlier writes by then, so a write that still waits is that of those entries, and implies the removal.
     */
    synchronized void truncating(long firstRemoved) {
        if (unsynced.isEmpty()) {
            write(Json.of("truncate", firstRemoved));
        }
    }

    /** The library tells of a snapshot only once it is on disk. */
    synchronized void snapshotStored(SnapshotMeta meta) {
        if (snapshot == null || meta.getLastIncludedIndex() > snapshot.getLastIncludedIndex()) {
            snapshot = meta;
            committed = Math.max(committed, meta.getLastIncludedIndex());
            synced(write(Json.of("snapshot", Shapes.snapshot(meta))));
        }
    }

    synchronized long snapshotIndex() {
        return snapshot == null ? 0 : snapshot.getLastIncludedIndex();
    }

    synchronized void restore(SnapshotMeta meta) {
        snapshotStored(meta);
        line("restore", Json.of("snapshot", Shapes.snapshot(meta)));
    }

    /** Several threads announce commits, so a lower one may come late. */
    synchronized void commit(long index) {
        if (index > committed) {
            committed = index;
            line("commit", Json.of("index", index));
        }
    }

    /** `answers` says whether the entry comes with a client's closure, which the state machine then runs. */
    synchronized void apply(long index, long entryTerm, ByteBuffer data, boolean answers) {
        line("apply", Shapes.position(index, entryTerm).and("hash", Shapes.hash(data)));
        if (answers) {
            Long first = proposals.floorKey(index);
            line("serve", Json.of("index", index).and("term", first == null ? null : proposals.get(first)));
            if (first != null) {
                proposals.headMap(first).clear();
            }
        }
    }

    synchronized long read(boolean needsQuorum) {
        long id = nextId();
        line("read", Json.of("id", id).and("read_index", needsQuorum));
        return id;
    }

    synchronized void serveRead(long id, long appliedIndex) {
        line("serve", Json.of("id", id).and("index", appliedIndex));
    }

    /** The answer to a forwarded read carries no term, so it gets the node's own. */
    synchronized void readAnswered(String leader) {
        message("receive", leader, Exchange.message("other", term));
    }

    /** Does nothing if `fields` is null. */
    synchronized void message(String event, String peer, Json fields) {
        if (fields != null) {
            line(event, Json.of("peer", peer).and(fields));
        }
    }

    private void line(String event, Json fields) {
        if (!isOpen) {
            return;
        }
        Json line = Json.of("node", name).and("group", group).and("seq", ++seq).and("event", event).and(fields);
        try {
            // One call of an unbuffered file in append mode, so the lines of several nodes never mix.
            file.write((line + "\n").getBytes(UTF_8));
        } catch (IOException error) {
            throw new UncheckedIOException("cannot write the Raft trace", error);
        }
    }
}
