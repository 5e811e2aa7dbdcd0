//! Runs statements and transactions on a cluster: finds the leader, and retries where that is safe.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use super::connection::{BEGIN, COMMIT, Connection, DISCARD, Login, PULL, ROLLBACK, RUN, Reply};
use super::failure::Failure;
use super::target::{Address, Target};
use super::value::Value;
use crate::statement::{Kind, tokens};

const REPEAT_TIME: Duration = Duration::from_secs(30); // as in the official drivers
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);
const SILENT_TIME: Duration = Duration::from_secs(1); // after that the user is told the reason
const SEARCH_TIME: Duration = Duration::from_secs(2); // for members that may be down
static NEVER: AtomicBool = AtomicBool::new(false);
const BATCH_ROWS: i64 = 1000;
/// Has no graph, and is open to every user.
pub const SYSTEM: &str = "system";

/// Receives the rows of a statement, in one or more batches; the last one may be empty.
pub trait Rows {
    fn take(&mut self, columns: &[String], rows: Vec<Vec<Value>>) -> io::Result<()>;
}

impl Rows for Vec<Vec<Value>> {
    fn take(&mut self, _: &[String], rows: Vec<Vec<Value>>) -> io::Result<()> {
        self.extend(rows);
        Ok(())
    }
}

pub struct Client {
    target: Target,
    login: Login,
    /// Empty: the user's home database.
    pub database: String,
    /// While there is no leader, a statement that only reads may miss the newest writes.
    pub allow_stale: bool,
    members: Vec<Address>, // from the latest routing table
    connection: Option<Connection>,
    bookmark: Option<String>,
    in_transaction: bool,
    /// The running statement is the shell's own.
    is_internal: bool,
    /// The last search for the leader has found it.
    found_leader: bool,
    /// Tells the user why a statement takes long, or that its result may be old.
    remark: Box<dyn Fn(&str) + Send>,
}

/// The transaction that a statement runs in.
#[derive(Clone, Copy, PartialEq)]
enum Mode {
    /// Its own explicit transaction: if the connection is lost before COMMIT is sent, nothing has happened.
    Managed,
    /// Autocommit, for the few statements that cannot run in an explicit transaction.
    Autocommit,
    /// Its own read-only transaction, on any member: needs no leader, and may miss the newest writes.
    Read,
    /// The transaction that the user has begun.
    Inside,
}

impl Client {
    pub fn new(target: Target, login: Login, database: String, remark: impl Fn(&str) + Send + 'static) -> Client {
        Client {
            target,
            login,
            database,
            allow_stale: false,
            members: vec![],
            connection: None,
            bookmark: None,
            in_transaction: false,
            is_internal: false,
            found_leader: false,
            remark: Box::new(remark),
        }
    }

    pub fn login(&self) -> &Login {
        &self.login
    }

    pub fn set_password(&mut self, password: String) {
        self.login.password = Some(password);
    }

    /// The address of the connected member.
    pub fn address(&self) -> Option<&Address> {
        self.connection.as_ref().map(|connection| &connection.address)
    }

    pub fn in_transaction(&self) -> bool {
        self.in_transaction
    }

    /// Known addresses: the routing table's, then those given by the user.
    pub fn addresses(&self) -> Vec<Address> {
        let given = self.target.addresses.iter().filter(|address| !self.members.contains(address));
        self.members.iter().chain(given).cloned().collect()
    }

    /// A separate client of the same cluster, unaffected by Ctrl-C.
    pub fn another(&self) -> Client {
        self.another_with(&NEVER, |_| {})
    }

    /// A separate client of the same cluster, whose waits end when `interrupted` is set.
    pub fn another_with(&self, interrupted: &'static AtomicBool, remark: impl Fn(&str) + Send + 'static) -> Client {
        let login = Login { interrupted, ..self.login.clone() };
        let mut other = Client::new(self.target.clone(), login, self.database.clone(), remark);
        other.allow_stale = self.allow_stale;
        other.members = self.members.clone();
        other
    }

    /// Opens the first connection. Fails at once if no address answers, but waits for a member that is still starting.
    pub fn start(&mut self) -> Result<(), Failure> {
        self.repeat(|client| {
            let result = client.connect(Mode::Managed);
            let starting = matches!(result, Err(Failure::Server(_)));
            (result, starting)
        })
    }

