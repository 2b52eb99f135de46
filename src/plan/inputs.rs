//! Lists the files that a plan is made from or that its run uses, so that no output replaces one.

use std::path::PathBuf;

use systems::definition::Definition;
use walkdir::WalkDir;

use super::format::Plan;
use super::model_program::ModelProgram;
use super::options::PlanArgs;
use super::{programs, relocate, scenario_files};

impl PlanArgs {
    /// Returns the files that these options make a plan from.
    pub(crate) fn inputs(&self) -> Vec<PathBuf> {
        let is_file = |name: &&str| scenario_files::is_path(name);
        let definition = self.system.as_deref().filter(is_file).map(PathBuf::from);
        let accepted = definition
            .as_ref()
            .map(|it| it.with_extension("accepted.toml"));
        let named = [
            &self.plan,
            &self.schedule,
            &self.accepted,
            &definition,
            &accepted,
        ];
        let scenarios = self.scenarios.scenarios.iter().flat_map(|it| it.split(','));
        let scenarios = scenarios.map(str::trim).filter(is_file).map(PathBuf::from);
        Vec::from_iter(named.into_iter().flatten().cloned().chain(scenarios))
    }
}

impl Plan {
    /// Returns the programs and files that a run uses. Some of the paths may name no file.
    pub(crate) fn inputs(&self) -> Vec<PathBuf> {
        let (system, here) = (&self.system, self.system.here());
        let mut files = relocate::binaries(system);
        files.extend(relocate::named_files(system).iter().map(|it| here.join(it)));
        let groups = system
            .definition()
            .into_iter()
            .flat_map(|it| it.each_group());
        files.extend(groups.filter_map(|it| programs::first_of(&it.program.candidates, here)));
        // A plan file may name its definition, but the plan keeps only its folder.
        let beside = system.here.iter().flat_map(|it| it.read_dir()).flatten();
        for file in beside.flatten().map(|entry| entry.path()) {
            let is_toml = file.is_file() && file.extension().is_some_and(|it| it == "toml");
            if is_toml && Definition::read(&file).is_ok_and(|it| it.name == system.name) {
                files.extend([file.with_extension("accepted.toml"), file]);
            }
        }
        files.extend(system.options.values().map(PathBuf::from));
        files.extend(self.check.program.iter().flat_map(ModelProgram::files));
        if let Some(tests) = &self.tests {
            match &tests.command {
                Some(command) => {
                    let words = shlex::split(command).unwrap_or_default();
                    files.extend(words.iter().map(|word| tests.folder.join(word)));
                }
                None => {
                    let entries = WalkDir::new(&tests.folder).into_iter().flatten();
                    let paths = entries.map(walkdir::DirEntry::into_path);
                    files.extend(paths.filter(|it| cluster::programs::is_program(it)));
                }
            }
        }
        files
    }
}
