package whitewater.jraft;

import com.alipay.sofa.jraft.JRaftServiceFactory;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** The nodes of a process, which share a trace file and may share an RPC server. */
final class Tracer {
    private final OutputStream file;
    /** By the group's id and the node's name. */
    private final Map<List<String>, NodeTrace> nodes = new ConcurrentHashMap<>();
    private volatile boolean seesRequests;

    Tracer(String path) {
        try {
            file = new FileOutputStream(path, true);
        } catch (IOException error) {
            throw new UncheckedIOException("cannot open the Raft trace " + path, error);
        }
    }

    RpcServer wrap(RpcServer server) {
        return Tap.on(RpcServer.class, server).before("registerProcessor", args -> {
            RpcProcessor<?> processor = (RpcProcessor<?>) args[0];
            if (Exchange.REQUESTS.contains(processor.interest())) {
                seesRequests = true;
                args[0] = Tap.on(RpcProcessor.class, processor).before("handleRequest", this::receive).build();
            }
        }).build();
    }

    private void receive(Object[] args) {
        Exchange exchange = Exchange.of(args[1]);
        NodeTrace node = exchange == null ? null : nodes.get(Arrays.asList(exchange.group, exchange.receiver));
        if (node != null) {
            node.message("receive", exchange.sender, exchange.request());
            args[0] = Tap.on(RpcContext.class, (RpcContext) args[0])
                .before("sendResponse", response -> node.message("send", exchange.sender, exchange.reply(response[0])))
                .build();
        }
    }

    void install(NodeOptions options, UnaryOperator<String> groupName) {
        // A trace without the requests that a node receives would make its every write look like a bug.
        if (!seesRequests) {
            throw new IllegalStateException("the Raft trace would lack the requests that this node receives (hint: "
                + "first call RaftRpcServerFactory.addRaftRequestProcessors with the server that RaftTrace.wrap returns)");
        }
        if (!Tap.isTapped(options.getServiceFactory())) {
            options.setServiceFactory(Tap.on(JRaftServiceFactory.class, options.getServiceFactory())
                .around("createRaftMetaStorage", (args, call) -> awaitNode((RaftMetaStorage) call.proceed(), groupName))
                .build());
        }
    }

    /** The storage of the term is the only part that the library hands the node to while it is starting. */
    private RaftMetaStorage awaitNode(RaftMetaStorage storage, UnaryOperator<String> groupName) {
        return Tap.on(RaftMetaStorage.class, storage).before("init", args -> {
            NodeImpl node = ((RaftMetaStorageOptions) args[0]).getNode();
            // NodeImpl.bootstrap only prepares the files of a node that has no name yet.
            if (node.getServerId() != null) {
                String name = Shapes.name(node.getServerId());
                NodeTrace trace = new NodeTrace(file, groupName.apply(node.getGroupId()), name);
                new Hooks(node, storage, trace).attach(() -> register(node.getGroupId(), name, trace));
            }
        }).build();
    }

    private void register(String groupId, String name, NodeTrace trace) {
        NodeTrace previous = nodes.put(Arrays.asList(groupId, name), trace);
        if (previous != null) {
            previous.close();
        }
    }
}
