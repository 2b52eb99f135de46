//! Removes what the nodes [were seen to create](exact::temporary) in the temporary folders, except
//! for what the plan names.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use exact::temporary::{Creation, LISTS, VARIABLE, Watch};

use crate::plan::format::Plan;

/// A larger file is no script or configuration.
const SCRIPT_BYTES_MAX: u64 = 1 << 20;

/// Returns the variable that makes a node's init list its temporary files.
pub(in crate::run) fn watch(run: &Path, node: &str, args: &[OsString]) -> (OsString, OsString) {
    let of_jvm = (args.iter()).filter_map(|arg| arg.to_str()?.strip_prefix("-Djava.io.tmpdir="));
    let mut folders = Vec::from_iter(of_jvm.chain(["/tmp", "/var/tmp"]).map(PathBuf::from));
    folders.push(std::env::temp_dir());
    folders.retain(|folder| folder.is_absolute());
    let watch = Watch {
        run: run.to_owned(),
        node: node.to_owned(),
        folders,
    };
    (VARIABLE.into(), watch.to_value())
}

pub(super) fn remove(plan: &Plan, run: &Path) {
    let Ok(lists) = fs::read_dir(run.join(LISTS)) else {
        return;
    };
    let creations = lists
        .flatten()
        .flat_map(|list| Creation::read_all(&list.path()));
    remove_unless_named(creations, &Mentions::of(plan));
    let _ = fs::remove_dir_all(run.join(LISTS));
}

fn remove_unless_named(creations: impl Iterator<Item = Creation>, mentions: &Mentions) {
    let found = creations.filter_map(|made| Some((made.path.clone(), (made.find()?, made))));
    // A folder sorts before what is in it.
    let mut doomed: BTreeMap<PathBuf, bool> = BTreeMap::new();
    for (path, (facts, creation)) in BTreeMap::from_iter(found) {
        let is_doomed = match creation.is_outermost {
            true => !mentions.names(&creation),
            false => path.parent().and_then(|parent| doomed.get(parent)) == Some(&true),
        };
        if is_doomed {
            doomed.insert(path, facts.is_dir());
        }
    }
    for (path, is_folder) in doomed.iter().rev() {
        // A folder stays if others have put something into it.
        let removed = match is_folder {
            true => fs::remove_dir(path),
            false => fs::remove_file(path),
        };
        tracing::debug!(path = %path.display(), ?removed, "a temporary file of a node");
    }
}

/// The texts that may name a file which is wanted after the run.
struct Mentions {
    /// The plan with its definition, once for each node.
    plan: String,
    /// The small text files that the plan names.
    scripts: String,
}

impl Mentions {
    fn of(plan: &Plan) -> Self {
        let here = plan.system.here.clone().unwrap_or_default();
        let text = plan.to_toml().replace("{here}", &here.to_string_lossy());
        let words = text.split(|letter| letter != '/' && !is_in_name(letter));
        let scripts = BTreeSet::from_iter(words).into_iter().filter_map(|word| {
            let path = here.join(word);
            let facts = fs::metadata(&path).ok()?;
            let is_small = facts.is_file() && (1..=SCRIPT_BYTES_MAX).contains(&facts.len());
            is_small.then(|| fs::read_to_string(path).ok())?
        });
        let nodes = plan.system.nodes.iter();
        Mentions {
            scripts: Vec::from_iter(scripts).join("\n"),
            plan: String::from_iter(nodes.map(|node| text.replace("{node.name}", node))),
        }
    }

    /// Returns whether a script has its whole name, or the plan has the beginning. A plan that names
    /// only its folder means all there but files of a made-up name.
    fn names(&self, creation: &Creation) -> bool {
        let folder = creation.path.parent().and_then(Path::to_str);
        let name = creation.path.file_name().and_then(|name| name.to_str());
        let Some((folder, name)) = folder.zip(name) else {
            return true;
        };
        names_in(&self.scripts, folder).any(|named| named == name)
            || names_in(&self.plan, folder).any(|named| match named {
                "" => !creation.is_exclusive,
                _ => name.starts_with(named),
            })
    }
}

