//! Completion, highlighting and validation for the line editor.

use std::borrow::Cow;

use rustyline::completion::{Completer, Pair};
use rustyline::highlight::{CmdKind, Highlighter};
use rustyline::hint::{Hint, Hinter};
use rustyline::validate::{ValidationContext, ValidationResult, Validator};
use rustyline::{Context, Helper};

use crate::statement::{Kind, is_complete, tokens};
use crate::style::{BLUE, BOLD, CYAN, DIM, GREEN, paint};

use super::schema::Schema;
use super::words;

pub struct Assistant {
    pub schema: Schema,
    pub parameters: Vec<String>,
    pub colour: bool,
}

impl Completer for Assistant {
    type Candidate = Pair;

    fn complete(&self, line: &str, at: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        let (begin, found) = words::complete(&line[..at], &self.schema.names(), &self.parameters);
        Ok((begin, found.into_iter().map(|word| Pair { display: word.clone(), replacement: word }).collect()))
    }
}

impl Highlighter for Assistant {
    fn highlight<'l>(&self, line: &'l str, _: usize) -> Cow<'l, str> {
        if !self.colour || line.starts_with(':') {
            return Cow::Borrowed(line);
        }
        let painted = tokens(line).map(|token| match token.kind {
            Kind::Word if words::is_keyword(token.text) => paint(true, BLUE, token.text),
            Kind::Text => paint(true, GREEN, token.text),
            Kind::Number => paint(true, CYAN, token.text),
            Kind::Comment => paint(true, DIM, token.text),
            _ => token.text.to_owned(),
        });
        Cow::Owned(painted.collect())
    }

    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, _: bool) -> Cow<'b, str> {
        Cow::Owned(paint(self.colour, BOLD, prompt))
    }

    fn highlight_hint<'h>(&self, hint: &'h str) -> Cow<'h, str> {
        Cow::Owned(paint(self.colour, DIM, hint))
    }

    fn highlight_char(&self, _: &str, _: usize, kind: CmdKind) -> bool {
        self.colour && kind != CmdKind::MoveCursor
    }
}

/// A hint behind the cursor, which is never inserted.
pub struct Reminder;

impl Hint for Reminder {
    fn display(&self) -> &str {
        "… up to a ;"
    }

    fn completion(&self) -> Option<&str> {
        None
    }
}

impl Hinter for Assistant {
    type Hint = Reminder;

    /// On an empty new line, because Enter has not run the statement.
    fn hint(&self, line: &str, at: usize, _: &Context<'_>) -> Option<Reminder> {
        (at == line.len() && line.ends_with('\n')).then_some(Reminder)
    }
}

impl Validator for Assistant {
    fn validate(&self, context: &mut ValidationContext) -> rustyline::Result<ValidationResult> {
        Ok(match is_complete(context.input()) {
            true => ValidationResult::Valid(None),
            false => ValidationResult::Incomplete,
        })
    }
}

impl Helper for Assistant {}
