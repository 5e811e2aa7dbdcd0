//! `--databases`: runs one script in many databases. Workers run it, and the main thread prints all that they report.

pub mod check;
mod pattern;
mod progress;
mod results;
mod worker;

use std::collections::HashSet;
use std::io;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use crate::bolt::client::{Client, Rows, SYSTEM};
use crate::bolt::failure::Failure;
use crate::bolt::value::Value;
use crate::print::message;
use crate::print::output::{Format, Printer};
use crate::print::text::printable;
use crate::shell::relay::Output;
use crate::shell::session::remark;
use crate::statement::Piece;
use crate::style::{BOLD, DIM, Look};
use crate::terminal::{INTERRUPTED, Interruptible};

use progress::Progress;
use results::Results;
use worker::{Event, Queue};

/// Enough to overlap the waits for commits, and few enough to leave the server's workers to its other clients.
const WORKERS: usize = 8;
/// Cancels the statement of each worker. They cannot share a flag, because a client clears the flag that it obeys.
static CANCELLED: [AtomicBool; WORKERS] = [const { AtomicBool::new(false) }; WORKERS];
const GLANCE: Duration = Duration::from_millis(50); // how often Ctrl-C is checked

/// What is run in each database.
pub struct Job {
    pub pieces: Vec<Piece>,
    pub script_name: String,
    /// Each as it would follow `:param`.
    pub parameters: Vec<String>,
    pub fail_at_end: bool,
    pub format: Format,
}

/// The sorted names of the databases that match, among those that the user may see.
pub fn find(client: &mut Client, patterns: &[String]) -> Result<Vec<String>, Failure> {
    SYSTEM.clone_into(&mut client.database);
    if !client.allow_stale {
        worker::reach_leader(client)?; // a member that is cut off would answer, and might omit the newest databases
    }
    let mut rows: Vec<Vec<Value>> = Vec::new();
    let statement = "SHOW DATABASES YIELD name, type WHERE type = 'standard'";
    client.run_internal(statement, &Value::Map(vec![]), &mut rows)?;
    let names = rows.iter().filter_map(|row| row.first()?.as_text().map(str::to_owned)).collect();
    pattern::choose(patterns, names).map_err(|pattern| {
        Failure::Usage(format!(
            "no database matches '{pattern}'\nHint: SHOW DATABASES lists those that you may see. The wildcards are * \
             and ?, and aliases, composite databases and system never match"
        ))
    })
}

/// `--dry-run`.
pub fn list(databases: &[String], format: Format) -> Result<(), Failure> {
    let rows = databases.iter().map(|name| vec![Value::text(name)]).collect();
    Printer::new(format, Look::of(&io::stdout()), io::stdout()).take(&[results::COLUMN.to_owned()], rows)?;
    remark(&format!("{}; nothing was run", message::count(databases.len() as i64, "databases")));
    Ok(())
}

/// Runs the job in each database, with the login of `client`, and reports all failures.
pub fn run(client: &Client, databases: &[String], job: &Job) -> ExitCode {
    let _interruptible = Interruptible::new();
    let queue = Queue::new(databases.len());
    let (sender, events) = mpsc::sync_channel(WORKERS);
    let mut monitor = Monitor {
        databases,
        queue: &queue,
        progress: Progress::new(databases),
        results: Ok(Results::new(job.format, databases)),
        said: HashSet::new(),
        interrupted: false,
        lost: false,
    };
    remark(&format!("running in {}", message::count(databases.len() as i64, "databases")));
    thread::scope(|scope| {
        for cancelled in CANCELLED.iter().take(databases.len()) {
            let (queue, sender, remarks) = (&queue, sender.clone(), sender.clone());
            let client = client.another_with(cancelled, move |text| drop(remarks.send(Event::Remark(text.to_owned()))));
            scope.spawn(move || worker::work(client, job, databases, queue, &sender));
        }
        drop(sender);
        monitor.watch(events);
    });
    monitor.finish()
}

/// Prints what the workers report, and stops them when there is a reason to.
struct Monitor<'a> {
    databases: &'a [String],
    queue: &'a Queue,
    progress: Progress<'a>,
    /// After an error, further rows are dropped.
    results: io::Result<Results>,
    /// The remarks and notifications that are not to be repeated for other databases.
    said: HashSet<String>,
    /// Ctrl-C has been pressed.
    interrupted: bool,
    /// The cluster cannot be reached any more, or refuses the login.
    lost: bool,
}

impl Monitor<'_> {
    /// Returns when all workers have ended.
    fn watch(&mut self, events: Receiver<Event>) {
        loop {
            if INTERRUPTED.swap(false, Ordering::Relaxed) {
                self.interrupt();
            }
            self.progress.show();
            match events.recv_timeout(GLANCE) {
                Ok(Event::Output(at, output)) => self.print(&self.databases[at], output),
                Ok(Event::Ended(at, outcome)) => self.progress.record(at, outcome),
                Ok(Event::Remark(text)) => {
                    if self.said.insert(text.clone()) {
                        self.progress.say(&Look::of(&io::stderr()).paint(DIM, &printable(&text)));
                    }
                }
                Ok(Event::Lost(failure)) => {
                    if !std::mem::replace(&mut self.lost, true) {
                        self.progress.say(&printable(&format!("no further database begins: {failure}")));
                    }
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }

    /// The first Ctrl-C leaves no database with half of the script.
    fn interrupt(&mut self) {
        self.queue.close();
        if std::mem::replace(&mut self.interrupted, true) {
            CANCELLED.iter().for_each(|cancelled| cancelled.store(true, Ordering::Relaxed));
        } else {
            self.progress.say("interrupted: waiting for the databases that have begun; Ctrl-C again cancels them");
        }
    }

    fn print(&mut self, database: &str, output: Output) {
        let texts = match output {
            Output::Rows(columns, rows) => return self.print_rows(database, columns, rows),
            Output::Message(text) => vec![text],
            Output::Summary(summary, statement) => {
                message::notifications(&summary, &statement, Look::of(&io::stderr()).after(database), &mut self.said)
            }
        };
        for text in texts {
            self.progress.say(&format!("{}: {text}", Look::of(&io::stderr()).paint(BOLD, &printable(database))));
        }
    }

    fn print_rows(&mut self, database: &str, columns: Vec<String>, rows: Vec<Vec<Value>>) {
        let Ok(results) = &mut self.results else { return };
        self.progress.hide();
        if let Err(error) = results.take(database, columns, rows) {
            self.queue.close();
            self.results = Err(error);
        }
    }

    fn finish(mut self) -> ExitCode {
        self.progress.hide();
        let mut succeeded = self.progress.all_succeeded();
        match self.results.and_then(Results::finish) {
            Ok(()) => {}
            // The reader has enough, for example `| head`, and no database was left out for that.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe && succeeded => {}
            Err(error) => {
                let failure = Failure::Usage(format!("the results cannot be written: {error}"));
                self.progress.say(&message::failure(&failure, "", Look::of(&io::stderr())));
                succeeded = false;
            }
        }
        self.progress.sum_up(self.queue.is_closed() && !succeeded);
        match (self.interrupted, succeeded, self.lost) {
            (true, ..) => ExitCode::from(130),
            (_, true, _) => ExitCode::SUCCESS,
            (.., true) => ExitCode::from(3),
            _ => ExitCode::FAILURE,
        }
    }
}
