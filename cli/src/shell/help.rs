//! `:help NAME`: the server's entry for a clause, command, procedure, function or word of SQL.

use std::io::{self, Write};

use unicode_width::UnicodeWidthStr;

use crate::bolt::failure::Failure;
use crate::bolt::value::Value;
use crate::print::text::printable;
use crate::style::{BOLD, Look};

use super::manual;
use super::session::Session;

const ENTRIES: &str = "CALL dbms.help($name) YIELD name, exact, signature, description, example, keys \
    RETURN {name: name, exact: exact, signature: signature, description: description, example: example, keys: keys}";

/// Prints the text after `head`, and wraps further lines to the same column.
fn print_wrapped(head: &str, text: &str, look: &Look, out: &mut impl Write) -> io::Result<()> {
    let mut line = head.to_owned();
    for word in text.split_whitespace().map(printable) {
        if line.width() > head.width() && line.width() + word.width() > look.width.unwrap_or(usize::MAX) {
            writeln!(out, "{}", line.trim_end())?;
            line = " ".repeat(head.width());
        }
        line = format!("{line}{word} ");
    }
    writeln!(out, "{}", line.trim_end())
}

fn print_terms(terms: &[(&str, String)], look: &Look, out: &mut impl Write) -> io::Result<()> {
    let width = terms.iter().map(|(term, _)| term.width()).max().unwrap_or(0);
    terms.iter().try_for_each(|(term, text)| print_wrapped(&format!("  {:width$}  ", printable(term)), text, look, out))
}

fn describe_key(key: &Value) -> (&str, String) {
    let meaning = key.text_at("meaning");
    let text = match key.text_at("default") {
        "" => meaning.to_owned(),
        "required" => format!("{meaning} Required."),
        default => format!("{meaning} Default: {default}"),
    };
    (key.text_at("key"), text)
}

fn print_entry(entry: &Value, manual_url: Option<&str>, look: &Look, out: &mut impl Write) -> io::Result<()> {
    print_wrapped("", entry.text_at("signature"), look, out)?;
    print_wrapped("  ", &manual::link(entry.text_at("description"), manual_url), look, out)?;
    for keys in entry.items_at("keys").chunk_by(|a, b| a.text_at("argument") == b.text_at("argument")) {
        writeln!(out, "\n{}", look.paint(BOLD, &format!("Keys of {}", printable(keys[0].text_at("argument")))))?;
        print_terms(&keys.iter().map(describe_key).collect::<Vec<_>>(), look, out)?;
    }
    if !entry.text_at("example").is_empty() {
        writeln!(out, "\n{}", look.paint(BOLD, "Example"))?;
        entry.text_at("example").lines().try_for_each(|line| writeln!(out, "  {}", printable(line)))?;
    }
    writeln!(out)
}

fn list_heading(name: &str) -> String {
    match name.to_lowercase().as_str() {
        "clauses" => "The clauses of Cypher".to_owned(),
        "commands" => "Administration commands".to_owned(),
        "sql" => "The Cypher for SQL's words".to_owned(),
        _ => format!("Names like {}", printable(name)),
    }
}

pub fn show(session: &mut Session, name: &str) -> Result<(), Failure> {
    let parameters = Value::map([("name", Value::text(name))]);
    let entries = session.look_up(ENTRIES, &parameters)?;
    let (look, mut out) = (Look::of(&io::stdout()), io::stdout().lock());
    match entries.first().map(|entry| entry.get("exact")) {
        None => Err(Failure::Usage(format!(
            "no clause, command, procedure or function has a name like {name}; try a part of the name"
        ))),
        Some(Some(Value::Boolean(true))) => {
            let url = manual::url(&session.client);
            Ok(entries.iter().try_for_each(|entry| print_entry(entry, url.as_deref(), &look, &mut out))?)
        }
        Some(_) => {
            writeln!(out, "{}", look.paint(BOLD, &list_heading(name)))?;
            let terms: Vec<_> =
                entries.iter().map(|e| (e.text_at("name"), e.text_at("description").to_owned())).collect();
            Ok(print_terms(&terms, &look, &mut out)?)
        }
    }
}
