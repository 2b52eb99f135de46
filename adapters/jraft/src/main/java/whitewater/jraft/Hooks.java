package whitewater.jraft;

import com.alipay.sofa.jraft.FSMCaller;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.ReadOnlyService;
import com.alipay.sofa.jraft.StateMachine;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.FSMCallerOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import com.alipay.sofa.jraft.storage.LogManager;
import com.alipay.sofa.jraft.storage.LogManager.StableClosure;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;

/**
 * Where the events of a node come from. All that the adapter assumes of NodeImpl is here: its fields, and the order in
 * which `init` makes its parts, which is the log, the term, the state machine, the snapshots, the RPC client and the reads.
 */
final class Hooks {
    private final NodeImpl node;
    private final RaftMetaStorage metaStorage;
    private final NodeTrace trace;
    private final LogManager logManager;
    private final LogStorage logStorage;
    private final FSMCaller fsmCaller;

    /** Takes a node that is about to read its term. */
    Hooks(NodeImpl node, RaftMetaStorage metaStorage, NodeTrace trace) {
        this.node = node;
        this.metaStorage = metaStorage;
        this.trace = trace;
        logManager = Internals.get(node, "logManager", LogManager.class);
        logStorage = Internals.get(node, "logStorage", LogStorage.class);
        fsmCaller = Internals.get(node, "fsmCaller", FSMCaller.class);
    }

    /** Runs `beforeBoot` once the node has recovered its data. */
    void attach(Runnable beforeBoot) {
        Internals.tap(node, "writeLock", Lock.class, this::lock);
        Internals.tap(node, "metaStorage", RaftMetaStorage.class, this::ballots);
        Internals.tap(node, "logManager", LogManager.class, this::logInMemory);
        Internals.tap(logManager, "logStorage", LogStorage.class, this::logOnDisk);
        Internals.tap(node, "fsmCaller", FSMCaller.class, tap -> tap
            .before("init", args -> stateMachine((FSMCallerOptions) args[0]))
            .before("onCommitted", args -> trace.commit((Long) args[0]))
            // The service for reads calls this once. It is the last part to start, and nothing has been sent yet.
            .before("addLastAppliedLogIndexListener", args -> {
                Internals.tap(node.getRpcService(), "rpcClient", RpcClient.class, client -> client.before("invokeAsync", this::send));
                Internals.tap(node, "readOnlyService", ReadOnlyService.class, reads -> reads.before("addRequest", this::read));
                beforeBoot.run();
                boot();
            }));
    }

    private void boot() {
        List<Json> entries = new ArrayList<>();
        long last = logManager.getLastLogIndex();
        LogEntry previous = null;
        // From the storage, because the manager would stop the node at an entry that it cannot read.
        LogEntry entry = storedEntry(trace.snapshotIndex() + 1, last);
        while (entry != null) {
            LogEntry next = storedEntry(entry.getId().getIndex() + 1, last);
            // A long log would not fit into a line, and the ends of each term say as much.
            if (entry.getPeers() != null || !haveSameTerm(previous, entry) || !haveSameTerm(entry, next)) {
                entries.add(Shapes.entry(entry));
            }
            previous = entry;
            entry = next;
        }
        Configuration initial = node.getOptions().getInitialConf();
        Json members = initial == null ? null : Shapes.members(initial.listPeers(), null, initial.listLearners());
        trace.boot(metaStorage.getTerm(), metaStorage.getVotedFor(), entries, members);
    }

    private LogEntry storedEntry(long index, long last) {
        return index <= last ? logStorage.getEntry(index) : null;
    }

    private static boolean haveSameTerm(LogEntry one, LogEntry other) {
        return one != null && other != null && one.getId().getTerm() == other.getId().getTerm();
    }

    /** The role and the term change only under this lock. */
    private Tap<Lock> lock(Tap<Lock> tap) {
        return tap.around("unlock", (args, call) -> {
            try {
                role();
            } finally {
                call.proceed();
            }
            return null;
        });
    }

    /** The caller holds the node's lock. */
    private void role() {
        trace.role(node.getNodeState(), Internals.get(node, "currTerm", Long.class));
    }

    private Tap<RaftMetaStorage> ballots(Tap<RaftMetaStorage> tap) {
        return tap
            .around("setTermAndVotedFor", (args, call) -> storeBallot((Long) args[0], (PeerId) args[1], call))
            .around("setVotedFor", (args, call) -> storeBallot(metaStorage.getTerm(), (PeerId) args[0], call));
    }

    private Object storeBallot(long term, PeerId vote, Tap.Call call) throws Throwable {
        role();
        return store(NodeTrace.ballot(term, vote), call);
    }

