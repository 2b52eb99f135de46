//! Tells instrumented nodes where to write their counters for code coverage.

use std::ffi::OsString;
use std::path::{Path, PathBuf, absolute};
use std::{env, fs};

use basics::{Context, Error, Result};
use cluster::NodeCommand;
use cluster::debugging::section;
use systems::Scope;
use systems::definition::CoverageTool;

use super::System;
use crate::plan::programs::Found;
use crate::run::code_coverage::{self, Compiler, NODES, PYTHON_SCRIPT, SUBJECT_FILE, Subject};
use crate::store::code_coverage::{Gap, Setting};
use crate::store::{self, RunFolder};

/// The adapter's agent, and JaCoCo's own, which it starts.
const AGENTS: [&str; 2] = ["whitewater-jacoco.jar", "jacocoagent.jar"];

/// The counters of a group.
#[derive(Clone)]
pub(super) struct Counters {
    folder: PathBuf,
    subject: Subject,
}

impl System {
    /// Prepares the folders for counters, if the group's nodes are to write any.
    pub(super) fn counters(&self, run: &RunFolder, is_exact: bool) -> Result<Option<Counters>> {
        let Some(mut subject) = self.subject()? else {
            return Ok(None);
        };
        subject.obstacle = match (self.is_local, is_exact) {
            (false, _) => Some(Setting::Remote),
            (true, is_exact) => is_exact.then_some(Setting::Deterministic),
        }
        .map(|setting| Gap::Unsupported { setting })
        .or_else(|| missing_agent(&subject));
        let folder = run.path().join(code_coverage::FOLDER).join(&subject.name);
        for place in &self.places {
            store::create_dir_all(&folder.join(NODES).join(&place.name))?;
        }
        let json = serde_json::to_vec(&subject).map_err(Error::failed)?;
        store::replace(&folder, SUBJECT_FILE, &json)?;
        if subject.tool == CoverageTool::Python {
            let script = folder.join("sitecustomize.py");
            let what = format!("failed to write {}", script.display());
            fs::write(&script, PYTHON_SCRIPT).or_failed(what)?;
        }
        Ok((subject.obstacle.is_none()).then_some(Counters { folder, subject }))
    }

    fn subject(&self) -> Result<Option<Subject>> {
        let (definition, program) = (&self.definition, self.newest_program());
        let table = &definition.code_coverage;
        let own = program.path.as_deref().filter(|_| self.is_local);
        let tool = table.tool.or_else(|| own.and_then(instrumentation));
        let Some(tool) = tool.filter(|_| !definition.forgoes_code_coverage(&self.plan.options))
        else {
            return Ok(None);
        };
        // A bare name is that of a program in PATH, or of a Python package.
        let whole = |path: PathBuf| match path.components().count() {
            1 if !path.exists() => path,
            _ => absolute(&path).unwrap_or(path),
        };
        let here = whole(Path::new(".").join(self.plan.here()));
        let filled = |text: &String| Scope::of_folder(&here).fill_text(text);
        let path = |text: &String| filled(text).map(|it| here.join(it));
        let code = table.code.iter().map(|text| match tool {
            CoverageTool::Python if !text.contains(['/', '{']) => Ok(text.clone()),
            _ => path(text).map(|it| it.display().to_string()),
        });
        let mut code: Vec<String> = code.collect::<Result<_>>()?;
        let program = self.path_of(program);
        let program = whole(cluster::programs::find(&program.to_string_lossy()).unwrap_or(program));
        if tool == CoverageTool::Llvm && code.is_empty() {
            code.push(program.display().to_string());
        }
        let comment = (code.first()).and_then(|it| section(it.as_ref(), ".comment"));
        let built = |file: &String| Some((file.clone(), code_coverage::built(file)?));
        Ok(Some(Subject {
            name: (definition.group.clone()).unwrap_or_else(|| definition.name.clone()),
            compiler: comment.and_then(|it| Compiler::of_comment(&it)),
            built: code.iter().filter_map(built).collect(),
            tools: table.tools.as_ref().map(path).transpose()?,
            include: table.include.clone(),
            exclude: table.exclude.clone(),
            obstacle: None,
            tool,
            program,
            here,
            code,
        }))
    }

    /// Of several versions, only this one counts. The lines of the others are different ones.
    fn newest_program(&self) -> &Found {
        self.versions.last().map_or(&self.program, |it| &it.1)
    }

    /// Leads the main program of node `at` to its folder. The programs beside it inherit that.
    pub(super) fn offer_counters(&self, at: usize, program: &Found, main: &mut NodeCommand) {
        let counters = self.counters.as_ref();
        let Some(Counters { folder, subject }) =
            counters.filter(|_| program == self.newest_program())
        else {
            return;
        };
        let own = folder.join(NODES).join(&self.places[at].name);
        let given = |name: &str| Some(main.env.iter().rfind(|it| it.0 == name)?.1.clone());
        let before_others = |name, mut value: OsString, separator: &str| {
            if let Some(others) = given(name).or_else(|| env::var_os(name)) {
                value.extend([separator.into(), others]);
            }
            (name, value)
        };
        let unless_given = |name, value: PathBuf| (name, given(name).unwrap_or(value.into()));
        let (name, value) = match subject.tool {
            CoverageTool::Go => unless_given("GOCOVERDIR", own.clone()),
            // With %c the counters live in the file, and with %m a restart goes on with them.
            CoverageTool::Llvm => unless_given("LLVM_PROFILE_FILE", own.join("%m%c.profraw")),
            CoverageTool::Jacoco => {
                let agent = subject.tools.clone().unwrap_or_default().join(AGENTS[0]);
                let option = format!("\"-javaagent:{}\"", agent.display());
                before_others("JAVA_TOOL_OPTIONS", option.into(), " ")
            }
            CoverageTool::Python => before_others("PYTHONPATH", folder.into(), ":"),
        };
        main.env.extend([
            (name.into(), value),
            ("WHITEWATER_COUNTERS".into(), own.into()),
            ("WHITEWATER_CODE".into(), subject.code.join("\n").into()),
        ]);
    }
}

/// Returns the tool for which a program was built.
fn instrumentation(program: &Path) -> Option<CoverageTool> {
    // Opening a pipe would block.
    let section = |name| program.is_file().then(|| section(program, name))?;
    let has_flag = |settings: Vec<u8>| memchr::memmem::find(&settings, b"\t-cover=true").is_some();
    match section(".go.buildinfo").is_some_and(has_flag) {
        true => Some(CoverageTool::Go),
        false => section("__llvm_covmap").map(|_| CoverageTool::Llvm),
    }
}

/// A JVM would not start without its agent, and that would change the verdict.
fn missing_agent(subject: &Subject) -> Option<Gap> {
    let tool = subject.tool;
    let tools = (subject.tools.as_ref()).filter(|_| tool == CoverageTool::Jacoco)?;
    let mut jars = AGENTS.iter().map(|it| tools.join(it));
    let name = jars.find(|it| !it.is_file())?.display().to_string();
    Some(Gap::MissingTool { tool, name })
}
