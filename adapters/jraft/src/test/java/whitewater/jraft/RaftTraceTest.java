package whitewater.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftServiceFactory;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class RaftTraceTest {
    private static final PeerId SELF = new PeerId("127.0.0.1", 1);

    @TempDir
    Path folder;

    /** A lone node has no use for a network, so this server is never started. */
    private static RpcServer server() {
        return RpcFactoryHelper.rpcFactory().createRpcServer(SELF.getEndpoint());
    }

    @Test
    void doesNothingWithoutItsVariable() {
        assumeTrue(System.getenv("WHITEWATER_RAFT_TRACE") == null);
        RpcServer server = server();
        assertSame(server, RaftTrace.wrap(server));
        NodeOptions options = new NodeOptions();
        JRaftServiceFactory factory = options.getServiceFactory();
        RaftTrace.install(options);
        assertSame(factory, options.getServiceFactory());
    }

    @Test
    void refusesOtherVersions() {
        Internals.requireKnown(Internals.libraryVersion());
        assertTrue(assertThrows(IllegalStateException.class, () -> Internals.requireKnown("1.4.0")).getMessage().contains("1.4.0"));
        assertThrows(IllegalStateException.class, () -> Internals.requireKnown(null));
    }

    @Test
    void refusesToTraceWithoutRequests() throws IOException {
        Tracer tracer = new Tracer(folder.resolve("trace").toString());
        RpcServer server = server();
        tracer.wrap(server);
        RaftRpcServerFactory.addRaftRequestProcessors(server);
        assertThrows(IllegalStateException.class, () -> tracer.install(new NodeOptions(), id -> id));
    }

    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void tracesEachStepOfALoneNode() throws Exception {
        Path trace = folder.resolve("trace");
        Tracer tracer = new Tracer(trace.toString());
        RpcServer server = tracer.wrap(server());
        RaftRpcServerFactory.addRaftRequestProcessors(server);
        CompletableFuture<Long> leads = new CompletableFuture<>();
        NodeOptions options = new NodeOptions();
        options.setLogUri(Files.createDirectory(folder.resolve("log")).toString());
        options.setRaftMetaUri(Files.createDirectory(folder.resolve("meta")).toString());
        options.setInitialConf(new Configuration(List.of(SELF)));
        options.setFsm(new StateMachineAdapter() {
            @Override
            public void onLeaderStart(long term) {
                leads.complete(term);
            }

            @Override
            public void onApply(Iterator entries) {
                for (; entries.hasNext(); entries.next()) {
                    entries.done().run(Status.OK());
                }
            }
        });
        tracer.install(options, id -> "the " + id);
        tracer.install(options, id -> "the " + id);
        RaftGroupService service = new RaftGroupService("test", SELF, options, server, true);
        Node node = service.start(false);

        leads.get();
        CompletableFuture<Status> written = new CompletableFuture<>();
        node.apply(new Task(ByteBuffer.wrap(new byte[] {0}), written::complete));
        assertTrue(written.get().isOk());
        CompletableFuture<Long> read = new CompletableFuture<>();
        node.readIndex(new byte[0], new ReadIndexClosure(-1) {
            @Override
            public void run(Status status, long index, byte[] context) {
                read.complete(index);
            }
        });
        assertEquals(Long.valueOf(2), read.get());
        service.shutdown();
        service.join();

        List<String> lines = Files.readAllLines(trace);
        assertTrue(lines.get(0).startsWith("{\"node\":\"127.0.0.1:1\",\"group\":\"the test\",\"seq\":1,"));
        List<String> events = lines.stream()
            .map(line -> line.replace("\"", "").replace(SELF.toString(), "me").replaceAll(".*event:|}$", ""))
            .toList();
        assertEquals(List.of(
            "boot,term:0,entries:[],members:{voters:[me]}",
            "role,role:follower,term:0",
            "role,role:candidate,term:1",
            "write,term:1,vote:me,id:1",
            "synced,id:1",
            "role,role:leader,term:1",
            "write,entries:[{index:1,term:1,hash:0,members:{voters:[me]}}],id:2",
            "synced,id:2",
            "commit,index:1",
            "write,entries:[{index:2,term:1,hash:3523407757}],id:3",
            "synced,id:3",
            "commit,index:2",
            "apply,index:2,term:1,hash:3523407757",
            "serve,index:2,term:1",
            "read,id:4,read_index:true",
            "serve,id:4,index:2",
            "role,role:follower,term:1"), events);
    }
}
