package whitewater.jraft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import java.nio.ByteBuffer;

/** The entries of one call of onApply. Each counts as applied when the state machine first takes or passes it. */
final class Batch implements Iterator {
    private final Iterator entries;
    private final NodeTrace trace;
    private long traced;

    Batch(Iterator entries, NodeTrace trace) {
        this.entries = entries;
        this.trace = trace;
    }

    private Iterator applying() {
        if (entries.hasNext() && entries.getIndex() != traced) {
            traced = entries.getIndex();
            trace.apply(traced, entries.getTerm(), entries.getData(), entries.done() != null);
        }
        return entries;
    }

    @Override
    public ByteBuffer next() {
        return applying().next();
    }

    @Override
    public ByteBuffer getData() {
        return applying().getData();
    }

    @Override
    public Closure done() {
        return applying().done();
    }

    @Override
    public boolean commit() {
        return applying().commit();
    }

    @Override
    public void commitAndSnapshotSync(Closure done) {
        applying().commitAndSnapshotSync(done);
    }

    @Override
    public boolean hasNext() {
        return entries.hasNext();
    }

    @Override
    public long getIndex() {
        return entries.getIndex();
    }

    @Override
    public long getTerm() {
        return entries.getTerm();
    }

    @Override
    public void setAutoCommitPerLog(boolean isOn) {
        entries.setAutoCommitPerLog(isOn);
    }

    @Override
    public void setErrorAndRollback(long count, Status status) {
        entries.setErrorAndRollback(count, status);
    }
}
