package whitewater.jraft;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A JSON object. Its values are numbers, booleans, strings, lists and objects. */
final class Json {
    private final Map<String, Object> fields = new LinkedHashMap<>();

    static Json of(String name, Object value) {
        return new Json().and(name, value);
    }

    /** Adds a field, unless its value is null. */
    Json and(String name, Object value) {
        if (value != null) {
            fields.put(name, value);
        }
        return this;
    }

    Json and(Json more) {
        fields.putAll(more.fields);
        return this;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        append(text, this);
        return text.toString();
    }

    private static void append(StringBuilder text, Object value) {
        String separator = "";
        if (value instanceof Json object) {
            text.append('{');
            for (Map.Entry<String, Object> field : object.fields.entrySet()) {
                append(text.append(separator), field.getKey());
                append(text.append(':'), field.getValue());
                separator = ",";
            }
            text.append('}');
        } else if (value instanceof List<?> list) {
            text.append('[');
            for (Object element : list) {
                append(text.append(separator), element);
                separator = ",";
            }
            text.append(']');
        } else if (value instanceof String string) {
            text.append('"');
            for (char letter : string.toCharArray()) {
                if (letter < ' ' || letter == '"' || letter == '\\') {
                    text.append(String.format("\\u%04x", (int) letter));
                } else {
                    text.append(letter);
                }
            }
            text.append('"');
        } else {
            text.append(value);
        }
    }
}
