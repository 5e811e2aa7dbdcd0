//! One Bolt connection: handshake, login, messages. Supports Bolt 4.4, 5.0 to 5.8 and 6.1.
//! Source: https://neo4j.com/docs/bolt/current/bolt/message/

use std::collections::VecDeque;
use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use super::failure::{Failure, ServerFailure};
use super::target::{Address, Security};
use super::tls::{Identity, Stream, certificate_refusal};
use super::token::Token;
use super::value::Value;

const SEND_TIME: Duration = Duration::from_secs(5);
pub const CONNECT_MS: u64 = 5000;
const LOGIN_TIME: Duration = Duration::from_secs(20); // a busy server queues logins
const RESET_TIME: Duration = Duration::from_secs(5);
const GLANCE: Duration = Duration::from_millis(50); // how often Ctrl-C is checked while waiting
const LONGEST_CHUNK: usize = 0xFFFF;

/// The magic number, then proposals {0, range, minor, major}: 6.1, 5.8 to 5.0, and 4.4.
const HANDSHAKE: [u8; 20] = [0x60, 0x60, 0xB0, 0x17, 0, 0, 1, 6, 0, 8, 8, 5, 0, 0, 4, 4, 0, 0, 0, 0];

pub const BEGIN: u8 = 0x11;
pub const COMMIT: u8 = 0x12;
pub const ROLLBACK: u8 = 0x13;
pub const RUN: u8 = 0x10;
pub const DISCARD: u8 = 0x2F;
pub const PULL: u8 = 0x3F;
const HELLO: u8 = 0x01;
const GOODBYE: u8 = 0x02;
const LOGON: u8 = 0x6A;
const RESET: u8 = 0x0F;
const ROUTE: u8 = 0x66;

/// Credentials and connection settings.
#[derive(Clone)]
pub struct Login {
    pub user: String,
    /// None: for a server without logins. Others refuse that, and count no failed attempt.
    pub password: Option<String>,
    /// With it, user and password are not used.
    pub token: Option<Token>,
    pub security: Security,
    pub identity: Option<Identity>,
    /// Time limit for connecting.
    pub connect_ms: u64,
    /// Set by Ctrl-C; ends any wait.
    pub interrupted: &'static AtomicBool,
}

impl Login {
    fn credentials(&self) -> Result<Value, Failure> {
        if let Some(token) = &self.token {
            let text = token.read().map_err(Failure::Usage)?;
            return Ok(Value::map([("scheme", Value::text("bearer")), ("credentials", Value::Text(text))]));
        }
        Ok(Value::map([
            ("scheme", Value::text(if self.password.is_some() { "basic" } else { "none" })),
            ("principal", Value::text(&self.user)),
            ("credentials", Value::text(self.password.as_deref().unwrap_or_default())),
        ]))
    }

    /// Adds where a refused token came from: it may be a forgotten variable.
    fn explain(&self, mut failure: Failure) -> Failure {
        if let (true, Some(token), Failure::Server(server)) = (failure.is_login(), &self.token, &mut failure) {
            server.message = format!("the login with {token} was refused: {}", server.message);
        }
        failure
    }
}

pub enum Reply {
    Record(Vec<Value>),
    Success(Value),
    Ignored,
}

pub struct Connection {
    stream: Stream,
    pub address: Address,
    input: VecDeque<u8>,
    output: Vec<u8>,
    /// Requests without a final reply so far.
    open_requests: usize,
    /// How long the server may be silent, as it told at login (it sends keep-alives). None: no limit.
    patience: Option<Duration>,
    interrupted: &'static AtomicBool,
    /// Part of a message has been read: stopping now would lose the message boundary.
    within_message: bool,
}

/// A look-up cannot be cancelled, and a silent name server must not keep the shell from trying the next member.
fn resolve(address: &Address, time: Duration) -> Result<Vec<SocketAddr>, String> {
    let (sender, found) = mpsc::channel();
    let name = (address.host.clone(), address.port);
    thread::spawn(move || sender.send(name.to_socket_addrs().map(Vec::from_iter).map_err(|e| e.to_string())).is_ok());
    found.recv_timeout(time).map_err(|_| "the host name was not resolved in time".to_owned())?
}

fn connect(address: &Address, time: Duration) -> Result<TcpStream, String> {
    let mut reason = "the host name has no address".to_owned();
    for candidate in resolve(address, time)? {
        match TcpStream::connect_timeout(&candidate, time) {
            Ok(socket) => return Ok(socket),
            Err(error) if error.kind() == ErrorKind::ConnectionRefused => reason = "connection refused".to_owned(),
            Err(error) => reason = error.to_string(),
        }
    }
    Err(reason)
}