/// Returns the name that follows each mention of a folder, up to any placeholder in it.
fn names_in<'a>(text: &'a str, folder: &'a str) -> impl Iterator<Item = &'a str> {
    let spellings = [folder, "$TMPDIR", "{TMPDIR}", "{TMPDIR:-/tmp}"].into_iter();
    let mentions = spellings.flat_map(move |spelling| text.match_indices(spelling));
    mentions.filter_map(move |(at, spelling)| {
        let (before, after) = (&text[..at], &text[at + spelling.len()..]);
        // Either side may make it another folder, such as /var/tmp or /tmp2. An option may precede it.
        let mut words = before.rsplit(|letter| letter != '/' && !is_in_name(letter));
        let is_inner = words.next()?.trim_end_matches('/').contains('/') || before.ends_with('}');
        let rest = after.trim_start_matches('/');
        (!is_inner && !after.starts_with(is_in_name))
            .then(|| rest.split(|letter| !is_in_name(letter)).next())?
    })
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || "._-+@~".contains(letter)
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use exact::temporary::Creating;

    use super::*;

    #[test]
    fn a_file_is_named_by_its_beginning_in_the_plan_or_wholly_in_a_script() {
        for (plan, scripts, is_exclusive, is_named) in [
            ("", "", false, false),
            ("'--log=/tmp/db-1.log'", "", true, true),
            ("-o/tmp/db-{node.id}.log", "", false, true),
            ("file:///tmp/db", "", false, true),
            ("> $TMPDIR/db-1.log", "", false, true),
            (
                "/tmp/other /var/tmp/db /tmp2/db {data}/tmp",
                "",
                false,
                false,
            ),
            ("--logs /tmp", "", false, true),
            ("--logs /tmp", "", true, false),
            ("", "open('/tmp/db-1.log')", false, true),
            ("", "open(f'/tmp/db-{pid}.log'), '/tmp'", false, false),
        ] {
            let creation = Creation {
                path: "/tmp/db-1.log".into(),
                is_outermost: true,
                is_exclusive,
                at: SystemTime::now(),
            };
            let mentions = Mentions {
                plan: plan.to_owned(),
                scripts: scripts.to_owned(),
            };
            assert_eq!(mentions.names(&creation), is_named, "{plan} {scripts}");
        }
    }

    #[test]
    fn only_what_a_node_has_made_is_removed() {
        let (run, tmp) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let watch = Watch {
            run: run.path().to_owned(),
            node: "n1".to_owned(),
            folders: vec![tmp.path().to_owned()],
        };
        let make = |name: &str, is_by_node: bool| {
            let path = tmp.path().join(name);
            if is_by_node {
                watch.note(&path, Creating::File(0)).unwrap();
            }
            match name.ends_with('/') {
                true => fs::create_dir(path).unwrap(),
                false => fs::write(path, "").unwrap(),
            }
        };
        make("old", false);
        make("theirs/", false);
        for name in [
            "old", "theirs/a", "own/", "own/a", "shared/", "shared/a", "b", "reused",
        ] {
            make(name, true);
        }
        make("shared/theirs", false);
        let mut creations = Creation::read_all(&watch.list());
        creations.last_mut().unwrap().at -= Duration::from_secs(3_600);
        let mentions = Mentions {
            plan: String::new(),
            scripts: String::new(),
        };
        remove_unless_named(creations.into_iter(), &mentions);
        let left = walkdir::WalkDir::new(&tmp).min_depth(1).sort_by_file_name();
        let left = Vec::from_iter(left.into_iter().map(|entry| entry.unwrap().into_path()));
        let expected = [
            "old",
            "reused",
            "shared",
            "shared/theirs",
            "theirs",
            "theirs/a",
        ];
        assert_eq!(left, expected.map(|name| tmp.path().join(name)));
    }
}
