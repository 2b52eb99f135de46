import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** An HTTP response. 503 promises that the request had no effect, and 504 promises nothing. */
record Answer(int status, String body) {
    static final Answer OK = new Answer(200, "ok");
    static final int LIMIT_MS = 5_000;

    static Answer refused(Object why) {
        return new Answer(503, why.toString());
    }

    static Answer unknown(Object why) {
        return new Answer(504, why.toString());
    }

    boolean isOk() {
        return status == 200;
    }

    /** The answer to a request that the library is working on. */
    static final class Pending extends CompletableFuture<Answer> implements Closure {
        /** The library has one error code for "not the leader" and "no longer the leader", so no error is a refusal. */
        @Override
        public void run(Status status) {
            complete(status.isOk() ? OK : unknown(status));
        }

        Answer await() {
            return completeOnTimeout(unknown("timed out"), LIMIT_MS, TimeUnit.MILLISECONDS).join();
        }
    }
}
