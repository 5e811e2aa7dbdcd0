//! A session: connection, parameters and output format, for the shell and for scripts.

use std::collections::HashSet;
use std::io::{self, BufRead};
use std::mem;
use std::time::Instant;

use crate::bolt::client::{Client, Rows};
use crate::bolt::failure::Failure;
use crate::bolt::value::Value;
use crate::print::output::{Format, Printer};
use crate::print::{message, plan, text};
use crate::script::Script;
use crate::statement::{Kind, Piece, tokens};
use crate::style::{DIM, Look, say};

use super::relay::{Output, Relay};
use super::{commands, database};

pub struct Session {
    pub client: Client,
    pub format: Format,
    pub parameters: Vec<(String, Value)>,
    pub interactive: bool,
    /// Nesting level of `:source`.
    pub depth: usize,
    /// Set by `:exit`.
    pub over: bool,
    /// A script goes on after a statement has failed, and `failed` is set.
    pub fail_at_end: bool,
    pub failed: bool,
    /// An error has rolled the transaction back, and the user has not ended it yet. The transaction's remaining
    /// statements must not run outside of it.
    pub aborted: bool,
    /// The answer to a commit was lost, so it is unknown whether that commit took effect.
    pub lost_commit: bool,
    /// A statement has failed for want of a connection or a leader.
    pub lost_contact: bool,
    /// If set, it gets all rows and messages, and the session prints nothing itself.
    pub relay: Option<Relay>,
    /// The notifications that a script has shown already.
    notified: HashSet<String>,
}

pub fn remark(words: &str) {
    say(&Look::of(&io::stderr()).paint(DIM, &text::printable(words)));
}

pub fn report(failure: &Failure, statement: &str) {
    match failure {
        Failure::Io(error) if error.kind() == io::ErrorKind::BrokenPipe => {}
        Failure::Interrupted => say("\ninterrupted"), // the terminal has printed ^C
        _ => say(&message::failure(failure, statement, Look::of(&io::stderr()))),
    }
}

/// The shell's command in a piece, without its colon. SQL's statements for transactions are such commands too.
pub fn command_in(text: &str) -> Option<String> {
    if let Some(command) = text.strip_prefix(':') {
        return Some(command.to_owned());
    }
    let spoken = tokens(text).filter(|token| !matches!(token.kind, Kind::Blank | Kind::Comment));
    let mut words = spoken.map(|token| token.text.to_ascii_lowercase()).peekable();
    let name = match words.next()?.as_str() {
        "start" if words.peek().is_some_and(|word| word == "transaction") => "begin".to_owned(),
        name @ ("begin" | "commit" | "rollback") => name.to_owned(),
        _ => return None,
    };
    words.next_if(|word| word == "transaction" || word == "work");
    // After a forgotten semicolon, the server's syntax error rolls back, so that no later commit stores discarded work.
    if name != "begin" && words.peek().is_some() {
        return None;
    }
    Some(words.fold(name, |command, word| format!("{command} {word}")))
}

impl Session {
    pub fn new(client: Client, format: Option<Format>, interactive: bool) -> Session {
        let format = format.unwrap_or_else(Format::usual);
        Session {
            client,
            format,
            parameters: vec![],
            interactive,
            depth: 0,
            over: false,
            fail_at_end: false,
            failed: false,
            aborted: false,
            lost_commit: false,
            lost_contact: false,
            relay: None,
            notified: HashSet::new(),
        }
    }

    pub fn printer(&self) -> Printer<io::Stdout> {
        Printer::new(self.format, Look::of(&io::stdout()), io::stdout())
    }

    /// Reports a failure, followed by the lines of `details`.
    pub fn report(&mut self, failure: &Failure, statement: &str, details: &[String]) {
        self.lost_commit |= failure.is_outcome_unknown() && !matches!(failure, Failure::Interrupted);
        self.lost_contact |= matches!(failure, Failure::Connection(_)) || failure.is_unavailable();
        let Some(relay) = &self.relay else {
            report(failure, statement);
            return details.iter().for_each(|line| say(line));
        };
        let text = message::failure(failure, statement, Look::of(&io::stderr()).after(&self.client.database));
        relay.send(Output::Message(details.iter().fold(text, |text, line| format!("{text}\n{line}"))));
    }

