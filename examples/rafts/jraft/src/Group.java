import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.DefaultJRaftServiceFactory;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.LeaderChangeContext;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import com.alipay.sofa.jraft.util.Utils;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import whitewater.jraft.RaftTrace;

/** This server's node of one Raft group, and its state machine. */
final class Group extends StateMachineAdapter {
    enum Part { VOTER, LEARNER, OUTSIDE }

    private static final String SNAPSHOT_FILE = "store";

    final String name;
    final Store store = new Store();
    /** The library's id of the group, which must start with a letter. */
    private final String id;
    private final Settings settings;
    /** Held from reading the members until the library has finished changing them. */
    private final Semaphore changing = new Semaphore(1);
    private StoredTerm term;
    /** Null while the node is starting. */
    private volatile Node node;
    private volatile String followed;
    private int sinceSnapshot;

    Group(String name, Settings settings) {
        this.name = name;
        id = "group-" + name;
        this.settings = settings;
    }

    void start(RpcServer rpc) throws IOException {
        // The library would make these directories, but it would not sync their names.
        Path folder = settings.data.resolve(id);
        for (String part : List.of("log", "meta", "snapshot")) {
            Files.createDirectories(folder.resolve(part));
        }
        Utils.fsync(folder.toFile());
        Utils.fsync(settings.data.toFile());

        NodeOptions options = new NodeOptions();
        options.setFsm(this);
        options.setLogUri(folder.resolve("log").toString());
        options.setRaftMetaUri(folder.resolve("meta").toString());
        options.setSnapshotUri(folder.resolve("snapshot").toString());
        options.setElectionTimeoutMs(settings.electionMs);
        if (!settings.joins) {
            options.setInitialConf(JRaftUtils.getConfiguration(settings.peers));
        }
        RaftOptions raft = options.getRaftOptions();
        raft.setMaxElectionDelayMs(settings.electionMs);
        raft.setReplicatorPipeline(settings.pipelines);
        raft.setApplyBatch(settings.batch);
        raft.setMaxEntriesSize(settings.batch);
        raft.setSync(settings.syncs);
        raft.setReadOnlyOptions(settings.reads == Settings.Reads.LEASE ? ReadOnlyOption.ReadOnlyLeaseBased : ReadOnlyOption.ReadOnlySafe);
        term = new StoredTerm(options.getRaftMetaUri(), raft);
        options.setServiceFactory(new DefaultJRaftServiceFactory() {
            @Override
            public RaftMetaStorage createRaftMetaStorage(String uri, RaftOptions ignored) {
                return term;
            }
        });
        if (settings.traces) {
            RaftTrace.install(options, ignored -> name);
        }
        node = new RaftGroupService(id, peer(settings.ip), options, rpc, true).start(false);
    }

    private PeerId peer(String ip) {
        return new PeerId(ip, settings.raftPort);
    }

    boolean leads() {
        return node.isLeader(false);
    }

    /** Returns the leader's address, or null. Node.getLeaderId would wait while the node connects to a silent peer. */
    String leader() {
        return leads() ? settings.ip : followed;
    }

    Answer status() {
        long before;
        String leader;
        do {
            before = term.stored();
            leader = leader();
        } while (before != term.stored());
        String role = leader == null ? "leaderless" : settings.ip.equals(leader) ? "leader" : "follower";
        String named = leader == null ? "null" : "\"" + leader + "\"";
        return new Answer(200, "{\"role\":\"" + role + "\",\"term\":" + before + ",\"leader\":" + named + "}");
    }

    Answer read(String key) {
        if (settings.reads == Settings.Reads.LOCAL) {
            return store.get(key);
        }
        Answer.Pending answer = new Answer.Pending();
        node.readIndex(new byte[0], new ReadIndexClosure() {
            @Override
            public void run(Status status, long index, byte[] context) {
                answer.complete(status.isOk() ? store.get(key) : Answer.refused(status));
            }
        });
        return answer.await();
    }

    Answer propose(String command) {
        Answer.Pending answer = new Answer.Pending();
        node.apply(new Task(ByteBuffer.wrap(command.getBytes(UTF_8)), answer));
        return answer.await();
    }

    Answer snapshot() {
        Answer.Pending answer = new Answer.Pending();
        snapshot(answer);
        return answer.await();
    }

    private void snapshot(Closure done) {
        node.snapshot(status -> {
            if (status.isOk()) {
                System.err.println("group " + name + " took a snapshot");
            }
            done.run(status);
        });
    }

