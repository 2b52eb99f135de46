package whitewater.jraft;

import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RpcServer;
import java.util.function.UnaryOperator;

/**
 * Writes Whitewater's Raft trace for SOFAJRaft.
 *
 * <pre>{@code
 * RpcServer rpc = RaftTrace.wrap(RpcFactoryHelper.rpcFactory().createRpcServer(self.getEndpoint()));
 * RaftRpcServerFactory.addRaftRequestProcessors(rpc);
 * RaftTrace.install(options);
 * Node node = new RaftGroupService(group, self, options, rpc).start();
 * }</pre>
 *
 * <p>The methods do nothing unless the environment variable {@code WHITEWATER_RAFT_TRACE} names a file.
 */
public final class RaftTrace {
    private static Tracer tracer;

    private RaftTrace() {}

    /**
     * Returns the server on which to register the library's request processors.
     *
     * @throws IllegalStateException if the adapter does not know this version of the library
     */
    public static RpcServer wrap(RpcServer server) {
        Tracer current = tracer();
        return current == null ? server : current.wrap(server);
    }

    /**
     * Traces the nodes that start with these options. Call it after {@code setServiceFactory}.
     *
     * @throws IllegalStateException if the request processors are not on a server from {@link #wrap}
     */
    public static void install(NodeOptions options) {
        install(options, UnaryOperator.identity());
    }

    /** Like {@link #install(NodeOptions)}, with a function from a group's id to its name in the trace. */
    public static void install(NodeOptions options, UnaryOperator<String> groupName) {
        Tracer current = tracer();
        if (current != null) {
            current.install(options, groupName);
        }
    }

    private static synchronized Tracer tracer() {
        String path = System.getenv("WHITEWATER_RAFT_TRACE");
        if (tracer == null && path != null && !path.isEmpty()) {
            Internals.requireKnown(Internals.libraryVersion());
            tracer = new Tracer(path);
        }
        return tracer;
    }
}