    /// Connects to the leader or, while there is none, to any member, which can tell why.
    fn connect(&mut self, mode: Mode) -> Result<(), Failure> {
        if self.connection.is_some() {
            return Ok(());
        }
        let (mut reason, mut fenced) = (None, None);
        for address in self.addresses() {
            match self.connect_by(&address, mode) {
                Ok(connection) => {
                    self.connection = Some(connection);
                    return Ok(());
                }
                Err(failure) if failure.is_login() || matches!(failure, Failure::Interrupted) => return Err(failure),
                Err(failure) if failure.is_fenced() => fenced = fenced.or(Some(address)),
                Err(failure) => reason = reason.or(Some(failure)),
            }
        }
        // A fenced member gives no routing table, but an operator has to see its health and may lift the fence.
        if let Some(address) = fenced {
            self.connection = Some(Connection::open(&address, &self.login, false)?);
            return Ok(());
        }
        Err(reason.unwrap_or_else(|| Failure::Connection("no address to connect to".to_owned())))
    }

    fn connect_by(&mut self, address: &Address, mode: Mode) -> Result<Connection, Failure> {
        self.found_leader = false;
        let mut router = Connection::open(address, &self.login, self.target.routing)?;
        if !self.target.routing || mode == Mode::Read {
            return Ok(router);
        }
        let mut writers = self.ask_for_writers(&mut router)?;
        // A member that is cut off names writers that it has no contact with, and that may be down. Any that runs
        // knows better.
        if writers.iter().any(|writer| !self.members.contains(writer)) {
            let Some(other) = first_to_answer(writers, &self.login) else { return Ok(router) };
            router = other;
            writers = self.ask_for_writers(&mut router)?;
        }
        let Some(leader) = writers.iter().find(|writer| self.members.contains(writer)) else { return Ok(router) };
        self.found_leader = true;
        if *leader == router.address {
            return Ok(router);
        }
        match Connection::open(leader, &self.login, true) {
            // The advertised addresses are meant for another network. Without routing this member forwards writes.
            Err(Failure::Connection(_)) if !self.members.contains(address) && router.address == *address => {
                Connection::open(address, &self.login, false)
            }
            opened => opened,
        }
    }

    fn ask_for_writers(&mut self, router: &mut Connection) -> Result<Vec<Address>, Failure> {
        // All databases have the same leader.
        let table = router.route(SYSTEM, &self.bookmarks())?;
        let of_role = |role| table.iter().filter(move |(r, _)| r == role).map(|(_, address)| address.clone());
        self.members = of_role("ROUTE").collect();
        Ok(of_role("WRITE").collect())
    }

    fn bookmarks(&self) -> Value {
        Value::List(self.bookmark.iter().map(|bookmark| Value::text(bookmark)).collect())
    }

    fn extra(&self, mode: Mode) -> Value {
        let access = Value::text(if mode == Mode::Read { "r" } else { "w" });
        let database = if self.database.is_empty() { Value::Null } else { Value::text(&self.database) };
        let metadata =
            if self.is_internal { Value::map([("graft.internal", Value::Boolean(true))]) } else { Value::Null };
        Value::map([("db", database), ("bookmarks", self.bookmarks()), ("mode", access), ("tx_metadata", metadata)])
    }

    /// Runs one statement and returns its summary. Outside the user's transactions it is retried while the cluster
    /// has no leader, unless rows have already been passed on or the outcome is unknown. With `allow_stale`, one
    /// that only reads is answered without a leader.
    pub fn run(&mut self, text: &str, parameters: &Value, rows: &mut dyn Rows) -> Result<Value, Failure> {
        self.run_in(Mode::Managed, text, parameters, rows)
    }

    /// The same, for a read of the shell's own, which the server leaves out of its statistics.
    pub fn run_internal(&mut self, text: &str, parameters: &Value, rows: &mut dyn Rows) -> Result<Value, Failure> {
        self.is_internal = true;
        let result = self.run(text, parameters, rows);
        self.is_internal = false;
        result
    }

    /// The same, for a statement that does less in an explicit transaction.
    pub fn run_autocommit(&mut self, text: &str, parameters: &Value, rows: &mut dyn Rows) -> Result<Value, Failure> {
        self.run_in(Mode::Autocommit, text, parameters, rows)
    }

