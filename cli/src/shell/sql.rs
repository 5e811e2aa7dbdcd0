//! Advice for statements that are written with the habits of SQL.

use crate::bolt::client::Client;
use crate::bolt::failure::{Failure, Position};
use crate::bolt::value::Value;
use crate::statement::{tokens, Kind, Token};

/// The table of docs/cypher/sql.md. An older server returns no rows.
const WORDS: &str = "CALL dbms.help('sql') YIELD name, kind, description WHERE kind = 'sql' RETURN name, description";

/// The words that end the keys of an ORDER BY.
const AFTER_KEYS: [&str; 23] = [
    "CALL", "CREATE", "DELETE", "DETACH", "FILTER", "FINISH", "FOR", "FOREACH", "LET", "LIMIT", "LOAD", "MATCH",
    "MERGE", "NEXT", "OFFSET", "OPTIONAL", "REMOVE", "RETURN", "SET", "SKIP", "UNION", "UNWIND", "WHERE",
];
const DIRECTIONS: [&str; 4] = ["ASC", "ASCENDING", "DESC", "DESCENDING"];

/// The statement's tokens without blanks and comments, each with its place.
fn placed_tokens(statement: &str) -> Vec<(Position, Token<'_>)> {
    let mut next = Position { line: 1, column: 1 };
    let placed = tokens(statement).map(|token| {
        let place = next;
        for c in token.text.chars() {
            next = if c == '\n' {
                Position { line: next.line + 1, column: 1 }
            } else {
                Position { column: next.column + 1, ..next }
            };
        }
        (place, token)
    });
    placed.filter(|(_, token)| !matches!(token.kind, Kind::Blank | Kind::Comment)).collect()
}

fn is_one_of(token: &Token, words: &[&str]) -> bool {
    words.iter().any(|word| token.text.eq_ignore_ascii_case(word))
}

/// The index of the token before the innermost parenthesis that is still open.
fn enclosing_call(spoken: &[(Position, Token)]) -> Option<usize> {
    let mut open = Vec::new();
    for (at, (_, token)) in spoken.iter().enumerate() {
        match token.text {
            "(" => open.push(at),
            ")" => drop(open.pop()),
            _ => {}
        }
    }
    open.last()?.checked_sub(1)
}

/// Whether the phrase stands at the place of a syntax error. The parser takes the last word of a phrase such as
/// DELETE FROM for a variable, and so fails only behind the phrase. A call such as CAST fails in its arguments.
fn fails_at(phrase: &str, spoken: &[(Position, Token)], error: Position) -> bool {
    let words: Vec<&str> = phrase.split(' ').collect();
    let Some(failed) = spoken.iter().position(|(place, _)| *place == error) else { return false };
    let reach = if words.len() > 1 { words.len() } else { 0 };
    (failed.saturating_sub(reach)..=failed).chain(enclosing_call(&spoken[..failed])).any(|begin| {
        let found = spoken.get(begin..begin + words.len());
        found.is_some_and(|found| found.iter().zip(&words).all(|((_, token), word)| is_one_of(token, &[word])))
    })
}

/// The Cypher for the word of SQL at which the statement has failed, if there is one.
pub fn hint(client: &mut Client, failure: &Failure, statement: &str) -> Option<String> {
    let Failure::Server(server) = failure else { return None };
    let error = server.position.filter(|_| server.code.ends_with(".SyntaxError"))?;
    let mut rows: Vec<Vec<Value>> = Vec::new();
    client.run(WORDS, &Value::Map(vec![]), &mut rows).ok()?;
    let spoken = placed_tokens(statement);
    let entries = rows.iter().filter_map(|row| Some((row.first()?.as_text()?, row.get(1)?.as_text()?)));
    let (phrase, cypher) =
        entries.filter(|(phrase, _)| fails_at(phrase, &spoken, error)).max_by_key(|(phrase, _)| phrase.len())?;
    Some(format!("{phrase} is SQL. {cypher}"))
}

/// The places of sort keys that are a single number or string. SQL would read them as a column's position or name.
pub fn constant_sort_keys(statement: &str) -> Vec<Position> {
    if !statement.as_bytes().windows(5).any(|word| word.eq_ignore_ascii_case(b"ORDER")) {
        return Vec::new(); // a script's statements can have megabytes of data
    }
    let spoken = placed_tokens(statement);
    let mut places = Vec::new();
    // For the statement and each open bracket, whether the keys of an ORDER BY are being read there.
    let mut in_keys = vec![false];
    for (at, (place, token)) in spoken.iter().enumerate() {
        let before = |steps: usize, words: &[&str]| at >= steps && is_one_of(&spoken[at - steps].1, words);
        let ends_keys = |token: &Token| is_one_of(token, &AFTER_KEYS) || is_one_of(token, &["WITH"]);
        let level = in_keys.len() - 1;
        match token.text {
            "(" | "[" | "{" => in_keys.push(false),
            ")" | "]" | "}" if level > 0 => in_keys.truncate(level),
            _ if is_one_of(token, &["BY"]) && before(1, &["ORDER"]) => in_keys[level] = true,
            _ if ends_keys(token) && !before(1, &["."]) => in_keys[level] = false,
            _ if in_keys[level] && matches!(token.kind, Kind::Number | Kind::Text) && before(1, &["BY", ","]) => {
                let ends_key =
                    |next: &Token| ends_keys(next) || is_one_of(next, &DIRECTIONS) || is_one_of(next, &[",", "}"]);
                if spoken.get(at + 1).is_none_or(|(_, next)| ends_key(next)) {
                    places.push(*place);
                }
            }
            _ => {}
        }
    }
    places
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sort_key_that_is_a_literal_is_found() {
        let columns = |text| constant_sort_keys(text).iter().map(|place| place.column).collect::<Vec<_>>();
        assert_eq!(columns("RETURN a, b ORDER BY 2 DESC"), [22]);
        assert_eq!(columns("RETURN a order by f(a, 1), 1, \"a\" LIMIT 3"), [28, 31]);
        assert_eq!(columns("CALL { RETURN a ORDER BY 1 } RETURN a, 2"), [26]);
        for text in
            ["RETURN a ORDER BY 2 * a, 'x' IN a", "WITH a ORDER BY a RETURN a, 1", "RETURN 'ORDER BY 1', 2", ") 1"]
        {
            assert_eq!(columns(text), [], "{text}");
        }
    }

    #[test]
    fn a_phrase_counts_only_at_the_error() {
        let spoken = placed_tokens("MATCH (like)\nDELETE from t WHERE 'é' not in x");
        let at = |phrase, column| fails_at(phrase, &spoken, Position { line: 2, column });
        assert!(at("DELETE FROM", 13) && at("NOT IN", 25) && at("NOT IN", 29));
        assert!(!at("FROM", 13) && !at("LIKE", 1) && !at("NOT IN", 13));
    }
}