    private Object store(Json write, Tap.Call call) throws Throwable {
        long id = trace.write(write);
        Object isStored = call.proceed();
        if ((Boolean) isStored) {
            trace.synced(id);
        }
        return isStored;
    }

    private Tap<LogManager> logInMemory(Tap<LogManager> tap) {
        return tap
            .before("setSnapshot", args -> trace.snapshotStored((SnapshotMeta) args[0]))
            .before("appendEntries", args -> {
                role();
                args[1] = new Append((StableClosure) args[1], node.isLeader(false));
            });
    }

    private Tap<LogStorage> logOnDisk(Tap<LogStorage> tap) {
        Tap.Around compact = (args, call) -> store(Json.of("compact", (Long) args[0] - 1), call);
        return tap
            .around("truncatePrefix", compact)
            .around("reset", compact)
            .before("truncateSuffix", args -> trace.truncating((Long) args[0] + 1))
            .around("appendEntries", (args, call) -> {
                List<?> entries = (List<?>) args[0];
                Object count = call.proceed();
                if (!entries.isEmpty() && (Integer) count == entries.size()) {
                    trace.stored((LogEntry) entries.get(entries.size() - 1));
                }
                return count;
            });
    }

    /** Only the library's caller gets the tap. NodeOptions.getFsm still returns the application's own object. */
    private void stateMachine(FSMCallerOptions options) {
        options.setFsm(Tap.on(StateMachine.class, options.getFsm())
            .before("onApply", args -> args[0] = new Batch((Iterator) args[0], trace))
            .before("onSnapshotLoad", args -> trace.restore(((SnapshotReader) args[0]).load()))
            .build());
    }

    private void send(Object[] args) {
        Exchange exchange = Exchange.of(args[1]);
        if (exchange != null) {
            // The id stays with the leader, which needs it to tell the replies that confirm a read from older ones.
            Long id = exchange.isFromLeader ? Long.valueOf(trace.nextId()) : null;
            trace.leadership(node::getNodeState);
            trace.message("send", exchange.receiver, exchange.request().and("id", id));
            onResponse(args, response -> {
                Json reply = exchange.reply(response);
                trace.message("receive", exchange.receiver, reply == null ? null : reply.and("id", id));
            });
        } else if (args[1] instanceof ReadIndexRequest read) {
            String leader = Shapes.name(read.getPeerId());
            onResponse(args, response -> {
                if (response instanceof ReadIndexResponse) {
                    trace.readAnswered(leader);
                }
            });
        }
    }

    private static void onResponse(Object[] invocation, Consumer<Object> hook) {
        int callback = invocation.length - 2;
        invocation[callback] = Tap.on(InvokeCallback.class, (InvokeCallback) invocation[callback])
            .before("complete", args -> hook.accept(args[0]))
            .build();
    }

    private void read(Object[] args) {
        Object option = args.length == 3 ? args[0] : node.getRaftOptions().getReadOnlyOptions();
        args[args.length - 1] = new Read((ReadIndexClosure) args[args.length - 1], trace.read(option == ReadOnlyOption.ReadOnlySafe));
    }

    /**
     * The manager calls setEntries with the entries that it has numbered and accepted. It still holds its lock, so
     * neither the disk nor a replicator has seen them.
     */
    private final class Append extends StableClosure {
        private final StableClosure closure;
        private final boolean isOwn;

        Append(StableClosure closure, boolean isOwn) {
            this.closure = closure;
            this.isOwn = isOwn;
        }

        @Override
        public void setFirstLogIndex(long index) {
            super.setFirstLogIndex(index);
            closure.setFirstLogIndex(index);
        }

        @Override
        public void setEntries(List<LogEntry> accepted) {
            if (!accepted.isEmpty()) {
                trace.appended(accepted, isOwn);
            }
            super.setEntries(accepted);
            closure.setEntries(accepted);
        }

        @Override
        public void run(Status status) {
            closure.run(status);
        }
    }

    private final class Read extends ReadIndexClosure {
        private static final long NO_TIMEOUT = -1;
        private final ReadIndexClosure closure;
        private final long id;

        Read(ReadIndexClosure closure, long id) {
            super(NO_TIMEOUT);
            this.closure = closure;
            this.id = id;
        }

        @Override
        public void setResult(long index, byte[] context) {
            closure.setResult(index, context);
        }

        @Override
        public void run(Status status) {
            if (status.isOk()) {
                trace.serveRead(id, fsmCaller.getLastAppliedIndex());
            }
            closure.run(status);
        }

        /** The library calls this directly only with an error. */
        @Override
        public void run(Status status, long index, byte[] context) {
            closure.run(status, index, context);
        }
    }
}