    fn run_in(
        &mut self,
        mut mode: Mode,
        text: &str,
        parameters: &Value,
        rows: &mut dyn Rows,
    ) -> Result<Value, Failure> {
        if self.in_transaction {
            return self.attempt(Mode::Inside, text, parameters, rows, &mut false);
        }
        let mut may_only_read = self.allow_stale;
        let result = self.repeat(|client| {
            let mut handed_out = false;
            let mut result = client.attempt(mode, text, parameters, rows, &mut handed_out);
            if mode == Mode::Managed && result.as_ref().is_err_and(refuses_transaction) {
                mode = Mode::Autocommit;
                result = client.attempt(mode, text, parameters, rows, &mut handed_out);
            }
            let leaderless = !client.found_leader && result.as_ref().is_err_and(Failure::is_unavailable);
            if leaderless && may_only_read && mode == Mode::Managed && !handed_out {
                match client.attempt(Mode::Read, text, parameters, rows, &mut handed_out) {
                    Err(failure) if needs_write_access(&failure) => may_only_read = false,
                    read => result = read,
                }
                if result.is_ok() {
                    (client.remark)("no leader: this was read from a member that may lack the newest writes");
                }
            } else if leaderless && mode == Mode::Managed && !handed_out && may_ask_for_status(text) {
                // A transaction cannot begin, but the member answers a single statement that is only about itself.
                result = client.attempt(Mode::Autocommit, text, parameters, rows, &mut handed_out);
            }
            (result, !handed_out)
        });
        if !self.allow_stale && result.as_ref().is_err_and(Failure::is_unavailable) {
            (self.remark)("without a leader, --allow-stale reads from a member that may lack the newest writes");
        }
        result
    }

