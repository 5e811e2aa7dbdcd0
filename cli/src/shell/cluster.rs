//! `:cluster`: the health of all members, as one of them sees it.

use std::io::{self, IsTerminal, Write};

use crate::bolt::client::Rows;
use crate::bolt::connection::{Connection, Login};
use crate::bolt::failure::Failure;
use crate::bolt::target::Address;
use crate::bolt::value::Value;
use crate::print::message::wrap;
use crate::print::output::{Format, Printer};
use crate::print::text::{cell, printable};
use crate::style::{BOLD, DIM, Look, RED, YELLOW};
use crate::terminal::Keys;

use super::manual;
use super::session::Session;

const COLUMNS: [&str; 14] = [
    "member",
    "address",
    "role",
    "health",
    "since",
    "applied",
    "lag",
    "reason",
    "zone",
    "round_trip_ms",
    "fsync_ms",
    "problems",
    "headline",
    "version",
];
/// Columns keep their positions in all releases.
const QUESTION: &str = "CALL db.bolt.listRaftHealth()";
/// The positions of COLUMNS in the answer. The address takes two: host and port.
const POSITIONS: [usize; 15] = [0, 1, 2, 5, 6, 7, 10, 11, 12, 14, 16, 17, 18, 20, 21];
/// The format `table` splits COLUMNS into two tables, because one table would be too wide for most terminals.
const TABLES: [&[usize]; 2] = [&[0, 1, 2, 3, 4, 5, 6], &[0, 8, 9, 10, 13]];
/// Tables show these three of COLUMNS as lines of text.
const REASON: usize = 7;
const PROBLEMS: usize = 11;
const HEADLINE: usize = 12;
const REFRESH_MS: u16 = 1000;

/// Keeps its connection between refreshes, and turns to another member when that fails.
struct Watch {
    login: Login,
    known: Vec<Address>,
    connection: Option<Connection>,
    /// On the member that has answered last.
    manual_url: Option<String>,
}

impl Watch {
    fn ask(&mut self) -> Result<Vec<Vec<Value>>, Failure> {
        let mut failure = Failure::Connection("no member answers".to_owned());
        let asked_before = self.connection.as_ref().map(|connection| connection.address.clone());
        let fresh = self.known.iter().map(|address| Connection::open(address, &self.login, false));
        for opened in self.connection.take().map(Ok).into_iter().chain(fresh) {
            match opened.and_then(|mut connection| Ok((connection.ask(QUESTION)?, connection))) {
                Ok((rows, mut connection)) => {
                    if asked_before.as_ref() != Some(&connection.address) {
                        self.manual_url = manual::url_on(&mut connection);
                    }
                    self.connection = Some(connection);
                    return Ok(rows);
                }
                Err(Failure::Connection(_)) => {}
                Err(refusal) => failure = refusal,
            }
        }
        Err(failure)
    }

    /// One row of COLUMNS for each member.
    fn look(&mut self) -> Result<Vec<Vec<Value>>, Failure> {
        let mut rows = self.ask()?;
        for row in &mut rows {
            *row = POSITIONS.iter().map(|&at| row.get(at).cloned().unwrap_or(Value::Null)).collect();
            if let Value::Structure(_, since) = &mut row[5] {
                if let Some(nanoseconds) = since.get_mut(1) {
                    *nanoseconds = Value::Integer(0);
                }
            }
            let [_, Value::Text(host), Value::Integer(port), ..] = row.as_slice() else { continue };
            let address = Address { host: host.clone(), port: u16::try_from(*port).unwrap_or_default() };
            row.splice(1..3, [Value::Text(address.to_string())]);
            if !self.known.contains(&address) {
                self.known.push(address);
            }
        }
        Ok(rows)
    }
}

fn select<T: Clone>(row: &[T], positions: &[usize]) -> Vec<T> {
    positions.iter().map(|&at| row[at].clone()).collect()
}

