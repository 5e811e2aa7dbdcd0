//! The threads that run the script. Each has its own connection, and takes one database after another.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::SyncSender;

use crate::bolt::client::{Client, SYSTEM};
use crate::bolt::failure::Failure;
use crate::shell::commands;
use crate::shell::relay::{Output, Relay};
use crate::shell::session::Session;

use super::Job;
use super::progress::Outcome;

/// What a worker tells the thread that prints. A number is a position in the list of databases.
pub enum Event {
    Output(usize, Output),
    Ended(usize, Outcome),
    /// A remark of a client, such as its reason for waiting.
    Remark(String),
    /// No further database can be reached.
    Lost(Failure),
}

/// Hands out each database once, in order.
pub struct Queue {
    length: usize,
    next: AtomicUsize,
    closed: AtomicBool,
}

impl Queue {
    pub fn new(length: usize) -> Queue {
        Queue { length, next: AtomicUsize::new(0), closed: AtomicBool::new(false) }
    }

    /// No further database begins. Those that have begun go on.
    pub fn close(&self) {
        self.closed.store(true, Ordering::Relaxed);
    }

    pub fn is_closed(&self) -> bool {
        self.closed.load(Ordering::Relaxed)
    }

    fn take(&self) -> Option<usize> {
        if self.is_closed() {
            return None;
        }
        Some(self.next.fetch_add(1, Ordering::Relaxed)).filter(|at| *at < self.length)
    }
}

/// Waits for a leader as long as a statement would.
pub fn reach_leader(client: &mut Client) -> Result<(), Failure> {
    SYSTEM.clone_into(&mut client.database);
    client.begin()?;
    client.rollback()
}

pub fn work(mut client: Client, job: &Job, databases: &[String], queue: &Queue, events: &SyncSender<Event>) {
    while let Some(at) = queue.take() {
        client.database.clone_from(&databases[at]);
        // A new session, so that no parameter and no failed transaction passes from one database to the next.
        let mut session = Session::new(client, Some(job.format), false);
        let sender = events.clone();
        session.relay = Some(Relay(Box::new(move |output| drop(sender.send(Event::Output(at, output))))));
        session.fail_at_end = job.fail_at_end;
        let result = run(&mut session, job);
        let outcome = match &result {
            _ if session.lost_commit => Outcome::Unknown,
            Err(Failure::Interrupted) => Outcome::Cancelled,
            Ok(()) if !session.failed => Outcome::Succeeded,
            _ => Outcome::Failed,
        };
        client = session.client;
        if client.in_transaction() {
            let _ = client.rollback(); // otherwise the end of the connection does it
        }
        let _ = events.send(Event::Ended(at, outcome));
        // Without this check, each remaining database would wait for a cluster that is gone, or repeat a refused login.
        let lost = match result {
            Err(failure) if failure.is_login() => Some(failure),
            _ if outcome == Outcome::Succeeded || queue.is_closed() || !session.lost_contact => None,
            _ => reach_leader(&mut client).err().filter(|failure| !matches!(failure, Failure::Interrupted)),
        };
        if let Some(failure) = lost {
            queue.close();
            let _ = events.send(Event::Lost(failure));
        }
    }
}

/// The session has reported the error.
fn run(session: &mut Session, job: &Job) -> Result<(), Failure> {
    commands::set_each_parameter(session, &job.parameters)?;
    session.run_pieces(job.pieces.iter().cloned().map(Ok), &job.script_name)?;
    session.finish()
}
