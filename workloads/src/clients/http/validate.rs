//! Finds mistakes in `[client.http]`.

use super::options::{Answer, HttpOptions, Meaning, Operation, Source};
use super::position::{PositionSource, is_read};
use super::request::validate_templates;
use super::steps;
use crate::clients::protocol::Invalid;

type Check = Result<(), Invalid>;

fn refuse(field: &str, why: impl std::fmt::Display) -> Check {
    Err(Invalid::new(field, why))
}

impl HttpOptions {
    /// Returns the first invalid field.
    pub(super) fn check(&self) -> Check {
        check_answers(&self.answers)?;
        check_positions(self.position.as_ref(), self.as_of.as_ref())?;
        for (field, found, max) in [
            ("redirects_max", u64::from(self.redirects_max), 100),
            ("fail_pause_ms", self.fail_pause_ms, 60_000),
        ] {
            if found > max {
                return refuse(field, format!("found {found}, expected at most {max}"));
            }
        }
        if self.operations.is_empty() {
            let invalid = Invalid::new("operations", "expected at least one");
            return Err(invalid.with_hint("`[client.http.operations.read]`"));
        }
        self.operations.iter().try_for_each(|(name, operation)| {
            let checked = self.check_operation(name, operation);
            checked.map_err(|invalid| invalid.in_table(&format!("operations.{name}")))
        })
    }

    fn check_operation(&self, name: &str, operation: &Operation) -> Check {
        check_request(operation)?;
        check_answers(&operation.answers)?;
        if name == "txn" {
            check_results(&operation.answers)?;
        }
        let mut answers = operation.answers.iter().chain(&self.answers);
        if !answers.any(|answer| answer.ok.is_some()) {
            let invalid = Invalid::new("answers", "no answer is a success");
            return Err(invalid.with_hint("`answers = [{ status = 200, ok = \"nil\" }]`"));
        }
        validate_templates(name, operation)?;
        self.check_after(name, operation)?;
        let Some(stale) = operation.in_stale_form() else {
            return Ok(());
        };
        if !is_read(name) {
            return refuse(
                "stale",
                "only `read` and `get` can be answered from an older state",
            );
        }
        let checked = check_request(&stale).and_then(|()| validate_templates(name, &stale));
        checked.map_err(|invalid| invalid.in_table("stale"))
    }

    /// Checks an operation's `after` and `keep` fields.
    fn check_after(&self, name: &str, operation: &Operation) -> Check {
        let why = match &operation.after {
            None if operation.keep.is_empty() => return Ok(()),
            None => "`keep` needs it: the operation that is done first",
            Some(_) if name != "cas" => "only a `cas` can be done after a read",
            Some(first) if self.operations.contains_key(first) && is_read(first) => return Ok(()),
            Some(first) => {
                &format!("found {first:?}, expected `read` or `get`, whichever there is")
            }
        };
        refuse("after", why)
    }
}

fn check_request(operation: &Operation) -> Check {
    let Operation { method, path, .. } = operation;
    if method.parse::<hyper::Method>().is_err() {
        return refuse("method", format!("{method:?} is no HTTP method"));
    }
    if !path.starts_with('/') {
        let why = format!("found {path:?}, expected a path that begins with a slash");
        return refuse("path", why);
    }
    if operation.json.is_some() && operation.body.is_some() {
        return refuse("body", "expected either `json` or `body`");
    }
    check_positions(operation.position.as_ref(), operation.as_of.as_ref())
}

fn check_positions(position: Option<&PositionSource>, as_of: Option<&PositionSource>) -> Check {
    for (field, source) in [("position", position), ("as_of", as_of)] {
        let why = match source {
            Some(PositionSource::Pointer(pointer)) if !pointer.starts_with('/') => {
                format!("found {pointer:?}, expected a JSON pointer such as \"/header/revision\"")
            }
            Some(PositionSource::Header(name))
                if hyper::header::HeaderName::try_from(name).is_err() =>
            {
                format!("{name:?} is not a header name")
            }
            _ => continue,
        };
        return refuse(field, why);
    }
    Ok(())
}

/// Checks that each success rule of a transaction locates a result for every step.
fn check_results(answers: &[Answer]) -> Check {
    for (at, answer) in answers.iter().enumerate() {
        let is_place = match &answer.ok {
            Some(Source::Pointer(pointer)) => steps::split(pointer).is_some(),
            Some(_) => false,
            None => true,
        };
        if !is_place {
            let why = "expected the place of each step's result, such as `ok = { pointer = \
                       \"/results/*\" }`";
            return refuse(&format!("answers.{at}"), why);
        }
    }
    Ok(())
}

fn check_answers(answers: &[Answer]) -> Check {
    for (at, answer) in answers.iter().enumerate() {
        let problem = |why: &str| refuse(&format!("answers.{at}"), why);
        if answer.ok.is_some() == answer.is.is_some() {
            return problem(
                "expected either `ok = …`, a result, or `is = \"fail\"`, `\"info\"` or \
                 `\"redirect\"`",
            );
        }
        if answer.to.is_some() && answer.is != Some(Meaning::Redirect) {
            return problem("`to` is only for `is = \"redirect\"`");
        }
        if !(100..=599).contains(&answer.status) {
            return problem(&format!("{} is no HTTP status", answer.status));
        }
        let result = match &answer.ok {
            Some(Source::Pointer(pointer) | Source::Base64(pointer)) => Some(pointer),
            _ => None,
        };
        let to = match &answer.to {
            Some(Source::Pointer(pointer)) => Some(pointer),
            _ => None,
        };
        let pointers = [result, to, answer.has.as_ref(), answer.lacks.as_ref()];
        for pointer in pointers.into_iter().flatten() {
            if !pointer.is_empty() && !pointer.starts_with('/') {
                return problem(&format!(
                    "found {pointer:?}, expected a JSON pointer such as \"/value\""
                ));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_position_sources_are_rejected() {
        for (source, why) in [
            (PositionSource::Pointer("at".to_owned()), "JSON pointer"),
            (PositionSource::Header("x index".to_owned()), "header"),
        ] {
            let found = check_positions(Some(&source), None).expect_err("it is invalid");
            let found = found.error.to_string();
            assert!(found.contains(why), "{found}");
        }
    }
}
