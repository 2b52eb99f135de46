use std::collections::BTreeMap;

use super::*;
use crate::built_in::ALL;

/// With one of [`CLIENTS`], it has the strings that the built-in definitions lack.
const HEAD: &str = r#"name = "mine"
workloads = ["register"]
ports = { client = 80 }
options = { token = { default = "secret", help = "a" } }
program = { candidates = ["mine"] }
versions."2.0" = { candidates = ["new"], args = ["a"], install = "a" }
node = { env = { A = "a" } }
teardown = [{ command = ["a"] }]
start = { bootstrap = [["a"], { ask.tcp.send = "a", on = "all", until = { pointer = "/a", equals = "a" } }], each = [{ command = ["a"], capture.a.pointer = "/a" }] }
logs = { files = ["a"], failures = ["a"], except = ["a"] }
faults = { exclude = { kill = "a" } }
vary = { options = { token = ["a"] } }
[members.requests]
add = { http = { path = "/", body = "a" } }
remove = { tcp = { send = "a" } }
learner = { command = ["a"] }
list = { command = ["a"] }
is_member = "a"
is_learner = "a"
member_id = "(a)"
join_args = ["a"]
[commands.a]
does = "transfer"
ask = { http = { path = "/", body = "a" } }
"#;

const CLIENTS: [&str; 8] = [
    r#"[client.http]
headers = { authorization = "a" }
position = { header = "a" }
as_of = { pointer = "/a" }
answers = [{ status = 200, has = "/a", lacks = "/b", matches = "a", ok = { base64 = "/a" } }]
[client.http.operations]
read = { path = "/", headers = { a = "a" }, stale = { path = "/", body = "a", headers = { a = "a" } } }
write = { path = "/", body = "a" }
cas = { path = "/", json = { a = ["a"] }, after = "read", keep = { version = { pointer = "/a" } } }
"#,
    "[client.grpc]\nproto = 'a'\nimports = ['a']\nanswers = [{ equals = { '/a' = 'a' }, ok = 'nil' }]\n\
     operations = { read.method = 'a', write = { method = 'a', json.a = 'a' } }\n\
     [ready.ask.grpc]\nmethod = 'a'\nproto = 'a'\njson.a = 'a'",
    "[client.lines]\nnewline = 'a'\nanswers = [{ ok = 'body' }]\n\
     operations = { read.send = 'a', write.json = 'a' }\n[ready.ask.lines]\nsend = 'a'",
    "[client.resp]\nanswers = [{ status = 'nil', ok = 'nil' }]\n\
     operations = { read.command = ['a'], write.command = ['a'] }\n[ready.ask.resp]\ncommand = ['a']",
    "[client.command]\nworking_dir = 'a'\nanswers = [{ ok = 'nil' }]\n\
     operations = { read.command = ['a'], write = { command = ['a'], send = 'a' } }",
    "[client.program]\ncommand = [\"a\"]\nfolder = \"a\"",
    "[client.postgres]\npassword = \"a\"\ndialect = { session = [\"a\"] }",
    "[client.mysql]\npassword = \"a\"\ndialect = { session = [\"a\"] }",
];

/// Returns the JSON pointer of every string.
fn strings(json: &Json, at: &str) -> Vec<String> {
    let below = |step: &str, item| strings(item, &format!("{at}/{}", step.replace('/', "~1")));
    match json {
        Json::String(_) => vec![at.to_owned()],
        Json::Array(items) => (items.iter().enumerate())
            .flat_map(|(index, item)| below(&index.to_string(), item))
            .collect(),
        Json::Object(fields) => fields.iter().flat_map(|(key, it)| below(key, it)).collect(),
        _ => Vec::new(),
    }
}

/// Appends `more` to one string. Returns the definition if it is still accepted.
fn with(json: &Json, pointer: &str, more: &str) -> Option<Definition> {
    let mut json = json.clone();
    if let Some(Json::String(text)) = json.pointer_mut(pointer) {
        text.push_str(more);
    }
    let definition: Definition = serde_json::from_value(json).ok()?;
    definition.validate().ok().map(|()| definition)
}

