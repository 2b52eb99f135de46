package whitewater.jraft;

import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;

/** The library's names, entries, snapshots and members, as the trace writes them. */
final class Shapes {
    private Shapes() {}

    /** Takes a PeerId or its text. The election priority is left out, because only some places have it. */
    static String name(Object peer) {
        PeerId id = peer instanceof PeerId given ? given : PeerId.parsePeer(peer.toString());
        return id == null ? peer.toString() : new PeerId(id.getEndpoint(), id.getIdx()).toString();
    }

    static Json position(long index, long term) {
        return Json.of("index", index).and("term", term);
    }

    static Json entry(LogEntry entry) {
        return position(entry.getId().getIndex(), entry.getId().getTerm())
            .and("hash", hash(entry.getData()))
            .and("members", members(entry.getPeers(), entry.getOldPeers(), entry.getLearners()));
    }

    static Json snapshot(SnapshotMeta meta) {
        return position(meta.getLastIncludedIndex(), meta.getLastIncludedTerm())
            .and("members", members(meta.getPeersList(), meta.getOldPeersList(), meta.getLearnersList()));
    }

    /** Empty data reaches a follower as null, so both have the same hash. */
    static long hash(ByteBuffer data) {
        CRC32 checksum = new CRC32();
        if (data != null) {
            checksum.update(data.duplicate());
        }
        return checksum.getValue();
    }

    /** Returns null if there are no voters. */
    static Json members(List<?> voters, List<?> outgoing, List<?> learners) {
        List<String> names = names(voters);
        return names == null ? null : Json.of("voters", names).and("outgoing", names(outgoing)).and("learners", names(learners));
    }

    private static List<String> names(List<?> peers) {
        if (peers == null || peers.isEmpty()) {
            return null;
        }
        List<String> names = new ArrayList<>();
        for (Object peer : peers) {
            names.add(name(peer));
        }
        return names;
    }
}
