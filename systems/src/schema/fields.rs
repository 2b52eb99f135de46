//! Writes the manual's page of a definition's fields from their schema.

use serde_json::Value as Json;

const HEAD: &str = "\
# Fields of a definition

<!-- Generated from the types: RENEW_SCHEMA=1 cargo test -p systems schema -->

This page lists every field of a system definition. [Systems](systems.md) explains how to write one, with an example.

- Fields in **bold** are required.
- A *template* is a string that may contain [placeholders](systems.md#placeholders).
- The type *name → string* is a TOML table that maps names to strings, such as `env = { LOG = 'debug' }`.

Some fields share a table format, which is described only once, under the name of one of them:

| Format | Described under | Also used by |
|---|---|---|
| A request to a node (a *probe*) | [`commands.NAME.ask`](#commandsnameask) | every other `ask`, and the requests in `failpoints` and `members.requests` |
| A part of a response | [`replicas.digest`](#replicasdigest) | `replicas.position`, `roles.term`, `roles.commit`, `roles.follows`, a number's `value`, a start step's `capture` |
| A test of a response | [`roles.leads`](#rolesleads) | a start step's `until` |
| A command on a node | [`beside`](#beside) | `prepare`, `teardown` |
| A start step | [`start.before`](#startbefore) | `start.each`, `start.bootstrap` |
| A number that an option sets | [`raft_groups`](#raft_groups) | `snapshots.trailing_writes`, the fields of `timing`, and the bounds of `growth` |
| A client described by its requests | [`client.command`](#clientcommand) | `client.http`, `client.grpc`, `client.lines`, `client.resp` |
| SQL settings | [`client.mysql.dialect`](#clientmysqldialect), [`client.mysql.shape`](#clientmysqlshape) | `client.postgres.dialect`, `client.postgres.shape` |
";

/// Renders a section for each kind of table.
pub(super) fn page(schema: &Json) -> String {
    let mut page = Page {
        root: schema,
        tables: vec![(String::new(), schema)],
    };
    let mut text = HEAD.to_owned();
    let mut next = 0;
    // Rendering a table finds those below it.
    while let Some((path, table)) = page.tables.get(next).cloned() {
        text += &page.section(&path, table);
        next += 1;
    }
    text
}

struct Page<'a> {
    root: &'a Json,
    /// The tables found so far, each with the path that first led to it.
    tables: Vec<(String, &'a Json)>,
}

/// Returns the alternatives of a value, or else itself.
fn choices(schema: &Json) -> Vec<&Json> {
    let listed = schema["oneOf"].as_array().or(schema["anyOf"].as_array());
    match listed.filter(|_| schema["properties"].is_null()) {
        Some(listed) => listed.iter().collect(),
        None => vec![schema],
    }
}

/// Returns the fields of a table, or of all that a value may be, and whether each is required.
fn fields(schema: &Json) -> Vec<(&String, &Json, bool)> {
    let required = schema["required"].as_array();
    let is_required = |name: &String| required.is_some_and(|all| all.iter().any(|it| it == name));
    let tables = choices(schema).into_iter();
    let fields = tables
        .filter_map(|it| it["properties"].as_object())
        .flatten();
    Vec::from_iter(fields.map(|(name, field)| (name, field, is_required(name))))
}

impl<'a> Page<'a> {
    fn section(&mut self, path: &str, table: &'a Json) -> String {
        let mut text = match path {
            "" => "\n## The top level\n\n".to_owned(),
            _ => format!("\n## `{path}`\n\n"),
        };
        let mut own = fields(table);
        if path == "groups.NAME" {
            own.retain(|(name, ..)| self.root["properties"][name].is_null() || *name == "nodes");
            text += "A group also takes the top-level fields for nodes: see \
                 [Groups](starting.md#groups-of-nodes).\n\n";
        } else if table["oneOf"].is_array() || table["maxProperties"] == 1 {
            text += "Set exactly one of these:\n\n";
        }
        for (name, field, is_required) in own {
            let path = format!("{path}.{name}");
            let kind = self.kind(path.trim_start_matches('.'), field);
            let about = field["description"].as_str().or_else(|| {
                let mut choices = choices(table).into_iter();
                choices.find(|it| !it["properties"][name].is_null())?["description"].as_str()
            });
            let mut about = about.unwrap_or_default().replace("\n\n", " ");
            let default = &field["default"];
            if default.is_number() || default.is_boolean() || default.is_string() && default != "" {
                about += &format!(" Default: `{default}`.");
            }
            let bold = if is_required { "**" } else { "" };
            text += format!("- {bold}`{name}`{bold} ({kind}) {about}").trim_end();
            text.push('\n');
        }
        text
    }

    /// Names the type of a value. A table becomes a link.
    fn kind(&mut self, path: &str, schema: &'a Json) -> String {
        if let Some(pointer) = schema["$ref"].as_str() {
            let named = self.root.pointer(&pointer[1..]).expect("it is defined");
            return self.kind(path, named);
        }
        let (tables, plain): (Vec<_>, Vec<_>) =
            (choices(schema).into_iter()).partition(|it| !fields(it).is_empty());
        let mut kinds = Vec::from_iter(plain.into_iter().map(|it| self.plain(path, it)));
        if path.ends_with("faults.exclude") {
            // Its keys are all kinds of faults.
            kinds.push("fault type → string".to_owned());
        } else if !tables.is_empty() {
            kinds.push(self.link(path, schema));
        }
        kinds.join(" or ")
    }

    fn plain(&mut self, path: &str, schema: &'a Json) -> String {
        let values = &schema["additionalProperties"];
        let words = schema["enum"].as_array().into_iter().flatten();
        let words = words.chain(schema.get("const")).filter_map(Json::as_str);
        let words = Vec::from_iter(words.map(|it| format!("`{it}`")));
        match schema["type"].as_str() {
            _ if !words.is_empty() => words.join(", "),
            _ if schema["$ref"].is_string() => self.kind(path, schema),
            Some("array") => format!("array of {}", self.kind(path, &schema["items"])),
            Some("object") if values.is_object() => {
                format!("name → {}", self.kind(&format!("{path}.NAME"), values))
            }
            Some("object") => "table".to_owned(),
            Some("string") => "string".to_owned(),
            Some(other) => other.to_owned(),
            None if schema["type"].is_array() => "string or array".to_owned(),
            None => "any".to_owned(),
        }
    }

    fn link(&mut self, path: &str, table: &'a Json) -> String {
        let known = self.tables.iter().find(|it| std::ptr::eq(it.1, table));
        let first = known
            .map_or(path, |it| &it.0)
            .to_lowercase()
            .replace('.', "");
        if known.is_none() {
            self.tables.push((path.to_owned(), table));
        }
        format!("[table](#{first})")
    }
}
