//! Records how each database has ended, and shows that on standard error.

use std::io::{self, Write};
use std::time::{Duration, Instant};

use crate::print::message;
use crate::print::text::printable;
use crate::style::{Look, say};

const REDRAW_TIME: Duration = Duration::from_millis(100);
const LOG_TIME: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, PartialEq)]
pub enum Outcome {
    Succeeded,
    Failed,
    /// A commit was sent, and its answer was lost.
    Unknown,
    Cancelled,
    NotBegun,
}

const OUTCOMES: [(Outcome, &str); 5] = [
    (Outcome::Succeeded, "succeeded"),
    (Outcome::NotBegun, "not begun"),
    (Outcome::Cancelled, "cancelled"),
    (Outcome::Failed, "failed"),
    (Outcome::Unknown, "outcome unknown"),
];

/// A terminal gets one line that is redrawn, and a log gets a new line every few seconds.
pub struct Progress<'a> {
    databases: &'a [String],
    outcomes: Vec<Outcome>,
    begun: Instant,
    last_shown: Instant,
    /// Standard error is a terminal that can erase a line.
    redraws: bool,
    /// The line is on the terminal now.
    visible: bool,
}

impl<'a> Progress<'a> {
    pub fn new(databases: &'a [String]) -> Progress<'a> {
        let redraws =
            Look::of(&io::stderr()).width.is_some() && std::env::var_os("TERM").is_some_and(|term| term != "dumb");
        let (outcomes, now) = (vec![Outcome::NotBegun; databases.len()], Instant::now());
        Progress { databases, outcomes, begun: now, last_shown: now, redraws, visible: false }
    }

    pub fn record(&mut self, database: usize, outcome: Outcome) {
        self.outcomes[database] = outcome;
    }

    fn count(&self, outcome: Outcome) -> usize {
        self.outcomes.iter().filter(|known| **known == outcome).count()
    }

    pub fn all_succeeded(&self) -> bool {
        self.count(Outcome::Succeeded) == self.outcomes.len()
    }

    /// Shows the progress if that is due.
    pub fn show(&mut self) {
        let waited = self.last_shown.elapsed();
        let is_due = if self.redraws { !self.visible || waited >= REDRAW_TIME } else { waited >= LOG_TIME };
        if !is_due {
            return;
        }
        self.last_shown = Instant::now();
        let ended = self.outcomes.len() - self.count(Outcome::NotBegun);
        let failed = match ended - self.count(Outcome::Succeeded) {
            0 => String::new(),
            failed => format!(", {failed} failed"),
        };
        let (all, seconds) = (message::count(self.outcomes.len() as i64, "databases"), self.begun.elapsed().as_secs());
        let mut line = format!("{ended} of {all}{failed}, {seconds} s");
        if !self.redraws {
            return say(&line);
        }
        // A line that has wrapped could not be erased.
        line.truncate(Look::of(&io::stderr()).width.map_or(line.len(), |width| width - 1));
        let _ = io::stderr().write_all(format!("\r{line}\x1b[K\r").as_bytes());
        self.visible = true;
    }

    /// Call before anything else is printed.
    pub fn hide(&mut self) {
        if std::mem::take(&mut self.visible) {
            let _ = io::stderr().write_all(b"\r\x1b[K");
        }
    }

    pub fn say(&mut self, text: &str) {
        self.hide();
        say(text);
    }

    /// Names the databases of each outcome, in the form that --databases takes, and then counts them. Those that have
    /// succeeded are named only if the run was `stopped` before its end.
    pub fn sum_up(&mut self, stopped: bool) {
        let mut counts = Vec::new();
        for (outcome, words) in OUTCOMES {
            let with_outcome = self.databases.iter().zip(&self.outcomes).filter(|(_, known)| **known == outcome);
            let names: Vec<&str> = with_outcome.map(|(name, _)| name.as_str()).collect();
            if names.is_empty() {
                continue;
            }
            counts.push(format!("{} {words}", names.len()));
            if stopped || outcome != Outcome::Succeeded {
                self.say(&format!("{words}: {}", printable(&names.join(","))));
            }
        }
        let all = message::count(self.outcomes.len() as i64, "databases");
        self.say(&format!("{all}: {}, {}", counts.join(", "), message::time(self.begun.elapsed())));
    }
}
