//! Messages on standard error: errors, notifications and the outcome of a statement.

use std::collections::HashSet;
use std::time::Duration;

use unicode_width::UnicodeWidthStr;

use crate::bolt::failure::{Failure, Position};
use crate::bolt::value::Value;
use crate::statement::Piece;
use crate::style::{BOLD, DIM, Look, RED, YELLOW};

use super::text::printable;

const USUAL_WIDTH: usize = 80;

/// Escapes text and wraps it between words to the terminal's width. `used`: columns already taken in the first line.
/// Further lines are indented, so that no text can pass for a message of its own.
pub fn wrap(text: &str, used: usize, look: Look) -> String {
    let lines = text.split('\n').enumerate().map(|(i, line)| wrap_line(line, if i == 0 { used } else { 2 }, look));
    lines.collect::<Vec<_>>().join("\n  ")
}

fn wrap_line(text: &str, mut used: usize, look: Look) -> String {
    let text = printable(text);
    let Some(width) = look.width else { return text };
    let mut out = String::new();
    for word in text.split_inclusive(' ') {
        if used + word.trim_end().width() > width && used > 2 {
            out.truncate(out.trim_end().len());
            out.push_str("\n  ");
            used = 2;
        }
        out.push_str(word);
        used += word.width();
    }
    out
}

/// The line of the statement with a caret below the position; only an excerpt of a long line.
fn picture(statement: &str, position: Position, look: Look) -> String {
    let Some(line) = statement.lines().nth(position.line - 1) else { return String::new() };
    let number = if statement.lines().nth(1).is_some() { format!("{} ", position.line) } else { String::new() };
    let room = look.width.unwrap_or(USUAL_WIDTH).max(USUAL_WIDTH / 2) - "  │ ……".chars().count() - number.len();
    let (at, length) = (position.column - 1, line.chars().count());
    let begin = if length > room { at.saturating_sub(room / 2).min(length - room) } else { 0 };
    let clean = |c: char| if c.is_control() { ' ' } else { c };
    let shown: String = line.chars().skip(begin).take(room).map(clean).collect();
    let before: String = shown.chars().take(at.saturating_sub(begin)).collect();
    let bar = look.paint(DIM, &format!("  {number}│ "));
    let below = look.paint(DIM, &format!("  {}│ ", " ".repeat(number.len())));
    let (left, blank) = if begin > 0 { ("…", " ") } else { ("", "") };
    let right = if begin + room < length { "…" } else { "" };
    let mark = look.paint(RED, "^");
    format!("\n{bar}{left}{shown}{right}\n{below}{blank}{}{mark}", " ".repeat(before.width()))
}

/// The edit distance, ignoring case.
fn distance(a: &str, b: &str) -> usize {
    let b: Vec<char> = b.to_uppercase().chars().collect();
    let mut row: Vec<usize> = (0..=b.len()).collect();
    for (i, x) in a.to_uppercase().chars().enumerate() {
        let mut corner = std::mem::replace(&mut row[0], i + 1);
        for (j, y) in b.iter().enumerate() {
            let changed = corner + usize::from(x != *y);
            corner = row[j + 1];
            row[j + 1] = changed.min(corner + 1).min(row[j] + 1);
        }
    }
    row[b.len()]
}

/// The likely correction for "Invalid input 'RETRN': expected 'MATCH', 'RETURN' ...".
fn meant(message: &str) -> Option<&str> {
    let (typed, rest) = message.strip_prefix("Invalid input '")?.split_once("': expected ")?;
    let words = rest.split('\'').skip(1).step_by(2).filter(|word| word.len() > 2);
    words.min_by_key(|word| distance(typed, word)).filter(|word| (1..=2).contains(&distance(typed, word)))
}

fn hint(failure: &Failure) -> Option<String> {
    let Failure::Server(server) = failure else { return None };
    let text = match server.code.as_str() {
        "Neo.ClientError.Statement.ParameterMissing" => ":param NAME => VALUE sets a parameter",
        "Neo.ClientError.Cluster.NotALeader" => "bolt:// uses a single member; neo4j:// finds the leader",
        "Neo.ClientError.Security.TokenExpired" => "get a new token; one in --token-file is taken up without a restart",
        "Neo.ClientError.Procedure.ProcedureNotFound" => "SHOW PROCEDURES lists them",
        "Neo.ClientError.Database.DatabaseNotFound" => {
            "SHOW DATABASES lists them, SHOW DROPPED DATABASES those that can come back"
        }
        "Neo.TransientError.General.DatabaseUnavailable" if !server.is_closed_database() => {
            ":cluster shows which members answer"
        }
        "Neo.DatabaseError.Transaction.TransactionCommitFailed" => "check whether the change is in the graph",
        _ if server.detail == "NeedsUserDatabase" => ":use DATABASE chooses one",
        _ if server.detail == "UnknownFunction" => "SHOW FUNCTIONS lists them",
        _ => return meant(&server.message).map(|word| format!("did you mean {}?", printable(word))),
    };
    Some(text.to_owned())
}

/// A hint of the server replaces the shell's own.
pub fn failure(failure: &Failure, statement: &str, look: Look) -> String {
    let whole = failure.to_string();
    let (words, servers_hint) = match whole.split_once("\nHint: ") {
        Some((words, hint)) => (words, Some(hint.to_owned())),
        None => (whole.as_str(), None),
    };
    let mut text = look.paint(RED, "error: ") + &wrap(words, "error: ".len(), look);
    if let Failure::Server(server) = failure {
        if let Some(position) = server.position {
            text += &picture(statement, position, look);
        }
        text += &format!("\n  {}", look.paint(DIM, &server.code));
    }
    if let Some(hint) = servers_hint.or_else(|| hint(failure)) {
        text += &format!("\n  {} {}", look.paint(BOLD, "hint:"), wrap(&hint, "  hint: ".len(), look));
    }
    text
}

