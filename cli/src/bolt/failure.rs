//! Errors of statements and connections.

use std::fmt;
use std::io;

use super::value::Value;

/// A place in a statement; lines and columns count from 1, columns in characters.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Position {
    pub line: usize,
    pub column: usize,
}

impl Position {
    /// From the position map of a notification.
    pub fn from_value(value: &Value) -> Option<Position> {
        let number = |key| value.get(key).and_then(Value::as_integer).filter(|n| *n > 0);
        Some(Position { line: number("line")? as usize, column: number("column")? as usize })
    }
}

/// A FAILURE of the server.
#[derive(Clone, Debug)]
pub struct ServerFailure {
    pub code: String,
    /// Tells apart the failures of one code, such as "DatabaseStopped". May be empty.
    pub detail: String,
    pub message: String,
    pub position: Option<Position>,
}

#[derive(Debug)]
pub enum Failure {
    Server(ServerFailure),
    /// No connection, or a lost one; the statement had no effect.
    Connection(String),
    /// The connection was lost during the commit: it is unknown whether the statement took effect.
    Unknown(String),
    /// The user pressed Ctrl-C.
    Interrupted,
    /// A shell command was used incorrectly.
    Usage(String),
    /// Writing to standard output, or reading a file, failed.
    Io(io::Error),
}

impl ServerFailure {
    pub fn from_metadata(metadata: &Value) -> ServerFailure {
        let text = |key| metadata.get(key).and_then(Value::as_text);
        let message = text("message").unwrap_or("The server gives no reason.");
        let (words, position) = split_position(message);
        let detail = metadata.get("diagnostic_record").and_then(|record| record.get("_detail"));
        ServerFailure {
            code: text("neo4j_code").or(text("code")).unwrap_or("Neo.DatabaseError.General.UnknownError").to_owned(),
            detail: detail.and_then(Value::as_text).unwrap_or_default().to_owned(),
            message: words.to_owned(),
            position,
        }
    }

    /// The statement had no effect and a retry may succeed; the rule of the official drivers, with one exception.
    fn is_repeatable(&self) -> bool {
        (self.code.starts_with("Neo.TransientError.") && !self.is_closed_database()) || self.is_for_leader()
    }

    /// The database is stopped, or not complete. The code is that of a missing leader, but waiting will not help.
    pub fn is_closed_database(&self) -> bool {
        matches!(self.detail.as_str(), "DatabaseStopped" | "DatabaseIncomplete")
    }

    fn is_for_leader(&self) -> bool {
        self.code == "Neo.ClientError.Cluster.NotALeader"
            || self.code == "Neo.ClientError.General.ForbiddenOnReadOnlyDatabase"
    }
}

impl Failure {
    pub fn is_repeatable(&self) -> bool {
        match self {
            Failure::Server(failure) => failure.is_repeatable(),
            Failure::Connection(_) => true,
            _ => false,
        }
    }

    /// Only the leader can run the statement.
    pub fn is_for_leader(&self) -> bool {
        matches!(self, Failure::Server(failure) if failure.is_for_leader())
    }

    /// The member cannot serve the statement at the moment, as when it has no leader.
    pub fn is_unavailable(&self) -> bool {
        matches!(self, Failure::Server(failure) if failure.code.ends_with(".DatabaseUnavailable") && !failure.is_closed_database())
    }

    /// The transaction may have been committed in spite of the error.
    pub fn is_outcome_unknown(&self) -> bool {
        match self {
            Failure::Server(failure) => failure.code.ends_with(".TransactionCommitFailed"),
            other => matches!(other, Failure::Unknown(_) | Failure::Interrupted),
        }
    }

    pub fn is_fenced(&self) -> bool {
        matches!(self, Failure::Server(failure) if failure.detail == "Fenced")
    }

    pub fn is_unknown_database(&self) -> bool {
        matches!(self, Failure::Server(failure) if failure.code.ends_with(".DatabaseNotFound"))
    }

    /// The connection is of no more use; a new one with a renewed token is.
    pub fn is_token_expired(&self) -> bool {
        matches!(self, Failure::Server(failure) if failure.code.ends_with(".TokenExpired"))
    }

    /// The user, password or token is wrong, or there were too many attempts.
    pub fn is_login(&self) -> bool {
        let is_login = |code: &str| code.starts_with("Neo.ClientError.Security.") && !code.ends_with(".Forbidden");
        matches!(self, Failure::Server(failure) if is_login(&failure.code))
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Failure {
        Failure::Io(error)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::Server(failure) => write!(f, "{}", failure.message),
            Failure::Connection(text) | Failure::Usage(text) => write!(f, "{text}"),
            Failure::Unknown(text) => {
                write!(f, "{text} before the server could tell whether the statement took effect")
            }
            Failure::Interrupted => write!(f, "interrupted"),
            Failure::Io(error) => write!(f, "{error}"),
        }
    }
}

/// Server messages with a position end with " (line 1, column 8 (offset: 7))" and an excerpt.
fn split_position(message: &str) -> (&str, Option<Position>) {
    let found = message.rfind(" (line ").and_then(|at| {
        let (line, rest) = message[at + 7..].split_once(", column ")?;
        let (column, _) = rest.split_once(" (offset: ")?;
        Some((&message[..at], Position { line: line.parse().ok()?, column: column.parse().ok()? }))
    });
    match found {
        Some((words, position)) => (words, Some(position)),
        None => (message, None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_place_is_taken_from_the_message() {
        let message = "Invalid input 'X' (line 2, column 3 (offset: 9))\n\"  X\"\n   ^";
        assert_eq!(split_position(message), ("Invalid input 'X'", Some(Position { line: 2, column: 3 })));
        assert_eq!(split_position("no (line here"), ("no (line here", None));
    }
}