impl Connection {
    /// Connects and logs in. `routing`: tells the server the address used, which it needs for ROUTE.
    pub fn open(address: &Address, login: &Login, routing: bool) -> Result<Connection, Failure> {
        let lost = |reason: String| Failure::Connection(format!("{address}: {reason}"));
        let connect_time = Duration::from_millis(login.connect_ms);
        let socket = connect(address, connect_time).map_err(lost)?;
        let set_up = |socket: &TcpStream, glance| {
            socket.set_nodelay(true)?;
            socket.set_write_timeout(Some(SEND_TIME))?;
            socket.set_read_timeout(Some(glance))
        };
        let handle = socket.try_clone()?;
        set_up(&handle, connect_time)?;
        let stream = Stream::secure(socket, &address.host, login.security, login.identity.as_ref()).map_err(lost)?;
        set_up(&handle, GLANCE)?;
        let mut connection = Connection {
            stream,
            address: address.clone(),
            input: VecDeque::new(),
            output: HANDSHAKE.to_vec(),
            open_requests: 0,
            patience: Some(LOGIN_TIME),
            interrupted: login.interrupted,
            within_message: false,
        };
        connection.log_in(login, routing).map_err(|failure| login.explain(failure))?;
        Ok(connection)
    }

    fn log_in(&mut self, login: &Login, routing: bool) -> Result<(), Failure> {
        // If the server has hung up already, reading tells why.
        let _ = self.flush();
        let answer = self.take(4).map_err(|failure| match failure {
            Failure::Connection(reason) if login.security == Security::Plain => {
                Failure::Connection(format!("{reason}; if it requires TLS, add +s or +ssc to the scheme"))
            }
            other => other,
        })?;
        let version = match answer.as_slice() {
            [0, 0, minor, major] if *major > 0 => (*major, *minor),
            [0, 0, 0, 0] => return Err(self.lost("no Bolt version in common (supported: 4.4, 5.0 to 5.8 and 6.1)")),
            _ => return Err(self.lost("this is not a Bolt server")),
        };
        let token = login.credentials()?;
        let agent = concat!("lgraph_cli/", env!("CARGO_PKG_VERSION"));
        let mut hello = vec![("user_agent".to_owned(), Value::text(agent))];
        if routing {
            let context = Value::map([("address", Value::Text(self.address.to_string()))]);
            hello.push(("routing".to_owned(), context));
        }
        if version >= (5, 3) {
            hello.push(("bolt_agent".to_owned(), Value::map([("product", Value::text(agent))])));
        }
        if version == (4, 4) {
            hello.push(("patch_bolt".to_owned(), Value::List(vec![Value::text("utc")])));
        }
        match (version >= (5, 1), token) {
            (true, token) => {
                self.send(HELLO, vec![Value::Map(hello)]);
                self.send(LOGON, vec![token]);
            }
            (false, Value::Map(token)) => {
                hello.extend(token);
                self.send(HELLO, vec![Value::Map(hello)]);
            }
            _ => unreachable!("the token is a map"),
        }
        self.flush()?;
        let metadata = self.success()?;
        while self.open_requests > 0 {
            self.success()?;
        }
        let hint = metadata.get("hints").and_then(|hints| hints.get("connection.recv_timeout_seconds"));
        self.patience = hint.and_then(Value::as_integer).map(|seconds| Duration::from_secs(seconds.max(1) as u64));
        Ok(())
    }

    fn lost(&self, reason: &str) -> Failure {
        Failure::Connection(format!("{}: {reason}", self.address))
    }

    /// Queues a message until flush().
    pub fn send(&mut self, tag: u8, fields: Vec<Value>) {
        let mut message = Vec::new();
        Value::Structure(tag, fields).pack(&mut message);
        for chunk in message.chunks(LONGEST_CHUNK) {
            self.output.extend((chunk.len() as u16).to_be_bytes());
            self.output.extend(chunk);
        }
        self.output.extend([0, 0]);
        self.open_requests += 1;
    }

    pub fn flush(&mut self) -> Result<(), Failure> {
        let result = self.stream.write_all(&self.output).and_then(|_| self.stream.flush());
        self.output.clear();
        result.map_err(|_| self.lost("connection lost"))
    }

