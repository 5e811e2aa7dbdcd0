//! Completion candidates, depending on the text before the cursor.

use crate::print::output::Format;
use crate::print::text::identifier;
use crate::statement::{Kind, Token, is_word, tokens};

use super::commands;
use super::schema::Names;

pub const KEYWORDS: [&str; 94] = [
    "ALL",
    "AND",
    "ANY",
    "AS",
    "ASC",
    "BY",
    "CALL",
    "CASE",
    "COLLECT",
    "CONSTRAINT",
    "CONSTRAINTS",
    "CONTAINS",
    "COUNT",
    "CREATE",
    "CSV",
    "DELETE",
    "DESC",
    "DETACH",
    "DISTINCT",
    "DROP",
    "EACH",
    "ELSE",
    "END",
    "ENDS",
    "ERROR",
    "EXISTS",
    "EXPLAIN",
    "FALSE",
    "FIELDTERMINATOR",
    "FINISH",
    "FOR",
    "FOREACH",
    "FROM",
    "FULLTEXT",
    "FUNCTIONS",
    "HEADERS",
    "IF",
    "IN",
    "INDEX",
    "INDEXES",
    "IS",
    "KEY",
    "LIMIT",
    "LOAD",
    "MATCH",
    "MERGE",
    "NODE",
    "NONE",
    "NOT",
    "NULL",
    "OF",
    "OFFSET",
    "ON",
    "OPTIONAL",
    "OPTIONS",
    "OR",
    "ORDER",
    "PROCEDURES",
    "PROFILE",
    "REDUCE",
    "RELATIONSHIP",
    "REMOVE",
    "REQUIRE",
    "RETURN",
    "ROWS",
    "SET",
    "SETTINGS",
    "SHOW",
    "SINGLE",
    "SKIP",
    "STARTS",
    "TERMINATE",
    "TEXT",
    "THEN",
    "TRANSACTION",
    "TRANSACTIONS",
    "TRUE",
    "UNION",
    "UNIQUE",
    "UNWIND",
    "USE",
    "USING",
    "VECTOR",
    "WHEN",
    "WHERE",
    "WITH",
    "XOR",
    "YIELD",
    "shortestPath",
    "allShortestPaths",
    "ALTER",
    "DATABASE",
    "DATABASES",
    "USERS",
];

pub fn is_keyword(word: &str) -> bool {
    KEYWORDS.iter().any(|keyword| keyword.eq_ignore_ascii_case(word))
}

/// The kind of name expected at the cursor.
#[derive(Debug, PartialEq)]
enum Wanted {
    Label,
    Type,
    Key,
    Procedure,
    Database,
    Parameter,
    Expression,
}

/// `before`: the text before the word to complete.
fn wanted(before: &str) -> Wanted {
    let spoken: Vec<Token> = tokens(before).filter(|t| !matches!(t.kind, Kind::Blank | Kind::Comment)).collect();
    let mut open = Vec::new(); // open brackets, innermost last
    for token in &spoken {
        match token.text {
            "(" | "[" | "{" => open.push(token.text),
            ")" | "]" | "}" => drop(open.pop()),
            _ => {}
        }
    }
    let innermost = open.last().copied();
    match spoken.last().map(|token| token.text) {
        Some("$") => Wanted::Parameter,
        Some(".") => Wanted::Key,
        Some("{") => Wanted::Key,
        Some(",") if innermost == Some("{") => Wanted::Key,
        Some(":" | "|" | "&" | "!") if innermost == Some("[") => Wanted::Type,
        Some(":" | "|" | "&" | "!") if innermost != Some("{") => Wanted::Label,
        Some(word) if word.eq_ignore_ascii_case("CALL") => Wanted::Procedure,
        Some(word) if word.eq_ignore_ascii_case("USE") || word.eq_ignore_ascii_case("DATABASE") => Wanted::Database,
        _ => Wanted::Expression,
    }
}

fn starts_with(name: &str, typed: &str) -> bool {
    let mut letters = name.chars().flat_map(char::to_lowercase);
    typed.chars().flat_map(char::to_lowercase).all(|c| letters.next() == Some(c))
}

fn of_commands(line: &str, names: &Names, parameters: &[String]) -> (usize, Vec<String>) {
    let begin = line.rfind(char::is_whitespace).map_or(1, |at| at + 1);
    let words: Vec<String> = match line.split_whitespace().next() {
        _ if begin == 1 => commands::NAMES.iter().map(|name| name.to_string()).collect(),
        Some(":format") => Format::NAMES.iter().map(|name| name.to_string()).collect(),
        Some(":help") => [&names.procedures[..], &names.functions[..]].concat(),
        Some(":use") => names.databases.clone(),
        Some(":param") => parameters.to_vec(),
        _ => vec![],
    };
    (begin, words.into_iter().filter(|word| starts_with(word, &line[begin..])).collect())
}

