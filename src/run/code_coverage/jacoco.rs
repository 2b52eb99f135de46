//! Reads JaCoCo's counters with its command-line interface.

use std::path::PathBuf;
use std::process::Command;

use serde::Deserialize;

use super::command::{Failure, Workshop};
use super::{Files, Subject};
use crate::store::code_coverage::Function;

pub(super) fn read(
    subject: &Subject,
    counters: &[PathBuf],
    workshop: &mut Workshop,
) -> Result<Files, Failure> {
    let jar = (subject.tools.clone().unwrap_or_default()).join("jacococli.jar");
    if !jar.is_file() {
        return Err(Failure::Missing(jar.display().to_string()));
    }
    let java = match subject.program.ends_with("java") {
        true => Some(subject.program.clone()),
        false => cluster::programs::find("java"),
    };
    let mut report = Command::new(java.ok_or_else(|| Failure::Missing("java".to_owned()))?);
    // With them, the JVM's first message would be that it has picked them up.
    report.env_remove("JAVA_TOOL_OPTIONS");
    report.args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar"]);
    report.arg(jar).args(["report", "--xml", "report.xml"]);
    report.args(subject.code.iter().flat_map(|it| ["--classfiles", it]));
    // It takes no list, and the whole paths could be too long for a command line.
    for (number, file) in counters.iter().enumerate() {
        std::fs::copy(file, workshop.path(&number.to_string()))?;
        report.arg(number.to_string());
    }
    let said = workshop.run(&mut report)?;
    workshop.hear(&said);
    parse(&workshop.text("report.xml")?)
}

fn parse(xml: &str) -> Result<Files, Failure> {
    let report: Report = quick_xml::de::from_str(xml)
        .map_err(|why| Failure::Other(format!("JaCoCo's report: {why}")))?;
    let mut files = Files::new();
    for package in report.package {
        let path = |name: &str| match &*package.name {
            "" => name.to_owned(),
            folder => format!("{folder}/{name}"),
        };
        for source in &package.sourcefile {
            let file = files.entry(path(&source.name)).or_default();
            (source.line.iter()).for_each(|it| file.see(it.number, it.instructions_run > 0));
        }
        for class in &package.class {
            if let Some(file) = files.get_mut(&path(&class.source)) {
                let methods = class.method.iter();
                (file.functions).extend(methods.filter_map(|it| it.function(&class.name)));
            }
        }
    }
    Ok(files)
}

#[derive(Deserialize)]
struct Report {
    #[serde(default)]
    package: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    #[serde(rename = "@name")]
    name: String,
    #[serde(default)]
    class: Vec<Class>,
    #[serde(default)]
    sourcefile: Vec<Source>,
}

#[derive(Deserialize)]
struct Class {
    #[serde(rename = "@name")]
    name: String,
    #[serde(rename = "@sourcefilename", default)]
    source: String,
    #[serde(default)]
    method: Vec<Method>,
}

#[derive(Deserialize)]
struct Method {
    #[serde(rename = "@name")]
    name: String,
    #[serde(rename = "@line")]
    line: Option<u32>,
    #[serde(default)]
    counter: Vec<Counter>,
}

#[derive(Deserialize)]
struct Counter {
    #[serde(rename = "@type")]
    of: String,
    #[serde(rename = "@missed")]
    missed: u32,
    #[serde(rename = "@covered")]
    covered: u32,
}

#[derive(Deserialize)]
struct Source {
    #[serde(rename = "@name")]
    name: String,
    #[serde(default)]
    line: Vec<Line>,
}

#[derive(Deserialize)]
struct Line {
    #[serde(rename = "@nr")]
    number: u32,
    #[serde(rename = "@ci")]
    instructions_run: u32,
}

impl Method {
    fn function(&self, class: &str) -> Option<Function> {
        let lines = self.counter.iter().find(|it| it.of == "LINE")?;
        let class = class.rsplit('/').next()?;
        (!self.name.starts_with("lambda$")).then_some(Function {
            name: format!("{class}.{}", self.name),
            line: self.line?,
            unrun_lines: (lines.covered == 0).then_some(lines.missed),
        })
    }
}
