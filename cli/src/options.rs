//! The command line.

use std::env;
use std::path::Path;

use lexopt::prelude::*;

use crate::bolt::target::{Security, Target};
use crate::bolt::tls::Identity;
use crate::bolt::token::Token;
use crate::print::output::Format;

const DEFAULT_URI: &str = "neo4j://127.0.0.1:7687";

pub const HELP: &str = "\
Runs Cypher statements on a Graft cluster, interactively or from a script.

usage: lgraph_cli [OPTION]... ['STATEMENT; ...']

Without a statement it reads standard input; on a terminal it starts a shell (:help lists its commands).

  -a, --uri URI        neo4j://HOST:PORT[,HOST:PORT]... finds the leader and follows it after a failover;
                       bolt://HOST:PORT uses one member. Scheme with +s: TLS; +ssc: TLS with any certificate
                       (default: GRAFT_URI, or neo4j://127.0.0.1:7687)
  --open DIRECTORY     in place of a URI: joins the server of this directory, or starts one
  -u, --user NAME      (default: GRAFT_USER, or admin)
  --token-file FILE    logs in with an identity provider's token instead of user and password; read again for each
                       connection (default: GRAFT_TOKEN_FILE, or the token itself in GRAFT_TOKEN)
  -d, --database NAME  NAME@MOMENT reads its past: sales@41, sales@-PT10M (default: the user's home database)
  --databases PATTERN  runs the statement or script in each database that matches, several at a time: 'tenant-*', or
                       a list such as 'acme,shop-??'. Results get the column `database`
  --dry-run            with --databases: lists the databases, and runs nothing
  --client-cert FILE   a PEM certificate, for a server with client_ca (default: GRAFT_CLIENT_CERT)
  --client-key FILE    its private key, if that is not in the same file (default: GRAFT_CLIENT_KEY)
  -f, --format FORMAT  table: fits the terminal
                       csv: RFC 4180, with a header
                       spreadsheet: CSV in which =1+1 stays text; also --spreadsheet
                       json: one document per row
                       plain: tab-separated, no header
                       (default: table on a terminal, otherwise plain)
  --file FILE          runs a script; also -f FILE
  -P, --param 'NAME => VALUE'
                       sets a parameter, as :param does; may be repeated
  --fail-at-end        a script goes on after a statement has failed
  --allow-stale        without a leader, a script's reads are answered although they may lack the newest writes
  -h, --help
  -V, --version

The password is read from GRAFT_PASSWORD or asked for. Standard output contains only rows; messages go to standard
error. A script stops at the first error.

exit status: 0 success, 1 a statement failed, 2 usage error, 3 no connection or login refused, 130 Ctrl-C

examples:
  lgraph_cli                                                  the shell
  lgraph_cli 'MATCH (n) RETURN count(n)'                      one statement
  lgraph_cli --open graph                                     the shell on a directory, without a running server
  lgraph_cli -f csv 'MATCH (p:person) RETURN p.id, p.name' >people.csv
  lgraph_cli -a neo4j://db1,db2,db3 <schema.cypher            a script, using any of three members to find the leader
  lgraph_cli --databases 'tenant-*' --file migration.cypher   a script, in the database of each tenant
  lgraph_cli -f json ':cluster' | jq -r 'select(.role == \"leader\").address'
";

pub struct Options {
    pub target: Target,
    /// If given, its shared server takes the place of `target`.
    pub directory: Option<String>,
    pub identity: Option<Identity>,
    pub user: String,
    /// Only from a command line in TuGraph's form, with --ip or --port.
    pub password: Option<String>,
    pub token: Option<Token>,
    /// Empty: the user's home database.
    pub database: String,
    /// The patterns of --databases; empty without that option.
    pub databases: Vec<String>,
    pub dry_run: bool,
    pub format: Option<Format>,
    pub statement: Option<String>,
    pub file: Option<String>,
    /// Each as it would follow `:param`.
    pub parameters: Vec<String>,
    pub fail_at_end: bool,
    pub allow_stale: bool,
    /// Standard input is a script even on a terminal.
    pub non_interactive: bool,
}

pub enum Wish {
    Run(Box<Options>),
    Help,
    Version,
}

fn value_of(parser: &mut lexopt::Parser) -> Result<String, String> {
    parser.value().and_then(|value| value.string()).map_err(|e| e.to_string())
}

/// None: the default. `auto` and `verbose` are cypher-shell's names.
fn format_of(name: &str) -> Result<Option<Format>, String> {
    match name {
        "auto" => Ok(None),
        "verbose" => Ok(Some(Format::Table)),
        _ => Format::parse(name).map(Some).ok_or(format!("--format must be one of {}", Format::NAMES.join(", "))),
    }
}

fn set_file(file: &mut Option<String>, name: String) -> Result<(), String> {
    file.replace(name).map_or(Ok(()), |_| Err("more than one script: join them, or use :source".to_owned()))
}

fn identity_of(certificate: &str, key: &str, security: Security) -> Result<Option<Identity>, String> {
    match (certificate, key) {
        ("", "") => Ok(None),
        ("", _) => Err("--client-key needs its certificate: give --client-cert".to_owned()),
        _ if security == Security::Plain => {
            Err("--client-cert needs TLS: add +s or +ssc to the scheme of --uri".to_owned())
        }
        (_, "") => Identity::read(certificate, certificate).map(Some),
        _ => Identity::read(certificate, key).map(Some),
    }
}

/// No name of a database contains a comma.
fn patterns_of(list: &str) -> Result<Vec<String>, String> {
    let patterns: Vec<String> = list.split(',').map(|pattern| pattern.trim().to_owned()).collect();
    if patterns.iter().any(String::is_empty) {
        return Err("a pattern after --databases is empty: give one such as 'tenant-*'".to_owned());
    }
    Ok(patterns)
}

/// A file goes before the variable.
fn token_of(file: String, variable: String) -> Option<Token> {
    if file.is_empty() { (!variable.is_empty()).then_some(Token::Variable(variable)) } else { Some(Token::File(file)) }
}

fn tugraph_uri(ip: &str, port: &str) -> String {
    if ip.contains(':') { format!("bolt://[{ip}]:{port}") } else { format!("bolt://{ip}:{port}") }
}

/// Parses the arguments after the program name. Errors are single lines for the user.
pub fn parse(arguments: impl IntoIterator<Item = String>) -> Result<Wish, String> {
    let variable = |name: &str, default: &str| env::var(name).unwrap_or_else(|_| default.to_owned());
    let (mut uri, mut directory) = (None, None);
    let mut user = variable("GRAFT_USER", "admin");
    let mut token_file = variable("GRAFT_TOKEN_FILE", "");
    let mut database = String::new();
    let (mut certificate, mut key) = (variable("GRAFT_CLIENT_CERT", ""), variable("GRAFT_CLIENT_KEY", ""));
    let (mut format, mut statement) = (None, None);
    let (mut ip, mut port, mut password) = (None, None, None);
    let (mut file, mut parameters) = (None, Vec::new());
    let (mut spreadsheet, mut fail_at_end, mut non_interactive) = (false, false, false);
    let (mut allow_stale, mut dry_run, mut databases) = (false, false, Vec::new());
    let mut parser = lexopt::Parser::from_args(arguments);
    while let Some(argument) = parser.next().map_err(|e| e.to_string())? {
        match argument {
            Short('a') | Long("uri" | "address") => uri = Some(value_of(&mut parser)?),
            Long("open") => directory = Some(value_of(&mut parser)?),
            Short('u') | Long("user" | "username") => user = value_of(&mut parser)?,
            Short('d') | Long("database" | "graph") => {
                database = value_of(&mut parser)?;
                if database.is_empty() {
                    return Err("the name of the database is empty".to_owned());
                }
            }
            Long("databases") => databases.extend(patterns_of(&value_of(&mut parser)?)?),
            Long("dry-run") => dry_run = true,
            Long("token-file") => {
                token_file = value_of(&mut parser)?;
                if token_file.is_empty() {
                    return Err("the name after --token-file is empty".to_owned());
                }
            }
            Long("token") => {
                return Err("others can see a token on the command line: use --token-file or GRAFT_TOKEN".to_owned());
            }
            Long("client-cert") => certificate = value_of(&mut parser)?,
            Long("client-key") => key = value_of(&mut parser)?,
            Long("format") => format = format_of(&value_of(&mut parser)?)?,
            // In cypher-shell -f names a script.
            Short('f') => {
                let name = value_of(&mut parser)?;
                match format_of(&name) {
                    Ok(known) => format = known,
                    Err(_) if Path::new(&name).exists() => set_file(&mut file, name)?,
                    Err(reason) => return Err(format!("there is no file {name}, and {reason}")),
                }
            }
            Long("file") => set_file(&mut file, value_of(&mut parser)?)?,
            Short('P') | Long("param") => parameters.push(value_of(&mut parser)?),
            Long("fail-at-end") => fail_at_end = true,
            Long("allow-stale") => allow_stale = true,
            Long("fail-fast") => fail_at_end = false,
            Long("non-interactive") => non_interactive = true,
            Long("spreadsheet") => spreadsheet = true,
            Short('h') | Long("help") => return Ok(Wish::Help),
            Short('V') | Long("version") => return Ok(Wish::Version),
            // TuGraph's
            Long("ip") => ip = Some(value_of(&mut parser)?),
            Long("port") => port = Some(value_of(&mut parser)?),
            Long("print_time") => drop(value_of(&mut parser)?),
            Short('p') | Long("password") => password = Some(value_of(&mut parser)?),
            Value(text) if statement.is_none() => {
                statement = Some(text.string().map_err(|e| e.to_string())?);
            }
            Value(_) => return Err("more than one argument: put the statement in quotes".to_owned()),
            other => return Err(other.unexpected().to_string()),
        }
    }
    if spreadsheet && !matches!(format.replace(Format::Spreadsheet), None | Some(Format::Csv | Format::Spreadsheet)) {
        return Err("--spreadsheet prints CSV: leave out --format".to_owned());
    }
    if file.is_some() && statement.is_some() {
        return Err("give either a script's file or a statement".to_owned());
    }
    if !databases.is_empty() && !database.is_empty() {
        return Err("give either --database for one database, or --databases for several".to_owned());
    }
    if dry_run && databases.is_empty() {
        return Err(
            "--dry-run lists the databases of --databases: give a pattern, or try a statement with EXPLAIN".to_owned()
        );
    }
    if ip.is_some() || port.is_some() {
        uri = Some(tugraph_uri(ip.as_deref().unwrap_or("127.0.0.1"), port.as_deref().unwrap_or("7687")));
        format = format.or(Some(Format::Table));
    } else if password.is_some() {
        return Err("others can see a password on the command line: set GRAFT_PASSWORD instead".to_owned());
    }
    if directory.is_some() && uri.is_some() {
        return Err("give either --open or a server's address".to_owned());
    }
    // With --open, the address, the token and the certificate in the environment are meant for another server.
    let is_remote = directory.is_none();
    let uri =
        uri.unwrap_or_else(|| if is_remote { variable("GRAFT_URI", DEFAULT_URI) } else { DEFAULT_URI.to_owned() });
    let target = Target::parse(&uri).map_err(|reason| format!("the URI is wrong: {reason}"))?;
    let identity = if is_remote { identity_of(&certificate, &key, target.security)? } else { None };
    let token = token_of(token_file, variable("GRAFT_TOKEN", "")).filter(|_| is_remote);
    token.as_ref().map(Token::read).transpose()?;
    Ok(Wish::Run(Box::new(Options {
        target,
        directory,
        identity,
        user,
        password,
        token,
        database,
        databases,
        dry_run,
        format,
        statement,
        file,
        parameters,
        fail_at_end,
        allow_stale,
        non_interactive,
    })))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(line: &str) -> Result<Options, String> {
        match parse(line.split_whitespace().map(str::to_owned))? {
            Wish::Run(options) => Ok(*options),
            _ => Err("help or version".to_owned()),
        }
    }

    #[test]
    fn options_and_one_statement_are_taken() {
        let options = options("--uri bolt://h:1 -u eve --format=json -d system :cluster").unwrap();
        assert_eq!((options.user.as_str(), options.database.as_str()), ("eve", "system"));
        assert_eq!(options.target.addresses[0].to_string(), "h:1");
        assert_eq!(options.format, Some(Format::Json));
        assert_eq!(options.statement.as_deref(), Some(":cluster"));
    }

    #[test]
    fn tugraphs_command_line_is_taken() {
        let options = options("--ip ::1 --port 7 --graph g --user eve --password secret --print_time false").unwrap();
        assert_eq!(options.target.addresses[0].to_string(), "[::1]:7");
        assert_eq!((options.database.as_str(), options.password.as_deref()), ("g", Some("secret")));
        assert_eq!(options.format, Some(Format::Table));
    }

    #[test]
    fn wrong_use_is_told() {
        for line in
            ["--nothing", "--format xml", "a b", "--uri http://x", "--password secret", "--token secret", "--uri"]
        {
            let reason = options(line).err().unwrap();
            assert!(!reason.contains("secret"), "{reason}");
        }
    }
}
