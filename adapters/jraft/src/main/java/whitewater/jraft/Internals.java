package whitewater.jraft;

import com.alipay.sofa.jraft.Node;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.function.UnaryOperator;

/** Access to the library's private fields, which is safe only in the versions whose code was compared with {@link Hooks}. */
final class Internals {
    private static final List<String> KNOWN_VERSIONS = Collections.singletonList("1.4.1");
    private static final String POM_PROPERTIES = "/META-INF/maven/com.alipay.sofa/jraft-core/pom.properties";

    private Internals() {}

    /** Returns null if the library's jar was repackaged without its version. */
    static String libraryVersion() {
        try (InputStream stream = Node.class.getResourceAsStream(POM_PROPERTIES)) {
            Properties properties = new Properties();
            if (stream != null) {
                properties.load(stream);
            }
            return properties.getProperty("version");
        } catch (IOException error) {
            throw new UncheckedIOException("cannot read " + POM_PROPERTIES, error);
        }
    }

    static void requireKnown(String version) {
        if (!KNOWN_VERSIONS.contains(version)) {
            String found = version == null ? "a jraft-core without " + POM_PROPERTIES : "jraft-core " + version;
            throw new IllegalStateException("cannot write a Raft trace for " + found + ": the adapter depends on the "
                + "library's internals, and knows only those of " + String.join(", ", KNOWN_VERSIONS)
                + " (hint: use that version, or do not call RaftTrace)");
        }
    }

    static <T> T get(Object owner, String name, Class<T> type) {
        try {
            return type.cast(field(owner, name).get(owner));
        } catch (IllegalAccessException error) {
            throw new IllegalStateException("the Raft trace cannot read the field " + name, error);
        }
    }

    /** Replaces the value of a field by a tap on it. */
    static <T> void tap(Object owner, String name, Class<T> type, UnaryOperator<Tap<T>> hooks) {
        set(owner, name, hooks.apply(Tap.on(type, get(owner, name, type))).build());
    }

    static void set(Object owner, String name, Object value) {
        try {
            field(owner, name).set(owner, value);
        } catch (IllegalAccessException error) {
            throw new IllegalStateException("the Raft trace cannot replace the field " + name, error);
        }
    }

    private static Field field(Object owner, String name) {
        for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
            try {
                Field field = type.getDeclaredField(name);
                field.setAccessible(true);
                return field;
            } catch (NoSuchFieldException inherited) {
                continue;
            }
        }
        throw new IllegalStateException("the Raft trace needs the field " + name + " of " + owner.getClass().getName());
    }
}
