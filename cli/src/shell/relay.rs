//! Passes a session's output on, so that the sessions of several databases can share one terminal.

use std::io;

use crate::bolt::client::Rows;
use crate::bolt::value::Value;

/// What a session would otherwise print itself.
pub enum Output {
    /// One batch of a result, with the names of its columns.
    Rows(Vec<String>, Vec<Vec<Value>>),
    /// A text for standard error.
    Message(String),
    /// The summary of a statement, which contains its notifications, and the statement's text.
    Summary(Value, String),
}

/// Receives the output. It may block until earlier output has been printed.
pub struct Relay(pub Box<dyn Fn(Output)>);

impl Relay {
    pub fn send(&self, output: Output) {
        (self.0)(output);
    }
}

impl Rows for Relay {
    fn take(&mut self, columns: &[String], rows: Vec<Vec<Value>>) -> io::Result<()> {
        if !columns.is_empty() {
            self.send(Output::Rows(columns.to_vec(), rows));
        }
        Ok(())
    }
}
