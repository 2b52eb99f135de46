//! Splits a command into words as Compose does. Unlike a shell it has no comments, keeps a
//! substitution as text, and drops everything from the first operator on.

/// A command that was given as one text.
pub(crate) struct Split<'a> {
    pub words: Vec<String>,
    /// The first operator, such as `&&`, and what follows it.
    pub dropped: Option<&'a str>,
}

/// Returns `None` if a quote or an escape is left open.
pub(crate) fn split(line: &str) -> Option<Split<'_>> {
    let (mut words, mut dropped) = (Vec::new(), None);
    let mut word: Option<String> = None;
    let (mut quote, mut substitution_end) = (None, None);
    let mut letters = line.char_indices();
    while let Some((at, letter)) = letters.next() {
        let is_bare = quote.is_none() && substitution_end.is_none();
        match letter {
            '\\' if quote != Some('\'') => {
                word.get_or_insert_default().push(match letters.next()?.1 {
                    'n' => '\n',
                    't' => '\t',
                    escaped => escaped,
                });
            }
            _ if quote == Some(letter) => quote = None,
            '"' | '\'' if is_bare => {
                quote = Some(letter);
                word.get_or_insert_default();
            }
            ' ' | '\t' | '\r' | '\n' if is_bare => words.extend(word.take()),
            ';' | '&' | '|' | '<' | '>' if is_bare => {
                // The descriptor in `2>file` belongs to the operator.
                word.take_if(|word| letter == '>' && word.parse::<u32>().is_ok());
                dropped = Some(&line[at..]);
                break;
            }
            _ => {
                substitution_end = match letter {
                    '`' if is_bare => Some('`'),
                    '(' if is_bare => Some(')'),
                    _ => substitution_end.filter(|end| *end != letter),
                };
                word.get_or_insert_default().push(letter);
            }
        }
    }
    words.extend(word);
    (quote.is_none() && substitution_end.is_none()).then_some(Split { words, dropped })
}
