//! lgraph_cli: Graft's command-line client, interactive and for scripts.

mod bolt;
mod many;
mod open;
mod options;
mod print;
mod script;
mod shell;
mod statement;
mod style;
mod terminal;

use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Write};
use std::process::ExitCode;

use bolt::client::Client;
use bolt::connection::{CONNECT_MS, Login};
use bolt::failure::Failure;
use options::{Options, Wish};
use print::output::Format;
use shell::session::Session;
use statement::Piece;
use terminal::INTERRUPTED;

const LOGIN_TRIES: usize = 3;

fn main() -> ExitCode {
    match options::parse(std::env::args().skip(1)) {
        Ok(Wish::Run(options)) => run(*options),
        Ok(Wish::Help) => print(options::HELP),
        Ok(Wish::Version) => print(concat!("lgraph_cli ", env!("CARGO_PKG_VERSION"), "\n")),
        Err(reason) => wrong_use(&reason),
    }
}

fn print(text: &str) -> ExitCode {
    let _ = io::stdout().write_all(text.as_bytes()); // for example into `head`
    ExitCode::SUCCESS
}

fn wrong_use(reason: &str) -> ExitCode {
    style::say(&format!("lgraph_cli: {}\nSee lgraph_cli --help.", print::text::printable(reason)));
    ExitCode::from(2)
}

fn run(mut options: Options) -> ExitCode {
    let mut file = None;
    if let Some(path) = options.file {
        match File::open(&path) {
            Ok(opened) => file = Some((opened, path)),
            Err(error) => return wrong_use(&format!("{path}: {error}")),
        }
    }
    let has_script = options.statement.is_some() || file.is_some();
    let interactive = !has_script && !options.non_interactive && !options.dry_run && io::stdin().is_terminal();
    // A script for many databases is read and checked before anything else happens.
    let mut checked = (Vec::new(), String::new());
    let only_lists = options.dry_run && !has_script;
    if !options.databases.is_empty() && !only_lists {
        if interactive {
            return wrong_use(
                "--databases starts no shell: give a statement or --file FILE, or list the databases with --dry-run",
            );
        }
        match checked_script(options.statement.take(), file.take()) {
            Ok(script) => checked = script,
            Err(reason) => return wrong_use(&reason),
        }
    }
    if let Some(directory) = &options.directory {
        match open::open(directory) {
            Ok(opened) => {
                if interactive {
                    style::say(&opened.browser_notice);
                }
                options.target = opened.target;
            }
            Err(reason) => {
                style::say(&format!("lgraph_cli: {}", print::text::printable(&reason)));
                return ExitCode::from(3);
            }
        }
    }
    let question = format!("Password of {}: ", options.user);
    let password = options.password.or_else(|| std::env::var("GRAFT_PASSWORD").ok());
    let mut tries = if password.is_some() || options.token.is_some() { 0 } else { LOGIN_TRIES };
    let (user, token, security, identity) = (options.user, options.token, options.target.security, options.identity);
    let login = Login { user, password, token, security, identity, connect_ms: CONNECT_MS, interrupted: &INTERRUPTED };
    let mut client = Client::new(options.target, login, options.database, shell::session::remark);
    client.allow_stale = interactive || options.allow_stale; // a person sees the remark, and a program does not
    while let Err(failure) = client.start() {
        // The first attempt without a password only finds out whether the server wants one.
        let probed = failure.is_login() && client.login().password.is_none() && client.login().token.is_none();
        if !probed {
            report(&failure);
        }
        if !failure.is_login() || tries == 0 {
            return ExitCode::from(3);
        }
        tries -= 1;
        match terminal::password(&question) {
            Ok(Some(password)) => client.set_password(password),
            Ok(None) => return ExitCode::from(if probed { 130 } else { 3 }),
            Err(_) => return wrong_use("no terminal to ask for the password: set GRAFT_PASSWORD"),
        }
    }
    if !options.databases.is_empty() {
        let ((pieces, script_name), format) = (checked, options.format.unwrap_or_else(Format::usual));
        let job =
            many::Job { pieces, script_name, parameters: options.parameters, fail_at_end: options.fail_at_end, format };
        return match many::find(&mut client, &options.databases) {
            Ok(databases) if options.dry_run => exit_code(many::list(&databases, format).inspect_err(report)),
            Ok(databases) => many::run(&client, &databases, &job),
            Err(failure) => exit_code(Err(failure).inspect_err(report)),
        };
    }
    let mut session = Session::new(client, options.format, interactive);
    session.fail_at_end = options.fail_at_end;
    if shell::commands::set_each_parameter(&mut session, &options.parameters).is_err() {
        return ExitCode::FAILURE;
    }
    if interactive {
        if let Err(failure) = shell::database::enter(&mut session.client) {
            report(&failure);
            return ExitCode::FAILURE;
        }
        shell::run(session);
        return ExitCode::SUCCESS;
    }
    match script(&mut session, options.statement, file) {
        Ok(()) if session.failed => ExitCode::FAILURE,
        result => exit_code(result),
    }
}

fn report(failure: &Failure) {
    shell::session::report(failure, "");
}

fn exit_code(result: Result<(), Failure>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        // The reader has enough, for example `| head`.
        Err(Failure::Io(error)) if error.kind() == io::ErrorKind::BrokenPipe => ExitCode::SUCCESS,
        Err(Failure::Connection(_)) => ExitCode::from(3),
        Err(failure) if failure.is_token_expired() => ExitCode::from(3),
        Err(_) => ExitCode::FAILURE,
    }
}

/// The script from the argument, the file or standard input, and its name for messages.
fn input(text: Option<String>, file: Option<(File, String)>) -> (Box<dyn BufRead>, String) {
    match (text, file) {
        (Some(text), _) => (Box::new(io::Cursor::new(text)), "the argument".to_owned()),
        (_, Some((file, path))) => (Box::new(BufReader::new(file)), path),
        _ => (Box::new(io::stdin().lock()), "the script".to_owned()),
    }
}

fn checked_script(text: Option<String>, file: Option<(File, String)>) -> Result<(Vec<Piece>, String), String> {
    let (input, name) = input(text, file);
    Ok((many::check::read(input, &name)?, name))
}

fn script(session: &mut Session, text: Option<String>, file: Option<(File, String)>) -> Result<(), Failure> {
    let (input, name) = input(text, file);
    session.run_script(input, &name)?;
    session.finish()
}