/// Writes the headline and the cluster's problems.
fn write_problems(rows: &[Vec<Value>], manual_url: Option<&str>, look: Look, out: &mut impl Write) -> io::Result<()> {
    let Some(headline) = rows.first().and_then(|row| row[HEADLINE].as_text()) else { return Ok(()) };
    writeln!(out, "{}", look.paint(BOLD, &wrap(headline, 0, look)))?;
    let mut problems = Vec::new();
    for problem in rows.iter().flat_map(|row| row[PROBLEMS].items()) {
        if !problems.contains(&problem) {
            problems.push(problem); // a problem of the whole cluster is in every row
        }
    }
    problems.sort_by_key(|problem| problem.get("severity").and_then(Value::as_text) != Some("critical"));
    for problem in &problems {
        let field = |key| problem.get(key).map(cell).unwrap_or_default();
        let member = problem.get("node_id").and_then(Value::as_integer);
        let place = member.map(|id| format!(" on member {id}")).unwrap_or_default();
        let (colour, label) = if field("severity") == "critical" { (RED, "critical: ") } else { (YELLOW, "warning: ") };
        let text =
            format!("{}{place} since {}: {}. {}.", field("kind"), field("since"), field("cause"), field("remedy"));
        writeln!(out, "{}{}", look.paint(colour, label), wrap(&text, label.len(), look))?;
    }
    match manual_url {
        Some(url) if !problems.is_empty() => writeln!(out, "See {}operate/health.html#problems", printable(url)),
        _ => Ok(()),
    }
}

fn write_status(
    columns: &[String],
    rows: &[Vec<Value>],
    manual_url: Option<&str>,
    look: Look,
    out: &mut impl Write,
) -> io::Result<()> {
    for table in TABLES {
        let cells = rows.iter().map(|row| select(row, table)).collect();
        Printer::new(Format::Table, look, &mut *out).take(&select(columns, table), cells)?;
        writeln!(out)?;
    }
    for row in rows.iter().filter(|row| row[REASON].as_text().is_some()) {
        let label = format!("member {}: ", cell(&row[0]));
        writeln!(out, "{label}{}", wrap(&cell(&row[REASON]), label.len(), look))?;
    }
    write_problems(rows, manual_url, look, out)
}

/// Prints the status once or, in the interactive shell, every second until a key is pressed.
pub fn show(session: &Session) -> Result<(), Failure> {
    let columns = COLUMNS.map(str::to_owned);
    let client = session.client.another();
    let mut watch =
        Watch { login: client.login().clone(), known: client.addresses(), connection: None, manual_url: None };
    watch.login.connect_ms = u64::from(REFRESH_MS);
    if session.format != Format::Table {
        return Ok(session.printer().take(&columns, watch.look()?)?);
    }
    if !session.interactive || !io::stdout().is_terminal() {
        let rows = watch.look()?;
        return Ok(write_status(
            &columns,
            &rows,
            watch.manual_url.as_deref(),
            Look::of(&io::stdout()),
            &mut io::stdout(),
        )?);
    }
    let keys = Keys::new()?;
    let mut lines = 0;
    loop {
        let mut text = Vec::new();
        let look = Look::of(&io::stdout());
        match watch.look() {
            Ok(rows) => write_status(&columns, &rows, watch.manual_url.as_deref(), look, &mut text)?,
            Err(failure) => writeln!(text, "{failure}")?,
        }
        writeln!(text, "{}", look.paint(DIM, "refreshed every second; press any key to stop"))?;
        let up = if lines > 0 { format!("\x1b[{lines}A\x1b[J") } else { String::new() };
        lines = text.iter().filter(|byte| **byte == b'\n').count();
        let mut out = io::stdout().lock();
        out.write_all(up.as_bytes())?;
        out.write_all(&text)?;
        out.flush()?;
        if keys.pressed(REFRESH_MS) {
            return Ok(write!(out, "\x1b[1A\x1b[J")?); // takes the last line back
        }
    }
}
