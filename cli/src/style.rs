//! Colours and terminal widths.

use std::io::{self, IsTerminal, Write};
use std::os::fd::AsRawFd;

use crate::terminal;

pub const BOLD: &str = "1";
pub const DIM: &str = "2";
pub const RED: &str = "1;31";
pub const GREEN: &str = "32";
pub const YELLOW: &str = "33";
pub const BLUE: &str = "34";
pub const CYAN: &str = "36";

/// The capabilities of an output stream.
#[derive(Clone, Copy, Default)]
pub struct Look {
    pub colour: bool,
    /// The terminal's width in columns; None for files and pipes.
    pub width: Option<usize>,
}

impl Look {
    pub fn of(stream: &(impl IsTerminal + AsRawFd)) -> Look {
        Look { colour: wanted(stream), width: terminal::width(stream) }
    }

    /// For a message that is printed after `name` and a colon.
    pub fn after(self, name: &str) -> Look {
        Look { width: self.width.map(|width| width.saturating_sub(name.len() + 2).max(width / 2)), ..self }
    }

    pub fn paint(self, style: &str, text: &str) -> String {
        paint(self.colour, style, text)
    }
}

/// Prints a message on standard error, if anybody still reads it.
pub fn say(text: &str) {
    let _ = writeln!(io::stderr(), "{text}");
}

/// `text` in an ANSI style, if `on`.
pub fn paint(on: bool, style: &str, text: &str) -> String {
    if on { format!("\x1b[{style}m{text}\x1b[0m") } else { text.to_owned() }
}

/// Source: https://no-color.org
fn wanted(stream: &impl IsTerminal) -> bool {
    let plain = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    stream.is_terminal() && !plain && std::env::var_os("TERM").is_some_and(|term| term != "dumb")
}
