//! Builds commits in a clone, so that the user's checkout stays as it is.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use basics::{Context, Error, Result};
use tempfile::TempDir;

use crate::plan::format::Plan;
use crate::store::long_logs;

/// How much is kept of each end of a build's log, and how often its length is looked at.
const LOG_END_BYTES: u64 = 16 << 20;
const LOG_PERIOD: Duration = Duration::from_millis(50);

/// The commits from a good one to a bad one, along first parents.
#[derive(Debug)]
pub(crate) struct Commits {
    /// Abbreviated hashes, oldest first.
    pub names: Vec<String>,
    /// The top of the user's checkout.
    pub root: PathBuf,
    clone: TempDir,
}

impl Commits {
    /// Clones the repository of the working directory.
    pub(crate) fn between(good: &str, bad: &str) -> Result<Self> {
        let root = PathBuf::from(git(Path::new("."), &["rev-parse", "--show-toplevel"])?);
        let resolve = |name| {
            git(
                &root,
                &[
                    "rev-parse",
                    "--verify",
                    "--short",
                    "--end-of-options",
                    &format!("{name}^{{commit}}"),
                ],
            )
            .map_err(|_| Error::usage(format!("{name} is not a commit of {}", root.display())))
        };
        let (first, last) = (resolve(good)?, resolve(bad)?);
        if first == last || git(&root, &["merge-base", "--is-ancestor", &first, &last]).is_err() {
            return Err(Error::usage(format!(
                "--good {good} is not an ancestor of --bad {bad}"
            )));
        }
        let later = git(
            &root,
            &[
                "rev-list",
                "--first-parent",
                "--reverse",
                "--abbrev-commit",
                &format!("{first}..{last}"),
            ],
        )?;
        let clone = tempfile::tempdir().or_usage("failed to create a directory for the builds")?;
        share(&root, clone.path())?;
        Ok(Commits {
            names: std::iter::once(first)
                .chain(later.lines().map(str::to_owned))
                .collect(),
            root,
            clone,
        })
    }

    /// Points the plan at the clone. `binary` is the built program, relative to the repository.
    pub(crate) fn redirect(&self, plan: &mut Plan, binary: Option<&Path>) -> Result<()> {
        let system = &mut plan.system;
        if let Some(binary) = binary {
            *system.newest_binary() = Some(self.root.join(binary));
        }
        let redirect = |path: &mut Option<PathBuf>| {
            let whole = std::path::absolute(path.as_ref()?).ok()?;
            path.replace(self.clone.path().join(whole.strip_prefix(&self.root).ok()?))
        };
        let is_redirected =
            redirect(system.newest_binary()).is_some() | redirect(&mut system.here).is_some();
        is_redirected.then_some(()).ok_or_else(|| {
            Error::usage(format!(
                "the plan runs nothing from {}",
                self.root.display()
            ))
            .with_hint("--binary FILE names the program that --build makes")
        })
    }

    /// Checks out a commit and builds it. The build's output goes to a file in `logs`.
    pub(crate) fn build(&self, name: &str, command: &str, logs: &Path) -> Result<()> {
        // A partial clone lacks files, and only it has the remote and the credentials to get them.
        // Counting their lines fetches them in one go.
        let nothing = git(&self.root, &["hash-object", "-t", "tree", "--stdin"])?;
        git(
            &self.root,
            &["diff-tree", "-r", "--shortstat", &nothing, name],
        )?;
        git(
            self.clone.path(),
            &["checkout", "--quiet", "--force", "--detach", name],
        )?;
        let log = logs.join(format!("build-{name}.log"));
        let status = File::create(&log).and_then(|file| {
            let mut build = in_folder("sh", self.clone.path())
                .args(["-c", command])
                .stdout(file.try_clone()?)
                .stderr(file)
                .spawn()?;
            while build.try_wait()?.is_none() {
                long_logs::limit(&log, LOG_END_BYTES);
                std::thread::sleep(LOG_PERIOD);
            }
            long_logs::finish(&log, LOG_END_BYTES).transpose()?;
            build.wait()
        });
        match status {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => Err(Error::failed(format!(
                "the build failed ({status}): see {}",
                log.display()
            ))),
            Err(error) => Err(error).or_failed("failed to start the build"),
        }
    }
}

/// Makes a repository that borrows the objects of `root`. `git clone --shared` would copy those of a
/// shallow clone, and fail at the first that a partial clone lacks.
fn share(root: &Path, clone: &Path) -> Result<()> {
    let format = git(root, &["rev-parse", "--show-object-format"])?;
    git(
        clone,
        &["init", "--quiet", &format!("--object-format={format}")],
    )?;
    let own = |name| git(root, &["rev-parse", "--git-path", name]).map(|it| root.join(it));
    let (objects, shallow) = (own("objects")?, own("shallow")?);
    let borrow = || {
        if shallow.exists() {
            std::fs::copy(&shallow, clone.join(".git/shallow"))?;
        }
        let objects = objects.as_os_str().as_encoded_bytes();
        std::fs::write(clone.join(".git/objects/info/alternates"), objects)
    };
    borrow().or_usage(format!("failed to prepare {}", clone.display()))?;
    // Builds take their version from tags, and may compare with branches.
    let refs = [
        "refs/tags/*:refs/tags/*",
        "refs/heads/*:refs/remotes/origin/*",
    ];
    let path = root.to_string_lossy();
    git(
        clone,
        &[
            &["fetch", "--quiet", "--no-recurse-submodules", &path][..],
            &refs,
        ]
        .concat(),
    )?;
    // Relative URLs of submodules start at the remote, or at the checkout if it has none.
    let remote = git(root, &["ls-remote", "--get-url"]).unwrap_or_default();
    let origin = match remote.contains(':') {
        true => remote,
        false => root.join(remote).to_string_lossy().into_owned(),
    };
    git(clone, &["remote", "add", "origin", &origin]).map(drop)
}

fn in_folder(program: &str, folder: &Path) -> Command {
    let mut command = Command::new(program);
    command.current_dir(folder).stdin(Stdio::null());
    // In a git hook, these would send the checkout to the user's own repository.
    command
        .env_remove("GIT_DIR")
        .env_remove("GIT_WORK_TREE")
        .env_remove("GIT_INDEX_FILE");
    command
}

fn git(folder: &Path, args: &[&str]) -> Result<String> {
    tracing::debug!(?folder, command = args[0], "running git");
    let output = in_folder("git", folder)
        .args(args)
        .output()
        .or_usage("failed to start git")?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned()),
        false => Err(Error::usage(format!(
            "git {}: {}",
            args[0],
            String::from_utf8_lossy(&output.stderr).trim()
        ))),
    }
}
