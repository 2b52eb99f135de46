import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.rpc.impl.cli.CliClientServiceImpl;
import com.alipay.sofa.jraft.util.Endpoint;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import whitewater.jraft.RaftTrace;

/** A key-value server on SOFAJRaft. It spreads the keys over its Raft groups, which all have the same members. */
public final class Server {
    private final Settings settings;
    private final List<Group> groups = new ArrayList<>();

    private Server(Settings settings) {
        this.settings = settings;
    }

    public static void main(String[] args) {
        System.setProperty("sun.net.httpserver.nodelay", "true");
        System.setProperty("org.slf4j.simpleLogger.showDateTime", "true");
        System.setProperty("org.slf4j.simpleLogger.dateTimeFormat", "HH:mm:ss.SSS");
        System.setProperty("org.slf4j.simpleLogger.showThreadName", "false");
        System.setProperty("org.slf4j.simpleLogger.showShortLogName", "true");
        // The RPC library would log a stack trace for each attempt to reach a peer that is down.
        System.setProperty("org.slf4j.simpleLogger.log.com.alipay.sofa.common.log", "error");
        try {
            new Server(new Settings(args)).start();
        } catch (IOException | RuntimeException error) {
            fail(error);
        }
    }

    /** Ends the process before another thread can log a line that would hide the error. */
    static void fail(Throwable error) {
        synchronized (System.err) {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private void start() throws IOException {
        // The library's factory would listen on every address of the machine.
        RpcServer rpc = new BoltRpcServer(new com.alipay.remoting.rpc.RpcServer(settings.ip, settings.raftPort, true));
        if (settings.traces) {
            rpc = RaftTrace.wrap(rpc);
        }
        RaftRpcServerFactory.addRaftRequestProcessors(rpc);
        for (int number = 1; number <= settings.groups; number++) {
            Group group = new Group(Integer.toString(number), settings);
            group.start(rpc);
            groups.add(group);
        }
        if (!rpc.init(null)) {
            throw new IOException("cannot listen on port " + settings.raftPort);
        }
        HttpServer http = HttpServer.create(new InetSocketAddress(settings.ip, settings.httpPort), 256);
        http.setExecutor(Executors.newCachedThreadPool());
        http.createContext("/", this::serve);
        http.start();
        if (settings.rehearses) {
            rehearse(rpc.boundPort(), http.getAddress().getPort());
        }
    }

    /** Loads the classes that a node needs, by sending requests to itself. */
    private void rehearse(int raftPort, int httpPort) throws IOException {
        CliClientServiceImpl client = new CliClientServiceImpl();
        client.init(new CliOptions());
        client.connect(new Endpoint(settings.ip, raftPort));
        for (String path : List.of("write/key/1", "read/key", "snapshot", "members", "group/1/status", "group/1/digest")) {
            ask(settings.ip, httpPort, path);
        }
        System.exit(0);
    }

    private void serve(HttpExchange exchange) throws IOException {
        Answer answer;
        try {
            answer = route(List.of(exchange.getRequestURI().getRawPath().substring(1).split("/")));
        } catch (IOException | RuntimeException error) {
            answer = Answer.unknown(error);
        }
        byte[] body = answer.body().getBytes(UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(answer.status(), body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private Answer route(List<String> path) throws IOException {
        return switch (path.get(0) + "/" + (path.size() - 1)) {
            case "read/1" -> groupOf(path.get(1)).read(path.get(1));
            case "write/2", "cas/3" -> update(groupOf(path.get(1)), String.join(" ", path));
            case "group/2", "group/3" -> inGroup(groups.get(Integer.parseInt(path.get(1)) - 1), path.subList(2, path.size()));
            case "snapshot/0", "members/0", "add/1", "learner/1", "remove/1", "transfer/1" -> inAllGroups(path);
            default -> new Answer(400, "unknown request");
        };
    }

    private Group groupOf(String key) {
        return groups.get(Math.floorMod(key.hashCode(), groups.size()));
    }

    private Answer update(Group group, String command) {
        String leader = group.leader();
        if (leader == null) {
            return Answer.refused("no leader");
        }
        return leader.equals(settings.ip) ? group.propose(command) : new Answer(421, "leader=" + leader);
    }

    private Answer inGroup(Group group, List<String> path) {
        return switch (path.get(0) + "/" + (path.size() - 1)) {
            case "status/0" -> group.status();
            case "digest/0" -> group.store.digest();
            case "snapshot/0" -> group.snapshot();
            case "members/0" -> group.members();
            case "add/1" -> group.assign(path.get(1), Group.Part.VOTER);
            case "learner/1" -> group.assign(path.get(1), Group.Part.LEARNER);
            case "remove/1" -> group.assign(path.get(1), Group.Part.OUTSIDE);
            case "transfer/1" -> group.transfer(path.get(1));
            default -> new Answer(400, "unknown request");
        };
    }

    /** Takes a snapshot here, or passes another request to each group's leader. Answers with the words that all have said. */
    private Answer inAllGroups(List<String> path) throws IOException {
        Set<String> common = null;
        for (Group group : groups) {
            String ip = path.get(0).equals("snapshot") ? settings.ip : group.leader();
            if (ip == null) {
                return Answer.unknown("group " + group.name + " has no leader");
            }
            Answer answer = ip.equals(settings.ip)
                ? inGroup(group, path)
                : ask(ip, settings.httpPort, "group/" + group.name + "/" + String.join("/", path));
            if (!answer.isOk()) {
                return Answer.unknown("group " + group.name + ": " + answer.body());
            }
            Set<String> words = new LinkedHashSet<>(List.of(answer.body().split(" ")));
            if (common != null) {
                words.retainAll(common);
            }
            common = words;
        }
        return new Answer(200, String.join(" ", common) + "\n");
    }

    private static Answer ask(String ip, int port, String path) throws IOException {
        URI uri = URI.create("http://" + ip + ":" + port + "/" + path);
        HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
        // Across a partition, a new connection fails, where an old one would deliver the request long afterwards.
        connection.setRequestProperty("Connection", "close");
        connection.setConnectTimeout(Answer.LIMIT_MS / 5);
        connection.setReadTimeout(Answer.LIMIT_MS);
        int status = connection.getResponseCode();
        try (InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return new Answer(status, body == null ? "" : new String(body.readAllBytes(), UTF_8));
        }
    }
}