#[test]
#[ignore = "slow, in CI"]
fn every_string_expands_its_placeholders_or_refuses_them() {
    let own = CLIENTS.map(|client| format!("{HEAD}{client}"));
    let texts = (own.iter().map(String::as_str)).chain(ALL.iter().map(|(_, text)| *text));
    let mut expanded = 0;
    for text in texts {
        let definition = Definition::parse(text).expect(text);
        let json = serde_json::to_value(&definition).expect("plain data");
        for pointer in strings(&json, "") {
            let is_prose = pointer == "/about"
                || pointer.ends_with("/help")
                || pointer.starts_with("/faults/exclude/");
            // Only a field that looks up its placeholders can tell that this one is unknown.
            let is_accepted = with(&json, &pointer, "{option.no-such}").is_some();
            assert_eq!(is_accepted, is_prose, "{pointer}");
            // A request is filled in for the node that gets it.
            let is_request = pointer.contains("/operations/") && !pointer.contains("/headers/");
            if pointer.starts_with("/client/")
                && !is_request
                && let Some(definition) = with(&json, &pointer, "{port.client}")
            {
                let client = Layout::sample(&definition).client(&definition.client);
                let client = serde_json::json!({ "client": client.expect("it was accepted") });
                let filled = client.pointer(&pointer).and_then(Json::as_str);
                let port = definition.port("client").to_string();
                assert!(filled.is_some_and(|it| it.ends_with(&port)), "{pointer}");
                expanded += 1;
            }
        }
    }
    assert!(expanded >= 13, "{expanded}");
}

#[test]
fn a_header_gets_the_option_and_keeps_its_own_braces() {
    let definition = Definition::parse(&format!("{HEAD}{}", CLIENTS[0])).expect("valid");
    let options = BTreeMap::from([("token".to_owned(), "{mine}".to_owned())]);
    let layout = Layout {
        options: &options,
        ..Layout::sample(&definition)
    };
    for (header, expected) in [
        ("Bearer {option.token}", Ok("Bearer {mine}")),
        ("${option.token} ${user.home}", Ok("${mine} ${user.home}")),
        ("{{option.token}}", Ok("{option.token}")),
        (r#"x {"a":{"b":{port.client}}}"#, Ok(r#"x {"a":{"b":80}}"#)),
        ("x '{a}' {{b}} {1,2} }{", Ok("x '{a}' {{b}} {1,2} }{")),
        ("Bearer {option.tokn}", Err("did you mean {option.token}?")),
        ("Bearer {token}", Err("unknown placeholder {token}")),
        ("x {key}", Err("unknown placeholder {key}")),
    ] {
        let typed = [("headers.authorization".to_owned(), header.to_owned())];
        match (definition.client_with(&typed.into()), expected) {
            (Ok(client), Ok(expected)) => {
                let client = serde_json::json!(layout.client(&client).expect(header));
                assert_eq!(client["http"]["headers"]["authorization"], expected);
            }
            (Err(problem), Err(expected)) => {
                assert!(problem.to_string().contains(expected), "{problem}");
            }
            (found, _) => panic!("{header}: {found:?}"),
        }
    }
}

#[test]
fn a_refusal_names_the_line_also_for_a_key() {
    let text = format!("{HEAD}{}", CLIENTS[0]);
    for (old, new, line, field) in [
        (
            "\"secret\"",
            "\"{data}/a\"",
            4,
            "`options.token.default`: {data}",
        ),
        ("A =", "\"{node.id}\" =", 7, "`node.env.\"{node.id}\"`"),
        (
            "json = { a",
            "json = { \"{key}\"",
            33,
            "cas.json.{key}`: {key}",
        ),
    ] {
        let problem = Definition::parse(&text.replace(old, new)).expect_err(new);
        assert_eq!(problem.line, Some(line), "{problem}");
        assert!(problem.message.contains(field), "{problem}");
    }
}

#[test]
fn an_options_value_may_have_braces_of_the_systems_own() {
    let redis = include_str!("../../../redis.toml");
    for (value, is_valid) in [("user:{key}", true), ("{a.b}", true), ("{node.ip}", false)] {
        let text = format!("{redis}\n[options.tag]\ndefault = '{value}'");
        assert_eq!(Definition::parse(&text).is_ok(), is_valid, "{value}");
    }
}

#[test]
fn an_options_default_may_be_a_path_beside_the_definition() {
    let redis = include_str!("../../../redis.toml");
    let text = format!("{redis}\n[options.libs]\ndefault = '{{here}}/{{key}}'");
    let definition = Definition::parse(&text).expect("valid");
    let scope = Layout::sample(&definition).common_scope();
    assert_eq!(scope.expand("{option.libs}").unwrap(), "/definition/{key}");
}
