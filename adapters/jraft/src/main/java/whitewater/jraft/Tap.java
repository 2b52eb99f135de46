package whitewater.jraft;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Builds a proxy that has exactly the public interfaces of its target, forwards every call, and watches some. */
final class Tap<T> implements InvocationHandler {
    /** The call of the target, with the arguments as they are by then. */
    interface Call {
        Object proceed() throws Throwable;
    }

    interface Around {
        Object run(Object[] args, Call call) throws Throwable;
    }

    private final Class<T> type;
    private final T target;
    private final Map<String, Around> hooks = new HashMap<>();

    private Tap(Class<T> type, T target) {
        this.type = type;
        this.target = target;
    }

    static <T> Tap<T> on(Class<T> type, T target) {
        return new Tap<>(type, target);
    }

    static boolean isTapped(Object value) {
        return value != null && Proxy.isProxyClass(value.getClass()) && Proxy.getInvocationHandler(value) instanceof Tap;
    }

    Tap<T> around(String method, Around hook) {
        hooks.put(method, hook);
        return this;
    }

    Tap<T> before(String method, Consumer<Object[]> hook) {
        return around(method, (args, call) -> {
            hook.accept(args);
            return call.proceed();
        });
    }

    T build() {
        Set<Class<?>> interfaces = new LinkedHashSet<>();
        collectInterfaces(target.getClass(), interfaces);
        ClassLoader loader = target.getClass().getClassLoader();
        return type.cast(Proxy.newProxyInstance(loader, interfaces.toArray(new Class<?>[0]), this));
    }

    private static void collectInterfaces(Class<?> type, Set<Class<?>> interfaces) {
        if (type.isInterface() && Modifier.isPublic(type.getModifiers())) {
            interfaces.add(type);
            return;
        }
        for (Class<?> parent : type.getInterfaces()) {
            collectInterfaces(parent, interfaces);
        }
        if (type.getSuperclass() != null) {
            collectInterfaces(type.getSuperclass(), interfaces);
        }
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
        if (method.getDeclaringClass() == Object.class && method.getName().equals("equals") && args[0] == proxy) {
            return true;
        }
        Call call = () -> {
            try {
                return method.invoke(target, args);
            } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
            }
        };
        Around hook = hooks.get(method.getName());
        return hook == null ? call.proceed() : hook.run(args, call);
    }
}
