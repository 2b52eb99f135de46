package whitewater.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.Closeable;
import java.io.Flushable;
import java.io.IOException;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class TapTest {
    @Test
    void hasTheInterfacesOfItsTargetAndNoOthers() throws IOException {
        StringWriter target = new StringWriter();
        Flushable tapped = Tap.on(Flushable.class, target).build();
        ((Appendable) tapped).append("forwarded");
        assertEquals("forwarded", target.toString());
        assertFalse(Tap.on(Flushable.class, () -> {}).build() instanceof Appendable);
    }

    @Test
    void throwsWhatItsTargetThrows() {
        Closeable tapped = Tap.on(Closeable.class, () -> {
            throw new IOException("its own");
        }).build();
        assertEquals("its own", assertThrows(IOException.class, tapped::close).getMessage());
    }
}