    /// Retries `work` while it fails without effect; `work` also returns whether a retry is allowed.
    fn repeat<T>(&mut self, mut work: impl FnMut(&mut Client) -> (Result<T, Failure>, bool)) -> Result<T, Failure> {
        let begun = Instant::now();
        let (mut pause, mut told, mut renewed) = (FIRST_PAUSE, false, false);
        loop {
            let failure = match work(self) {
                // The next connection reads the token's file again.
                (Err(failure), true) if failure.is_token_expired() && !renewed => {
                    renewed = true;
                    continue;
                }
                (Err(failure), true) if failure.is_repeatable() && begun.elapsed() < REPEAT_TIME => failure,
                (result, _) => return result,
            };
            if failure.is_for_leader() && !self.target.routing {
                return Err(failure); // the same member would refuse again
            }
            if begun.elapsed() > SILENT_TIME && !told {
                (self.remark)(&format!("waiting: {failure}"));
                told = true;
            }
            thread::sleep(pause);
            if self.login.interrupted.swap(false, Ordering::Relaxed) {
                return Err(Failure::Interrupted);
            }
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }

    fn attempt(
        &mut self,
        mode: Mode,
        text: &str,
        parameters: &Value,
        rows: &mut dyn Rows,
        handed_out: &mut bool,
    ) -> Result<Value, Failure> {
        self.connect(mode)?;
        let extra = self.extra(mode);
        let Some(mut connection) = self.connection.take() else { unreachable!("connect() has made one") };
        let result = exchange(&mut connection, mode, extra, text, parameters, rows, handed_out);
        let keep = match &result {
            Ok(summary) => {
                if let Some(bookmark) = summary.get("bookmark").and_then(Value::as_text) {
                    self.bookmark = Some(bookmark.to_owned());
                }
                true
            }
            // Another member may be the leader by now: reconnect.
            Err(failure) if failure.is_repeatable() || matches!(failure, Failure::Unknown(_)) => false,
            Err(failure) if failure.is_token_expired() => false,
            Err(_) => connection.reset().is_ok(),
        };
        if keep {
            self.connection = Some(connection);
        }
        if result.is_err() {
            self.in_transaction = false;
        }
        result
    }

    pub fn begin(&mut self) -> Result<(), Failure> {
        if self.in_transaction {
            return Err(Failure::Usage("a transaction is already open; end it with :commit or :rollback".to_owned()));
        }
        self.repeat(|client| (client.ask(BEGIN, true), true))?;
        self.in_transaction = true;
        Ok(())
    }

    pub fn commit(&mut self) -> Result<(), Failure> {
        self.end(COMMIT)
    }

    pub fn rollback(&mut self) -> Result<(), Failure> {
        self.end(ROLLBACK)
    }

    fn end(&mut self, tag: u8) -> Result<(), Failure> {
        if !self.in_transaction {
            return Err(Failure::Usage("no transaction is open; start one with :begin".to_owned()));
        }
        self.in_transaction = false;
        match self.ask(tag, false) {
            Err(Failure::Connection(reason)) if tag == COMMIT => Err(Failure::Unknown(reason)),
            Err(Failure::Connection(_)) => Ok(()), // the server rolls back when a connection ends
            result => result,
        }
    }

    fn ask(&mut self, tag: u8, with_extra: bool) -> Result<(), Failure> {
        self.connect(Mode::Inside)?;
        let fields = if with_extra { vec![self.extra(Mode::Inside)] } else { vec![] };
        let Some(mut connection) = self.connection.take() else { unreachable!("connect() has made one") };
        connection.send(tag, fields);
        let result = connection.flush().and_then(|_| connection.success());
        match &result {
            Ok(metadata) => {
                if let Some(bookmark) = metadata.get("bookmark").and_then(Value::as_text) {
                    self.bookmark = Some(bookmark.to_owned());
                }
                self.connection = Some(connection);
            }
            Err(failure) if failure.is_repeatable() || failure.is_token_expired() => {}
            Err(_) if connection.reset().is_ok() => self.connection = Some(connection),
            Err(_) => {}
        }
        result.map(drop)
    }
}

/// Logs in at all addresses at once, and keeps the first connection.
fn first_to_answer(addresses: Vec<Address>, login: &Login) -> Option<Connection> {
    let (sender, opened) = mpsc::channel();
    for address in addresses {
        let (sender, login) = (sender.clone(), Login { interrupted: &NEVER, ..login.clone() });
        thread::spawn(move || {
            Connection::open(&address, &login, true).map(|connection| sender.send(connection).is_ok())
        });
    }
    drop(sender);
    opened.recv_timeout(SEARCH_TIME).ok()
}

/// These statements do the same with and without an explicit transaction.
fn may_ask_for_status(text: &str) -> bool {
    let spoken = tokens(text).filter(|token| !matches!(token.kind, Kind::Blank | Kind::Comment));
    let start: String = spoken.take(5).map(|token| token.text.to_ascii_lowercase()).collect();
    ["show", "calldb.bolt.", "calldbms."].iter().any(|prefix| start.starts_with(prefix))
}

fn needs_write_access(failure: &Failure) -> bool {
    refuses_transaction(failure) || matches!(failure, Failure::Server(f) if f.code.ends_with(".AccessMode"))
}

/// True for "CALL { } IN TRANSACTIONS", copies of databases and some procedures, which only run in autocommit mode.
fn refuses_transaction(failure: &Failure) -> bool {
    matches!(failure, Failure::Server(f) if f.detail == "NeedsAutocommit")
}

/// Runs a statement, commits and passes on the rows. The last batch, usually the only one, follows after the commit.
fn exchange(
    connection: &mut Connection,
    mode: Mode,
    extra: Value,
    text: &str,
    parameters: &Value,
    rows: &mut dyn Rows,
    handed_out: &mut bool,
) -> Result<Value, Failure> {
    let batch = || vec![Value::map([("n", Value::Integer(BATCH_ROWS))])];
    let run_extra = if mode == Mode::Autocommit { extra.clone() } else { Value::Map(vec![]) };
    let own_transaction = matches!(mode, Mode::Managed | Mode::Read);
    if own_transaction {
        connection.send(BEGIN, vec![extra]);
    }
    connection.send(RUN, vec![Value::text(text), parameters.clone(), run_extra]);
    connection.send(PULL, batch());
    // An autocommit statement may already have been committed.
    let fate = |failure| match failure {
        Failure::Connection(reason) if mode == Mode::Autocommit => Failure::Unknown(reason),
        other => other,
    };
    connection.flush().map_err(fate)?;
    if own_transaction {
        connection.success()?;
    }
    let header = connection.success().map_err(fate)?;
    let columns: Vec<String> = header.get("fields").unwrap_or(&Value::Null).items().iter().map(name).collect();
    let mut taken = Vec::new();
    let mut closed_output = None;
    let mut summary = loop {
        match connection.receive().map_err(fate)? {
            Reply::Record(row) => taken.push(row),
            Reply::Success(more) if more.get("has_more") == Some(&Value::Boolean(true)) => {
                *handed_out = true;
                match rows.take(&columns, std::mem::take(&mut taken)) {
                    // The reader of the output has enough, but the statement's writes must not be lost for that.
                    Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {
                        closed_output = Some(error);
                        connection.send(DISCARD, vec![Value::map([("n", Value::Integer(-1))])]);
                    }
                    printed => printed.map(|()| connection.send(PULL, batch()))?,
                }
                connection.flush()?;
            }
            Reply::Success(summary) => break summary,
            Reply::Ignored => return Err(Failure::Connection("the server ignored the statement".to_owned())),
        }
    };
    if own_transaction {
        connection.send(COMMIT, vec![]);
        let writes = summary.get("type").and_then(Value::as_text) != Some("r");
        let committed = connection.flush().and_then(|_| connection.success()).map_err(|failure| match failure {
            Failure::Connection(reason) if writes => Failure::Unknown(reason),
            Failure::Interrupted if writes => Failure::Unknown("interrupted".to_owned()),
            other => other,
        })?;
        if let (Value::Map(summary), Some(bookmark)) = (&mut summary, committed.get("bookmark")) {
            summary.push(("bookmark".to_owned(), bookmark.clone()));
        }
    }
    *handed_out = true;
    closed_output.map_or_else(|| rows.take(&columns, taken), Err)?;
    Ok(summary)
}

fn name(value: &Value) -> String {
    value.as_text().unwrap_or("").to_owned()
}
