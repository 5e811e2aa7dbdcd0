//! The shell's commands, which begin with a colon.

use std::fs::File;
use std::io::{self, BufReader, Write};

use crate::bolt::client::Rows;
use crate::bolt::failure::Failure;
use crate::bolt::value::Value;
use crate::print::output::Format;
use crate::print::text;

use super::session::Session;
use super::{cluster, database, help, manual, overview};

pub const NAMES: [&str; 11] =
    ["begin", "cluster", "commit", "exit", "format", "help", "param", "rollback", "schema", "source", "use"];

const HELP: &str = "\
Statements end with ; and may span several lines. Tab completes names.
The arrow keys recall earlier statements, Ctrl-R searches them.
Ctrl-C stops the running statement, Ctrl-D leaves the shell.

  :begin  :commit  :rollback    a transaction; the prompt shows *, or ! after an error
  BEGIN;  COMMIT;  ROLLBACK;    the same
  :param NAME => VALUE          sets the parameter $NAME
  :param  :param clear          lists or deletes all parameters
  :source FILE                  runs a script
  :use DATABASE                 changes the database
  :use DATABASE@MOMENT          reads its past: sales@41, sales@-PT10M
  :format FORMAT                table, csv, spreadsheet, json or plain
  :schema                       lists labels, types, patterns, indexes, triggers and jobs
  :cluster                      shows the members: roles, log positions, lag, problems
  :help NAME                    describes a clause, command, procedure or function
  :help clauses|commands|sql    lists the entries of one kind
  :exit
";

const DEEPEST: usize = 10;

fn usage<T>(text: impl Into<String>) -> Result<T, Failure> {
    Err(Failure::Usage(text.into()))
}

/// Runs a command; `line` lacks the colon.
pub fn run(session: &mut Session, line: &str) -> Result<(), Failure> {
    let (name, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    match (name, rest.trim()) {
        ("begin", "") => session.begin(),
        ("commit", "") => session.commit(),
        ("rollback", "") => session.rollback(),
        ("begin" | "commit" | "rollback", _) => {
            usage(format!("nothing may follow {name}: is a ; missing? Transactions have no options or savepoints"))
        }
        ("schema", "") => overview::show(session),
        ("cluster", "") => cluster::show(session),
        ("param" | "params", rest) => parameters(session, rest),
        ("source", "") => usage(":source FILE"),
        ("source", path) => source(session, path),
        ("use", "") => usage(":use DATABASE; SHOW DATABASES lists them"),
        ("use", name) => session.refuse_if_aborted().and_then(|()| database::choose(&mut session.client, name)),
        ("format", format) => match Format::parse(format) {
            Some(format) => {
                session.format = format;
                Ok(())
            }
            None => usage(format!(":format {}", Format::NAMES.join("|"))),
        },
        ("help", topic) if !topic.is_empty() && !topic.starts_with(':') => help::show(session, topic),
        ("help", _) => {
            io::stdout().write_all(HELP.as_bytes())?;
            let Some(url) = manual::url(&session.client) else { return Ok(()) };
            Ok(writeln!(io::stdout(), "\nThe manual is at {}", text::printable(&url))?)
        }
        ("exit" | "quit", _) => {
            session.over = true;
            Ok(())
        }
        (name, _) if NAMES.contains(&name) => usage(format!(":{name} takes no arguments")),
        (name, _) => usage(format!("there is no command :{name}; see :help")),
    }
}

fn source(session: &mut Session, path: &str) -> Result<(), Failure> {
    let path = path.trim_matches(['\'', '"']);
    let file = File::open(path).map_err(|error| Failure::Usage(format!("{path}: {error}")))?;
    if session.depth == DEEPEST {
        return usage(":source is nested too deeply");
    }
    session.depth += 1;
    let result = session.run_script(BufReader::new(file), path);
    session.depth -= 1;
    result.map_err(|_| Failure::Usage(format!("{path} was stopped at this statement")))
}

fn parameters(session: &mut Session, rest: &str) -> Result<(), Failure> {
    if matches!(rest, "" | "list") {
        let rows = session.parameters.iter().map(|(name, value)| vec![Value::text(name), value.clone()]).collect();
        return Ok(session.printer().take(&["parameter".to_owned(), "value".to_owned()], rows)?);
    }
    if rest == "clear" {
        session.parameters.clear();
        return Ok(());
    }
    set_parameters(session, rest)
}

/// The name and the expression of `NAME => VALUE`, `NAME: VALUE` or `NAME VALUE`.
fn split_parameter(text: &str) -> Option<(String, &str)> {
    let text = text.trim_start_matches('$');
    let (name, rest) = match text.chars().next()? {
        quote @ ('`' | '\'' | '"') => {
            // A quote inside the name is written twice.
            let (mut name, mut rest) = (String::new(), text);
            while let Some(inner) = rest.strip_prefix(quote) {
                let (part, after) = inner.split_once(quote)?;
                name.extend((rest.len() != text.len()).then_some(quote));
                name += part;
                rest = after;
            }
            (name, rest)
        }
        _ => {
            let (name, rest) = text.split_at(text.find(|c: char| c.is_whitespace() || c == ':' || c == '=')?);
            (name.to_owned(), rest)
        }
    };
    let rest = rest.trim_start();
    let expression = rest.strip_prefix("=>").or_else(|| rest.strip_prefix(':')).unwrap_or(rest).trim();
    (!name.is_empty() && !expression.is_empty() && !expression.starts_with('=')).then_some((name, expression))
}

/// `NAME => VALUE` or `{NAME: VALUE, ...}`. A value may be any expression; the server evaluates it.
fn set_parameters(session: &mut Session, rest: &str) -> Result<(), Failure> {
    if rest.starts_with('{') {
        return match evaluate(session, rest)? {
            Value::Map(entries) => {
                entries.into_iter().for_each(|(name, value)| set(session, name, value));
                Ok(())
            }
            _ => usage(":param {NAME: VALUE, ...}"),
        };
    }
    let Some((name, expression)) = split_parameter(rest) else {
        return usage(":param NAME => VALUE");
    };
    let value = evaluate(session, expression)?;
    set(session, name, value);
    Ok(())
}

/// Sets the parameters of the command line, and reports the first error.
pub fn set_each_parameter(session: &mut Session, parameters: &[String]) -> Result<(), Failure> {
    let result = parameters.iter().try_for_each(|parameter| set_parameters(session, parameter.trim()));
    result.inspect_err(|failure| session.report(failure, "", &[]))
}

fn set(session: &mut Session, name: String, value: Value) {
    if session.interactive {
        println!("${} = {}", text::identifier(&name), text::literal(&value));
    }
    session.parameters.retain(|(known, _)| *known != name);
    session.parameters.push((name, value));
}

fn evaluate(session: &mut Session, expression: &str) -> Result<Value, Failure> {
    let mut rows: Vec<Vec<Value>> = Vec::new();
    let parameters = Value::Map(session.parameters.clone());
    let statement = format!("RETURN {expression}\nAS value");
    // An error would roll back the user's transaction: use another connection.
    let mut other = session.client.in_transaction().then(|| session.client.another());
    other.as_mut().unwrap_or(&mut session.client).run(&statement, &parameters, &mut rows).map_err(|failure| {
        match failure {
            Failure::Server(server) => Failure::Usage(format!("not a valid value: {}", server.message)),
            other => other,
        }
    })?;
    Ok(rows.pop().and_then(|mut row| row.pop()).unwrap_or(Value::Null))
}
