package whitewater.jraft;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import java.util.ArrayList;
import java.util.List;

/** A request of Raft and its reply, as the trace writes them. It keeps none of the request's data. */
final class Exchange {
    static final List<String> REQUESTS = List.of(
        RequestVoteRequest.class.getName(), AppendEntriesRequest.class.getName(), InstallSnapshotRequest.class.getName());

    final String group;
    final String sender;
    final String receiver;
    final boolean isFromLeader;
    private final Json request;
    /** The index that a success acknowledges, if any. */
    private final Long matched;

    private Exchange(String group, String sender, String receiver, boolean isFromLeader, Json request, Long matched) {
        this.group = group;
        this.sender = Shapes.name(sender);
        this.receiver = Shapes.name(receiver);
        this.isFromLeader = isFromLeader;
        this.request = request;
        this.matched = matched;
    }

    /** Returns null for other requests, such as pre-votes. */
    static Exchange of(Object request) {
        if (request instanceof AppendEntriesRequest append) {
            return of(append);
        }
        if (request instanceof InstallSnapshotRequest offer) {
            Json fields = message("snapshot", offer.getTerm()).and("last", Shapes.snapshot(offer.getMeta()));
            long matched = offer.getMeta().getLastIncludedIndex();
            return new Exchange(offer.getGroupId(), offer.getServerId(), offer.getPeerId(), true, fields, matched);
        }
        if (request instanceof RequestVoteRequest vote && !vote.getPreVote()) {
            Json fields = message("vote", vote.getTerm()).and("last", Shapes.position(vote.getLastLogIndex(), vote.getLastLogTerm()));
            return new Exchange(vote.getGroupId(), vote.getServerId(), vote.getPeerId(), false, fields, null);
        }
        return null;
    }

    private static Exchange of(AppendEntriesRequest append) {
        long previous = append.getPrevLogIndex();
        int count = append.getEntriesCount();
        List<Json> entries = new ArrayList<>();
        for (int at = 0; at < count; at++) {
            entries.add(Shapes.position(previous + 1 + at, append.getEntries(at).getTerm()));
        }
        Json fields = message("append", append.getTerm())
            .and("previous", Shapes.position(previous, append.getPrevLogTerm()))
            .and("entries", entries)
            .and("commit", append.getCommittedIndex());
        // A follower answers a request without entries from memory, and the leader does not count that as a replica.
        Long matched = count == 0 ? null : Long.valueOf(previous + count);
        return new Exchange(append.getGroupId(), append.getServerId(), append.getPeerId(), true, fields, matched);
    }

    Json request() {
        return request;
    }

    /** Returns null for an error, which has no term and which the library treats like a lost reply. */
    Json reply(Object response) {
        if (response instanceof AppendEntriesResponse reply) {
            return reply.hasErrorResponse() ? null : acknowledgement(reply.getTerm(), reply.getSuccess());
        }
        if (response instanceof InstallSnapshotResponse reply) {
            return reply.hasErrorResponse() ? null : acknowledgement(reply.getTerm(), reply.getSuccess());
        }
        if (response instanceof RequestVoteResponse reply) {
            return reply.hasErrorResponse() ? null : message("vote_reply", reply.getTerm()).and("granted", reply.getGranted());
        }
        return null;
    }

    private Json acknowledgement(long term, boolean isSuccess) {
        return message("append_reply", term).and("matched", isSuccess ? matched : null);
    }

    static Json message(String kind, long term) {
        return Json.of("kind", kind).and("term", term);
    }
}
