//! Reads a script to its end, and refuses it if it would not stay in the database that it is run in.

use std::io::BufRead;

use crate::script::Script;
use crate::shell::session::command_in;
use crate::statement::{Kind, Piece, Token, tokens};

/// Errors are single lines for the user. `name`: of the script.
pub fn read(input: impl BufRead, name: &str) -> Result<Vec<Piece>, String> {
    let pieces: Result<Vec<Piece>, String> = Script::new(input).collect();
    let pieces = pieces.map_err(|reason| format!("{name} cannot be read: {reason}"))?;
    if pieces.is_empty() {
        return Err(format!(
            "{name} is empty: give --databases a statement, --file FILE or a script on standard input"
        ));
    }
    for piece in &pieces {
        if let Some(reason) = objection(&piece.text) {
            return Err(format!("nothing was run, because of line {} of {name}: {reason}", piece.line));
        }
    }
    Ok(pieces)
}

fn objection(text: &str) -> Option<String> {
    if let Some(command) = command_in(text) {
        return objection_to_command(&command);
    }
    let spoken: Vec<Token> = tokens(text).filter(|token| !matches!(token.kind, Kind::Blank | Kind::Comment)).collect();
    if (0..spoken.len()).any(|at| is_use_clause(&spoken, at)) {
        let reason = "USE would leave the database that --databases has chosen. Remove it, or run the statement \
                      without --databases. A variable with the name `use` needs backticks here";
        return Some(reason.to_owned());
    }
    // A parameter can differ between the databases, since each of them evaluates it.
    if is_administration(&spoken) && !spoken.iter().any(|token| token.text == "$") {
        let reason = "this command is about the whole cluster, and would be repeated for each database. Run it \
                      without --databases";
        return Some(reason.to_owned());
    }
    None
}

fn objection_to_command(command: &str) -> Option<String> {
    let (name, rest) = command.split_once(char::is_whitespace).unwrap_or((command, ""));
    let remedy = match (name, rest.trim()) {
        ("begin" | "commit" | "rollback", "") | ("exit" | "quit", _) => return None,
        ("begin" | "commit" | "rollback", _) => return Some(format!("nothing may follow {name}: is a ; missing?")),
        ("param" | "params", "" | "list") => "Only setting parameters does",
        ("param" | "params", _) => return None,
        ("use", _) => "Remove it, since the pattern chooses the databases",
        ("source", _) => "Join the scripts, as in cat a.cypher b.cypher | lgraph_cli --databases ...",
        ("format", _) => "Give --format",
        ("schema", _) => "Use SHOW INDEXES, SHOW CONSTRAINTS or CALL db.schema.model()",
        _ => "Only :begin, :commit, :rollback, :param and :exit do",
    };
    Some(format!(":{name} does not work with --databases. {remedy}"))
}

fn is_one_of(token: Option<&Token>, words: &[&str]) -> bool {
    token.is_some_and(|token| words.iter().any(|word| token.text.eq_ignore_ascii_case(word)))
}

/// USE is no reserved word. Where its neighbours do not show that it is a name, it counts as the clause.
fn is_use_clause(spoken: &[Token], at: usize) -> bool {
    const BEFORE_NAMES: [&str; 12] = [".", ":", "$", ",", "(", "[", "|", "=", "AS", "WITH", "RETURN", "WHERE"];
    is_one_of(spoken.get(at), &["USE"])
        && !is_one_of(spoken[..at].last(), &BEFORE_NAMES)
        && spoken.get(at + 1).is_some_and(|next| next.kind != Kind::Other || next.text == "$")
}

/// Whether the statement changes users, roles, privileges, databases or aliases.
fn is_administration(spoken: &[Token]) -> bool {
    const VERBS: [&str; 8] = ["CREATE", "DROP", "ALTER", "RENAME", "START", "STOP", "UNDROP", "PURGE"];
    const OBJECTS: [&str; 6] = ["USER", "CURRENT", "ROLE", "DATABASE", "COMPOSITE", "ALIAS"];
    let mut words = spoken
        .iter()
        .filter(|token| token.kind != Kind::Number && !is_one_of(Some(token), &["CYPHER", "OR", "REPLACE"]));
    let (verb, object, next) = (words.next(), words.next(), words.next());
    // In `CREATE user = (:A)-[:R]->(:B)`, the second word names a path.
    is_one_of(verb, &["GRANT", "DENY", "REVOKE"])
        || (is_one_of(verb, &VERBS) && is_one_of(object, &OBJECTS) && !is_one_of(next, &["="]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_leaves_the_database_is_refused() {
        for text in [
            ":use sales",
            ":source other.cypher",
            "use sales CREATE ()",
            "CYPHER 25 EXPLAIN USE /* here */ `my-db` RETURN 1",
            "CALL () { USE graph.byName($name) CREATE () }",
            "UNWIND [1] AS x CALL { WITH x USE 2027 CREATE () }",
            "RETURN 1 AS x UNION USE sales RETURN 2 AS x",
            "CYPHER 25 CREATE OR REPLACE DATABASE sales",
            "GRANT ROLE reader TO ann",
        ] {
            assert!(objection(text).is_some(), "{text}");
        }
    }

    #[test]
    fn names_and_texts_are_not_mistaken_for_it() {
        for text in [
            "MATCH (use:Use {use: 'USE sales'}) WHERE use.use IS NULL RETURN use AS use ORDER BY $use // USE sales",
            "CREATE user = (:User)-[:HAS]->(:Role)",
            "CREATE INDEX user FOR (u:User) ON (u.name)",
            "ALTER DATABASE $name SET ACCESS READ ONLY",
            ":param use => 1",
            "START TRANSACTION",
        ] {
            assert_eq!(objection(text), None, "{text}");
        }
    }
}
