//! The definitions that come with Whitewater.

use std::sync::{Arc, OnceLock};

use crate::definition::Definition;
use crate::parse::Problem;

/// The name and TOML text of each built-in definition.
pub const BUILTIN: [(&str, &str); 7] = [
    ("raft-kv", include_str!("../raft-kv.toml")),
    ("etcd", include_str!("../etcd.toml")),
    ("redis", include_str!("../redis.toml")),
    ("zookeeper", include_str!("../zookeeper.toml")),
    ("postgresql", include_str!("../postgresql.toml")),
    ("mariadb", include_str!("../mariadb.toml")),
    ("galera", include_str!("../galera.toml")),
];

/// Returns the built-in definition called `name`.
///
/// # Errors
/// Fails if the name is unknown, and suggests the closest one.
pub fn builtin(name: &str) -> Result<Arc<Definition>, Problem> {
    static READ: OnceLock<Vec<Result<Arc<Definition>, Problem>>> = OnceLock::new();
    let read = READ.get_or_init(|| {
        let texts = BUILTIN.iter();
        let read = texts.map(|(_, text)| Definition::parse(text).map(Arc::new));
        read.collect()
    });
    match BUILTIN.iter().position(|(known, _)| *known == name) {
        Some(at) => read[at].clone(),
        None => {
            let names = BUILTIN.iter().map(|(name, _)| *name);
            let problem = Problem::unknown("system", name, names);
            Err(problem.or_hint(
                "`whitewater systems` lists them; a file's name has a `/` or ends in .toml",
            ))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_definition_is_valid_and_matches_its_name() {
        for (name, text) in BUILTIN {
            match Definition::parse(text) {
                Ok(definition) => assert_eq!(definition.name, name),
                Err(problem) => panic!("systems/{name}.toml: {problem}"),
            }
        }
    }

    #[test]
    fn a_definition_round_trips() {
        for (name, text) in BUILTIN {
            let definition = Definition::parse(text).expect("valid");
            let written = toml::to_string(&definition).expect("plain data");
            assert_eq!(
                Definition::parse(&written),
                Ok(definition),
                "{name}: {written}"
            );
        }
    }

    #[test]
    fn an_unknown_name_gets_a_suggestion() {
        let problem = builtin("raftkv").expect_err("an unknown name").to_string();
        assert!(problem.contains("did you mean `raft-kv`?"), "{problem}");
    }
}
