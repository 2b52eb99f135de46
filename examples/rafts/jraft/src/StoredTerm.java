import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.impl.LocalRaftMetaStorage;

/** The library's storage of the term and vote, which also tells other threads the term. Node has no method for that. */
final class StoredTerm extends LocalRaftMetaStorage {
    private volatile long stored;

    StoredTerm(String path, RaftOptions options) {
        super(path, options);
    }

    long stored() {
        return stored;
    }

    @Override
    public boolean init(RaftMetaStorageOptions options) {
        return publishIf(super.init(options));
    }

    @Override
    public boolean setTermAndVotedFor(long term, PeerId vote) {
        return publishIf(super.setTermAndVotedFor(term, vote));
    }

    private boolean publishIf(boolean isOnDisk) {
        if (isOnDisk) {
            stored = getTerm();
        }
        return isOnDisk;
    }
}