/// The start of the part to complete, and its candidates.
pub fn complete(line: &str, names: &Names, parameters: &[String]) -> (usize, Vec<String>) {
    if line.starts_with(':') {
        return of_commands(line, names, parameters);
    }
    let is_dotted = |c: char| is_word(c) || c == '.';
    let begin = line.rfind(|c| !is_dotted(c)).map_or(0, |at| at + line[at..].chars().next().map_or(1, char::len_utf8));
    let dotted = &line[begin..];
    // Names of procedures and functions may contain dots; otherwise a dot precedes a property key.
    let whole = |candidates: &[String]| -> Vec<String> {
        candidates.iter().filter(|name| starts_with(name, dotted)).cloned().collect()
    };
    if wanted(&line[..begin]) == Wanted::Procedure {
        return (begin, whole(&names.procedures));
    }
    if wanted(&line[..begin]) == Wanted::Database {
        return (begin, whole(&names.databases).iter().map(|name| identifier(name)).collect());
    }
    if dotted.contains('.') {
        let functions: Vec<String> = whole(&names.functions).into_iter().map(|name| name + "(").collect();
        if !functions.is_empty() {
            return (begin, functions);
        }
    }
    let begin = begin + dotted.rfind('.').map_or(0, |at| at + 1);
    let typed = &line[begin..];
    let plain = |candidates: &[String]| -> Vec<String> {
        candidates
            .iter()
            .filter(|name| starts_with(name, typed) && !name.contains(char::is_control))
            .map(|name| identifier(name))
            .collect()
    };
    let words = match wanted(&line[..begin]) {
        Wanted::Label => plain(&names.labels),
        Wanted::Type => plain(&names.types),
        Wanted::Key => plain(&names.keys),
        Wanted::Parameter => plain(parameters),
        _ if typed.is_empty() => vec![],
        _ => expression(line, typed, names),
    };
    (begin, words)
}

/// Keywords in the typed case, functions, and variables of the statement.
fn expression(line: &str, typed: &str, names: &Names) -> Vec<String> {
    let small = typed.chars().all(|c| !c.is_uppercase());
    let keywords = KEYWORDS.iter().filter(|word| starts_with(word, typed));
    let mut words: Vec<String> = keywords
        .map(|word| match small && word.chars().all(char::is_uppercase) {
            true => word.to_lowercase(),
            false => word.to_string(),
        })
        .collect();
    words.extend(names.functions.iter().filter(|name| starts_with(name, typed)).map(|name| name.clone() + "("));
    let earlier = &line[..line.len() - typed.len()];
    let variables = tokens(earlier).filter(|token| token.kind == Kind::Word && !is_keyword(token.text));
    words.extend(variables.map(|token| token.text.to_owned()).filter(|word| word.starts_with(typed) && word != typed));
    words.sort_by_key(|word| word.to_lowercase());
    words.dedup();
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names() -> Names {
        let list = |text: &str| text.split(',').map(str::to_owned).collect();
        Names {
            database: "sales".to_owned(),
            databases: list("sales,my-db"),
            labels: list("person,big city"),
            types: list("KNOWS"),
            keys: list("name,id"),
            procedures: list("db.labels,db.info"),
            functions: list("count,date.truncate"),
        }
    }

    fn completed(line: &str) -> Vec<String> {
        let (begin, words) = complete(line, &names(), &["limit".to_owned()]);
        words.iter().map(|word| format!("{}{word}", &line[..begin])).collect()
    }

    #[test]
    fn the_place_decides_what_is_offered() {
        assert_eq!(completed("MATCH (n:pe"), ["MATCH (n:person"]);
        assert_eq!(completed("MATCH (n:B"), ["MATCH (n:`big city`"]);
        assert_eq!(completed("MATCH (a)-[:kn"), ["MATCH (a)-[:KNOWS"]);
        assert_eq!(completed("MATCH (n {na"), ["MATCH (n {name"]);
        assert_eq!(completed("RETURN n.i"), ["RETURN n.id"]);
        assert_eq!(completed("CALL db.l"), ["CALL db.labels"]);
        assert_eq!(completed("RETURN date.t"), ["RETURN date.truncate("]);
        assert_eq!(completed("RETURN $l"), ["RETURN $limit"]);
        assert_eq!(completed("USE sa"), ["USE sales"]);
        assert_eq!(completed("drop database m"), ["drop database `my-db`"]);
        assert_eq!(completed("ret"), ["return"]);
        assert_eq!(completed("MATCH (names) RETURN na"), ["MATCH (names) RETURN names"]);
    }

    #[test]
    fn commands_are_completed_too() {
        assert_eq!(completed(":cl"), [":cluster"]);
        assert_eq!(completed(":format j"), [":format json"]);
        assert_eq!(completed(":use m"), [":use my-db"]);
    }
}