    Answer transfer(String ip) {
        Status status = node.transferLeadershipTo(peer(ip));
        return status.isOk() ? Answer.OK : Answer.refused(status);
    }

    /** Lists the members as words like `voter=10.0.0.1`. Only the leader can. */
    Answer members() {
        StringBuilder words = new StringBuilder();
        node.listPeers().forEach(peer -> words.append("voter=").append(peer.getIp()).append(' '));
        node.listLearners().forEach(peer -> words.append("learner=").append(peer.getIp()).append(' '));
        return new Answer(200, words.toString());
    }

    /** Succeeds once it is committed that the node has this part, even if it had it before. */
    Answer assign(String ip, Part part) {
        // A leader that is removing itself still counts itself when it confirms a read. If it leaves an odd number of
        // voters, those that it has not heard from are a majority, and may have elected another.
        if (settings.handsOver && part != Part.VOTER && ip.equals(settings.ip) && node.listPeers().size() % 2 == 0) {
            return Answer.refused("handing the leadership over first: " + node.transferLeadershipTo(PeerId.ANY_PEER));
        }
        // The library refuses to turn a voter into a learner, or a learner into a voter, in one change.
        List<PeerId> opposite = part == Part.VOTER ? node.listLearners() : part == Part.LEARNER ? node.listPeers() : List.of();
        Answer left = opposite.contains(peer(ip)) ? change(peer(ip), Part.OUTSIDE) : Answer.OK;
        return left.isOk() ? change(peer(ip), part) : left;
    }

    private Answer change(PeerId peer, Part part) {
        if (!changing.tryAcquire()) {
            return Answer.refused("another change is under way");
        }
        Answer.Pending answer = new Answer.Pending();
        boolean isRepeated;
        try {
            Configuration current = new Configuration(node.listPeers(), node.listLearners());
            Configuration wanted = current.copy();
            if (part == Part.OUTSIDE) {
                wanted.removePeer(peer);
                wanted.removeLearner(peer);
            } else if (part == Part.LEARNER) {
                wanted.addLearner(peer);
            } else if (!wanted.contains(peer)) {
                wanted.addPeer(peer);
            }
            isRepeated = wanted.equals(current);
            node.changePeers(wanted, status -> {
                changing.release();
                answer.run(status);
            });
        } catch (RuntimeException error) {
            changing.release();
            throw error;
        }
        // The library agrees at once to the members that it has, even on a leader that has been deposed.
        return answer.await().isOk() && isRepeated ? propose("nothing") : answer.join();
    }

    @Override
    public void onApply(Iterator entries) {
        for (; entries.hasNext(); entries.next()) {
            Answer answer = store.apply(entries.getIndex(), UTF_8.decode(entries.getData().duplicate()).toString());
            if (entries.done() instanceof Answer.Pending pending) {
                pending.complete(answer);
            }
            sinceSnapshot++;
        }
        // The library itself takes snapshots only by the clock.
        if (sinceSnapshot >= settings.snapshotEntries && node != null) {
            sinceSnapshot = 0;
            ThreadPoolsFactory.runInThread(id, () -> snapshot(status -> {}));
        }
    }

    @Override
    public void onSnapshotSave(SnapshotWriter writer, Closure done) {
        List<String> lines = store.save();
        ThreadPoolsFactory.runInThread(id, () -> {
            try {
                // The library syncs only its own files of a snapshot.
                Utils.fsync(Files.write(Path.of(writer.getPath(), SNAPSHOT_FILE), lines).toFile());
                done.run(writer.addFile(SNAPSHOT_FILE) ? Status.OK() : new Status(RaftError.EIO, "cannot add the file"));
            } catch (IOException error) {
                done.run(new Status(RaftError.EIO, "%s", error));
            }
        });
    }

    @Override
    public boolean onSnapshotLoad(SnapshotReader reader) {
        try {
            store.load(Files.readAllLines(Path.of(reader.getPath(), SNAPSHOT_FILE)));
        } catch (IOException | RuntimeException error) {
            Server.fail(error);
        }
        if (node != null) {
            System.err.println("group " + name + " installed a snapshot");
        }
        return true;
    }

    @Override
    public void onStartFollowing(LeaderChangeContext context) {
        followed = context.getLeaderId().getIp();
        System.err.println("group " + name + " follows " + followed + " in term " + context.getTerm());
    }

    @Override
    public void onStopFollowing(LeaderChangeContext context) {
        followed = null;
    }

    /** After an error, the library's node does nothing until it is started again. */
    @Override
    public void onError(RaftException error) {
        Server.fail(new IllegalStateException(error.getStatus().toString(), error.getCause()));
    }
}