    /// Runs a command's statement, which returns one column.
    pub fn look_up(&mut self, statement: &str, parameters: &Value) -> Result<Vec<Value>, Failure> {
        // An error would roll back the user's transaction, so an open transaction calls for another connection.
        let mut other = self.client.in_transaction().then(|| self.client.another());
        let mut rows: Vec<Vec<Value>> = Vec::new();
        other.as_mut().unwrap_or(&mut self.client).run_internal(statement, parameters, &mut rows)?;
        Ok(rows.into_iter().flatten().collect())
    }

    /// Runs each statement as soon as it has been read, until one fails. `name`: of the script, for messages.
    pub fn run_script(&mut self, input: impl BufRead, name: &str) -> Result<(), Failure> {
        self.run_pieces(Script::new(input), name)
    }

    /// The same, for a script that has been split already.
    pub fn run_pieces(
        &mut self,
        mut pieces: impl Iterator<Item = Result<Piece, String>>,
        name: &str,
    ) -> Result<(), Failure> {
        while let Some(piece) = pieces.next() {
            let piece = piece.map_err(|reason| Failure::Usage(format!("{name} cannot be read: {reason}")));
            let piece = piece.inspect_err(|failure| report(failure, ""))?;
            let command = command_in(&piece.text);
            let ends_transaction = matches!(command.as_deref(), Some("commit" | "rollback"));
            if self.aborted && self.fail_at_end && command.as_deref() != Some("begin") {
                self.aborted = !ends_transaction;
                continue;
            }
            match self.run_piece(&piece, Some(name)) {
                // After any other command, the statements would run with another database or parameter than was meant.
                Err(Failure::Server(_)) if self.fail_at_end && (ends_transaction || command.is_none()) => {
                    self.failed = true;
                }
                Err(Failure::Usage(_)) if self.fail_at_end && ends_transaction => self.failed = true,
                Err(Failure::Io(error)) if error.kind() == io::ErrorKind::BrokenPipe && pieces.next().is_some() => {
                    let failure = Failure::Usage(format!("the output was closed, so the rest of {name} was not run"));
                    report(&failure, "");
                    return Err(failure);
                }
                other => other?,
            }
            if self.over {
                break;
            }
        }
        Ok(())
    }

    /// Runs a statement or command, and reports its error.
    pub fn run_piece(&mut self, piece: &Piece, script: Option<&str>) -> Result<(), Failure> {
        if self.over {
            return Ok(());
        }
        let within = self.client.in_transaction();
        let command = command_in(&piece.text);
        let command = command.as_deref();
        let result = match command {
            Some(command) => commands::run(self, command),
            None => self.refuse_if_aborted().and_then(|()| self.run(&piece.text)),
        };
        let Err(failure) = &result else { return result };
        let has_ended = within && !self.client.in_transaction();
        let mut details = Vec::new();
        if let Some(name) = script.filter(|_| !matches!(failure, Failure::Io(_))) {
            details.push(message::place_in_script(failure, piece, name));
        }
        if has_ended && command.is_none() {
            self.aborted = true;
            let advice = if self.interactive { " Type :rollback to go on." } else { "" };
            details.push(format!("  The transaction was rolled back.{advice}"));
        } else if has_ended && command == Some("commit") && !failure.is_outcome_unknown() {
            details.push("  The transaction was rolled back.".to_owned());
        } else if self.interactive && !within && command.is_some_and(|line| line.split(' ').next() == Some("begin")) {
            self.aborted = true;
            details.push(
                "  No transaction has begun, so a statement would commit at once. Type :rollback to go on.".to_owned(),
            );
        }
        self.report(failure, &piece.text, &details);
        if self.interactive && failure.is_unknown_database() {
            database::leave_if_dropped(&mut self.client);
        }
        result
    }

    pub fn refuse_if_aborted(&self) -> Result<(), Failure> {
        if self.aborted {
            return Err(Failure::Usage(
                "not run, because an error has rolled back the transaction; end it with :rollback".to_owned(),
            ));
        }
        Ok(())
    }

