//! String templates with placeholders in braces.

/// Why a template cannot be filled in.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TemplateError {
    /// An unknown placeholder.
    #[error("unknown placeholder {{{0}}}")]
    Unknown(String),
    /// An unmatched brace.
    #[error("{0:?} has an unmatched brace (hint: {{{{ and }}}} stand for braces)")]
    Brace(String),
}

/// Replaces each placeholder with its value from `known`. `{{` and `}}` are literal braces.
///
/// # Errors
/// Fails on an unknown placeholder or an unmatched brace.
pub fn fill(
    template: &str,
    known: impl Fn(&str) -> Option<String>,
) -> Result<String, TemplateError> {
    let mut filled = String::new();
    let mut rest = template;
    while let Some(at) = rest.find(['{', '}']) {
        filled.push_str(&rest[..at]);
        rest = &rest[at..];
        if let Some(after) = rest.strip_prefix("{{") {
            filled.push('{');
            rest = after;
        } else if let Some(after) = rest.strip_prefix("}}") {
            filled.push('}');
            rest = after;
        } else {
            let (name, after) = rest
                .strip_prefix('{')
                .and_then(|rest| rest.split_once('}'))
                .ok_or_else(|| TemplateError::Brace(template.to_owned()))?;
            let value = known(name).ok_or_else(|| TemplateError::Unknown(name.to_owned()))?;
            filled.push_str(&value);
            rest = after;
        }
    }
    filled.push_str(rest);
    Ok(filled)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn templates_are_filled_or_refused() {
        let known = |name: &str| match name {
            "node" => Some("n1".to_owned()),
            "x" => Some("{node}".to_owned()),
            _ => None,
        };
        let rows = [
            ("", Ok("")),
            ("plain", Ok("plain")),
            ("{node}", Ok("n1")),
            ("a{node}b{node}", Ok("an1bn1")),
            ("{x}", Ok("{node}")),
            ("{{node}}", Ok("{node}")),
            ("{{{node}}}", Ok("{n1}")),
            ("{nod}", Err("unknown placeholder {nod}")),
            ("{node", Err("unmatched brace")),
            ("node}", Err("unmatched brace")),
        ];
        for (template, expected) in rows {
            match (fill(template, known), expected) {
                (Ok(filled), Ok(expected)) => assert_eq!(filled, expected, "{template}"),
                (Err(error), Err(expected)) => {
                    let error = error.to_string();
                    assert!(error.contains(expected), "{template}: {error}");
                }
                (filled, expected) => panic!("{template}: {filled:?}, not {expected:?}"),
            }
        }
    }
}
