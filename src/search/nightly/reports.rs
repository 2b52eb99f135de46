//! The reports that a CI system reads: JUnit XML, and Markdown for a job's page.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use basics::{Error, Result};

use crate::report::campaign::{View, junit, markdown};
use crate::search::campaign::{RUNS_UNLIMITED, SUMMARY_FILE, Summary};
use crate::store::code_coverage::LCOV_FILE;
use crate::store::output::{Output, Outputs};

/// A report shows what it is within this many bytes.
const START_BYTES: u64 = 256;

/// Where `--junit` and `--summary` go.
pub(crate) struct Reports {
    pub junit: Option<Output>,
    page: Option<Output>,
}

impl Reports {
    /// Claims the reports, and replaces those of an earlier command by failing ones. They would pass
    /// for this command's if it ended before it wrote its own.
    pub(crate) fn claim(
        outputs: Outputs<'_>,
        junit: Option<&Path>,
        page: Option<&Path>,
    ) -> Result<Self> {
        let reports = Reports::among(outputs, junit, page)?;
        let mut summary = Summary::new(0, RUNS_UNLIMITED, Vec::new());
        summary.unfinished = false;
        summary.problems = vec![format!(
            "the command that began at {} has given no result",
            summary.began
        )];
        summary.conclude();
        let view = View::inside(&summary, Path::new(""), false);
        reports.write_those(&view, |it| !it.is_stream() && it.name().exists());
        Ok(reports)
    }

    /// Replaces earlier reports before the command knows its inputs. So it touches only a file that
    /// is such a report.
    pub(crate) fn withdraw(junit: Option<&Path>, page: Option<&Path>) {
        let starts_with = |path: &Path, mark: &str| {
            let mut start = Vec::new();
            let mut read = |file: File| file.take(START_BYTES).read_to_end(&mut start);
            path.is_file()
                && File::open(path).and_then(&mut read).is_ok()
                && String::from_utf8_lossy(&start)
                    .lines()
                    .any(|it| it.starts_with(mark))
        };
        let junit = junit.filter(|it| starts_with(it, "<testsuites"));
        let page = page.filter(|it| starts_with(it, "## Whitewater: "));
        // The later claim reports errors.
        let _ = Reports::claim(Outputs::new(Vec::new), junit, page);
    }

    /// Claims the reports of a summary that is saved in `folder`, where the XML goes by default.
    pub(crate) fn beside(folder: &Path, junit: Option<&Path>, page: Option<&Path>) -> Result<Self> {
        let mut outputs = Outputs::new(Vec::new);
        for name in [SUMMARY_FILE, LCOV_FILE, "summary.txt", "report.html"] {
            outputs.claim("the command itself", &folder.join(name))?;
        }
        Reports::among(
            outputs,
            Some(junit.unwrap_or(&folder.join("junit.xml"))),
            page,
        )
    }

    fn among(mut outputs: Outputs<'_>, junit: Option<&Path>, page: Option<&Path>) -> Result<Self> {
        Ok(Reports {
            junit: outputs.claim_any("--junit", junit)?,
            page: outputs.claim_any("--summary", page)?,
        })
    }

    /// Writes the reports of a campaign that has not ended. The last write reports errors.
    pub(crate) fn preview(&self, view: &View<'_>) {
        for error in self.write_those(view, |it| !it.is_stream()) {
            tracing::debug!(%error, "failed to write the preview of a report");
        }
    }

    /// Writes the reports. Returns what went wrong.
    pub(crate) fn write(&self, view: &View<'_>) -> Vec<Error> {
        self.write_those(view, |_| true)
    }

    fn write_those(&self, view: &View<'_>, is_due: fn(&&Output) -> bool) -> Vec<Error> {
        let xml = || junit::render(view).map_err(Error::failed);
        let written = [
            self.junit
                .as_ref()
                .filter(is_due)
                .map(|it| it.write(xml()?)),
            self.page
                .as_ref()
                .filter(is_due)
                .map(|it| it.write(markdown::render(view))),
        ];
        Vec::from_iter(written.into_iter().flatten().filter_map(Result::err))
    }
}