    pub fn begin(&mut self) -> Result<(), Failure> {
        self.client.begin()?;
        self.aborted = false;
        Ok(())
    }

    pub fn commit(&mut self) -> Result<(), Failure> {
        if mem::take(&mut self.aborted) {
            return Err(Failure::Usage(
                "nothing was committed, because an error had rolled back the transaction".to_owned(),
            ));
        }
        self.client.commit()
    }

    pub fn rollback(&mut self) -> Result<(), Failure> {
        if mem::take(&mut self.aborted) {
            return Ok(());
        }
        self.client.rollback()
    }

    fn run(&mut self, statement: &str) -> Result<(), Failure> {
        let begun = Instant::now();
        let mut printer = self.printer();
        let first = tokens(statement).next();
        let explains = first.is_some_and(|token| token.text.eq_ignore_ascii_case("EXPLAIN"));
        let target: &mut dyn Rows = match &mut self.relay {
            Some(relay) => relay,
            None => &mut printer,
        };
        let mut rows = Shown { target, has_columns: false, explains };
        let run = if database::waits_for_members(statement) { Client::run_autocommit } else { Client::run };
        let summary = run(&mut self.client, statement, &Value::Map(self.parameters.clone()), &mut rows)?;
        let has_columns = rows.has_columns;
        let took = begun.elapsed();
        let look = Look::of(&io::stderr());
        if let Some((columns, rows)) = plan::table(&summary) {
            self.print_plan(explains, &columns, rows)?;
        }
        if let Some(relay) = &self.relay {
            relay.send(Output::Summary(summary, statement.to_owned()));
            return Ok(());
        }
        if self.interactive && self.depth == 0 {
            self.notified.clear();
        }
        for text in message::notifications(&summary, statement, look, &mut self.notified) {
            say(&text);
        }
        if let Some(cell) = &printer.formula {
            say(&message::formula(cell, look));
        }
        if self.format == Format::Table && !explains {
            let outcome = message::outcome(&summary, has_columns.then_some(printer.rows), took);
            let more =
                if printer.shortened() { "; cells ending in … were shortened (:format plain shows all)" } else { "" };
            say(&look.paint(DIM, &format!("{outcome}{more}")));
        }
        Ok(())
    }

    /// The plan of EXPLAIN is its result. That of PROFILE must not mix with the rows in a script's output.
    fn print_plan(&mut self, explains: bool, columns: &[String], rows: Vec<Vec<Value>>) -> io::Result<()> {
        let is_result = self.format == Format::Table || explains;
        match &mut self.relay {
            None if is_result => Printer::new(Format::Table, Look::of(&io::stdout()), io::stdout()).take(columns, rows),
            None => Printer::new(Format::Table, Look::default(), io::stderr()).take(columns, rows),
            Some(relay) if is_result => relay.take(columns, rows),
            Some(relay) => {
                let mut table = Vec::new();
                Printer::new(Format::Table, Look::default(), &mut table).take(columns, rows)?;
                relay.send(Output::Message(format!("the plan\n{}", String::from_utf8_lossy(&table).trim_end())));
                Ok(())
            }
        }
    }

    /// Call at the end of a script: an open transaction is an error.
    pub fn finish(&mut self) -> Result<(), Failure> {
        if !self.client.in_transaction() {
            return Ok(());
        }
        let _ = self.client.rollback(); // otherwise the end of the connection does it
        let failure = Failure::Usage("the transaction was rolled back: :commit is missing".to_owned());
        self.report(&failure, "", &[]);
        Err(failure)
    }
}

/// Passes rows to the printer or the relay.
struct Shown<'a> {
    target: &'a mut dyn Rows,
    has_columns: bool,
    /// EXPLAIN: there are columns but no rows.
    explains: bool,
}

impl Rows for Shown<'_> {
    fn take(&mut self, columns: &[String], rows: Vec<Vec<Value>>) -> io::Result<()> {
        self.has_columns = !columns.is_empty();
        if self.explains { Ok(()) } else { self.target.take(columns, rows) }
    }
}