/// The line of the error's position, or else that on which the statement begins.
pub fn place_in_script(failure: &Failure, piece: &Piece, name: &str) -> String {
    let within = match failure {
        Failure::Server(server) => server.position.map_or(0, |position| position.line - 1),
        _ => 0,
    };
    format!("  at line {} of {}", piece.line + within, printable(name))
}

pub fn formula(cell: &str, look: Look) -> String {
    let words = format!("a spreadsheet would run formulas such as {cell}; for one, use --spreadsheet");
    look.paint(YELLOW, "warning: ") + &wrap(&words, "warning: ".len(), look)
}

/// Texts of the notifications. Newer servers send them as GQL statuses, among which are also plain successes.
/// `seen`: what is not to be said again. A note counts by its kind, a warning also by its words.
pub fn notifications(summary: &Value, statement: &str, look: Look, seen: &mut HashSet<String>) -> Vec<String> {
    let items = summary.get("statuses").or_else(|| summary.get("notifications")).unwrap_or(&Value::Null).items();
    let mut texts: Vec<String> = Vec::new();
    for item in items {
        let record = item.get("diagnostic_record").unwrap_or(&Value::Null);
        let Some(code) = item.get("neo4j_code").or_else(|| item.get("code")).and_then(Value::as_text) else { continue };
        let severity = record.get("_severity").or_else(|| item.get("severity")).and_then(Value::as_text);
        let description = item.get("description").and_then(Value::as_text).unwrap_or("");
        let (label, words) = if severity == Some("WARNING") { ("warning: ", description) } else { ("note: ", "") };
        if !seen.insert(format!("{code} {words}")) {
            continue;
        }
        let place = record.get("_position").or_else(|| item.get("position")).and_then(Position::from_value);
        let shown = place.map(|position| picture(statement, position, look)).unwrap_or_default();
        texts.push(format!(
            "{}{}{shown}\n  {}",
            look.paint(YELLOW, label),
            wrap(description, label.len(), look),
            look.paint(DIM, code)
        ));
    }
    texts
}

pub fn count(n: i64, plural: &str) -> String {
    let noun = match plural {
        _ if n != 1 => plural,
        "properties" => "property",
        "indexes" => "index",
        _ => plural.trim_end_matches('s'),
    };
    format!("{n} {noun}")
}

pub fn time(took: Duration) -> String {
    match took.as_millis() {
        0 => "under 1 ms".to_owned(),
        ms @ 1..=9_999 => format!("{ms} ms"),
        _ => format!("{:.1} s", took.as_secs_f64()),
    }
}

/// For example "2 rows, 1 node created, 3 ms". `rows`: None for a statement without columns.
pub fn outcome(summary: &Value, rows: Option<usize>, took: Duration) -> String {
    let mut parts: Vec<String> =
        rows.iter().map(|n| if *n == 0 { "no rows".to_owned() } else { count(*n as i64, "rows") }).collect();
    if let Some(Value::Map(counters)) = summary.get("stats") {
        for (name, value) in counters {
            if let (Some((noun, done)), Value::Integer(n)) = (name.split_once('-'), value) {
                parts.push(match noun {
                    "system" => count(*n, "system updates"),
                    _ => format!("{} {done}", count(*n, noun)),
                });
            }
        }
    }
    if parts.is_empty() {
        parts.push("done".to_owned());
    }
    parts.push(time(took));
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bolt::failure::ServerFailure;

    fn server(message: &str, line: usize, column: usize) -> Failure {
        let position = Some(Position { line, column });
        Failure::Server(ServerFailure {
            code: "Neo.X".to_owned(),
            detail: String::new(),
            message: message.to_owned(),
            position,
        })
    }

    #[test]
    fn the_place_is_marked_below_its_line() {
        let text = failure(&server("No.", 2, 10), "MATCH (n)\nRETURN 'é' x", Look::default());
        assert_eq!(text, "error: No.\n  2 │ RETURN 'é' x\n    │          ^\n  Neo.X");
        let long = format!("RETURN {}, m", "1, ".repeat(100));
        let text = failure(&server("No.", 1, long.len()), &long, Look::default());
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines[1].chars().position(|c| c == 'm'), lines[2].chars().position(|c| c == '^'));
    }

    #[test]
    fn a_slip_of_the_finger_is_understood() {
        assert_eq!(meant("Invalid input 'retrn': expected ';', 'MATCH', 'RETURN' or an operator"), Some("RETURN"));
        assert_eq!(meant("Invalid input 'xyz': expected 'MATCH' or 'SET'"), None);
    }

    #[test]
    fn messages_are_broken_between_words() {
        let look = Look { colour: false, width: Some(12) };
        assert_eq!(wrap("one two three four", 7, look), "one\n  two three\n  four");
        assert_eq!(wrap("one:\ntwo\rthree", 7, Look::default()), "one:\n  two\\rthree");
    }

    #[test]
    fn the_outcome_counts_in_words() {
        let counters = [("nodes-created", Value::Integer(1)), ("properties-set", Value::Integer(2))];
        let summary = Value::map([("stats", Value::map(counters))]);
        assert_eq!(outcome(&summary, None, Duration::from_millis(3)), "1 node created, 2 properties set, 3 ms");
        assert_eq!(outcome(&Value::Null, Some(1), Duration::from_secs(12)), "1 row, 12.0 s");
    }
}