    /// The next reply. FAILURE becomes an error; after it the server ignores requests until reset().
    pub fn receive(&mut self) -> Result<Reply, Failure> {
        if self.interrupted.load(Ordering::Relaxed) {
            return Err(Failure::Interrupted);
        }
        let message = self.message()?;
        self.within_message = false;
        let (tag, mut fields) = match Value::unpack(&mut message.as_slice()) {
            Some(Value::Structure(tag, fields)) => (tag, fields),
            _ => return Err(self.lost("the server sent something malformed")),
        };
        let first = match (tag, if fields.is_empty() { Value::Null } else { fields.swap_remove(0) }) {
            (0x71, Value::List(values)) => return Ok(Reply::Record(values)),
            (_, first) => first,
        };
        self.open_requests = self.open_requests.saturating_sub(1);
        match tag {
            0x70 => Ok(Reply::Success(first)),
            0x7E => Ok(Reply::Ignored),
            0x7F => Err(Failure::Server(ServerFailure::from_metadata(&first))),
            _ => Err(self.lost("the server sent an unknown message")),
        }
    }

    /// The next reply, which must be SUCCESS.
    pub fn success(&mut self) -> Result<Value, Failure> {
        match self.receive()? {
            Reply::Success(metadata) => Ok(metadata),
            _ => Err(self.lost("the server's answers are out of order")),
        }
    }

    /// Runs a short read on this member and returns its rows.
    pub fn ask(&mut self, statement: &str) -> Result<Vec<Vec<Value>>, Failure> {
        self.send(RUN, vec![Value::text(statement), Value::Map(vec![]), Value::map([("mode", Value::text("r"))])]);
        self.send(PULL, vec![Value::map([("n", Value::Integer(-1))])]);
        self.flush()?;
        self.success()?;
        let mut rows = Vec::new();
        while let Reply::Record(row) = self.receive()? {
            rows.push(row);
        }
        Ok(rows)
    }

    /// Ends the running statement and any transaction. After an error the connection is unusable.
    pub fn reset(&mut self) -> Result<(), Failure> {
        self.interrupted.store(false, Ordering::Relaxed);
        self.output.clear();
        self.send(RESET, vec![]);
        self.flush()?;
        let deadline = Instant::now() + RESET_TIME;
        while self.open_requests > 0 {
            match self.receive() {
                Err(Failure::Server(_)) | Ok(_) if Instant::now() < deadline => {}
                Err(failure) => return Err(failure),
                Ok(_) => return Err(self.lost("the server did not end the statement")),
            }
        }
        Ok(())
    }

    /// ROUTE: pairs of role ("WRITE", "READ" or "ROUTE") and address.
    pub fn route(&mut self, database: &str, bookmarks: &Value) -> Result<Vec<(String, Address)>, Failure> {
        let context = Value::map([("address", Value::Text(self.address.to_string()))]);
        self.send(ROUTE, vec![context, bookmarks.clone(), Value::map([("db", Value::text(database))])]);
        self.flush()?;
        let answer = self.success()?;
        let servers = answer.get("rt").and_then(|table| table.get("servers")).unwrap_or(&Value::Null);
        let mut found = Vec::new();
        for server in servers.items() {
            let role = server.get("role").and_then(Value::as_text).unwrap_or("");
            for address in server.get("addresses").unwrap_or(&Value::Null).items() {
                if let Some(Ok(address)) = address.as_text().map(Address::parse) {
                    found.push((role.to_owned(), address));
                }
            }
        }
        Ok(found)
    }

    fn message(&mut self) -> Result<Vec<u8>, Failure> {
        let mut message = Vec::new();
        loop {
            let size = self.take(2)?;
            let size = usize::from(size[0]) << 8 | usize::from(size[1]);
            if size > 0 {
                self.within_message = true;
                message.extend(self.take(size)?);
            } else if !message.is_empty() {
                return Ok(message);
            } // an empty message is a keep-alive
        }
    }

    fn take(&mut self, size: usize) -> Result<Vec<u8>, Failure> {
        while self.input.len() < size {
            self.read_more()?;
        }
        Ok(self.input.drain(..size).collect())
    }

    fn read_more(&mut self) -> Result<(), Failure> {
        let begun = Instant::now();
        let mut buffer = [0; 16384];
        loop {
            match self.stream.read(&mut buffer) {
                Ok(0) => return Err(self.lost("connection closed by the server")),
                Ok(size) => {
                    self.input.extend(&buffer[..size]);
                    return Ok(());
                }
                Err(e) if matches!(e.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted) => {}
                Err(e) => return Err(self.lost(certificate_refusal(&e).unwrap_or("connection lost"))),
            }
            let between = !self.within_message && self.input.is_empty();
            if between && self.interrupted.load(Ordering::Relaxed) {
                return Err(Failure::Interrupted);
            }
            if self.patience.is_some_and(|patience| begun.elapsed() > patience) {
                return Err(self.lost("the server stopped responding"));
            }
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.output.clear();
        self.send(GOODBYE, vec![]);
        let _ = self.flush(); // best effort
    }
}
