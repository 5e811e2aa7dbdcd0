//! The database that a session works in.

use std::mem;

use crate::bolt::client::{Client, SYSTEM};
use crate::bolt::failure::Failure;
use crate::bolt::value::Value;
use crate::statement::{Kind, tokens};

use super::session::remark;

fn first_text(client: &mut Client, statement: &str) -> Result<Option<String>, Failure> {
    let mut rows: Vec<Vec<Value>> = Vec::new();
    client.run(statement, &Value::Map(vec![]), &mut rows)?;
    Ok(rows.first().and_then(|row| row.first()?.as_text()).map(str::to_owned))
}

/// Only a statement finds out that a database is stopped, or that a moment is outside its history.
fn check(client: &mut Client) -> Result<(), Failure> {
    if client.database.eq_ignore_ascii_case(SYSTEM) {
        return Ok(());
    }
    first_text(client, "RETURN 1").map(drop)
}

/// At the start of the shell: checks the named database, or finds the name of the home database for the prompt.
pub fn enter(client: &mut Client) -> Result<(), Failure> {
    if !client.database.is_empty() {
        // A user whose password has expired needs the shell to change it.
        return check(client).or_else(|failure| if failure.is_login() { Ok(()) } else { Err(failure) });
    }
    SYSTEM.clone_into(&mut client.database);
    match first_text(client, "SHOW HOME DATABASE YIELD name") {
        Ok(Some(home)) => client.database = home,
        Ok(None) => remark("you have no home database: SHOW DATABASES lists yours, and :use chooses one"),
        Err(_) => client.database.clear(),
    }
    Ok(())
}

/// Runs `:use`. After an error, the session keeps its previous database.
pub fn choose(client: &mut Client, name: &str) -> Result<(), Failure> {
    if client.in_transaction() {
        return Err(Failure::Usage("a transaction is open; end it with :commit or :rollback".to_owned()));
    }
    let before = mem::replace(&mut client.database, name.replace('`', ""));
    check(client).inspect_err(|_| client.database = before)
}

/// In a database that has been dropped not even SHOW DATABASES runs.
pub fn leave_if_dropped(client: &mut Client) {
    if !client.in_transaction() && check(client).is_err_and(|failure| failure.is_unknown_database()) {
        SYSTEM.clone_into(&mut client.database);
        remark("your database is gone, so you are in system; :use chooses another");
    }
}

/// Whether the statement is a database command with WAIT. Such a command waits only in an auto-commit transaction.
pub fn waits_for_members(statement: &str) -> bool {
    let spoken = tokens(statement).filter(|token| !matches!(token.kind, Kind::Blank | Kind::Comment));
    let is = |text: &str, words: &[&str]| words.iter().any(|word| text.eq_ignore_ascii_case(word));
    let mut words =
        spoken.skip_while(|token| is(token.text, &["CREATE", "OR", "REPLACE", "DROP", "START", "STOP", "ALTER"]));
    words.next().is_some_and(|token| is(token.text, &["DATABASE"]))
        && words.skip(1).any(|token| is(token.text, &["WAIT"]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_about_databases_wait() {
        for text in ["CREATE OR REPLACE DATABASE $name WAIT", "stop database a wait 5 seconds"] {
            assert!(waits_for_members(text), "{text}");
        }
        for text in ["CREATE DATABASE wait", "DROP DATABASE a NOWAIT", "CREATE (database {wait: 1})"] {
            assert!(!waits_for_members(text), "{text}");
        }
    }
}
