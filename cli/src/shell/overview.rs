//! `:schema`: the labels, relationship types, indexes and constraints of the session's database.

use std::io::{self, Write};

use unicode_width::UnicodeWidthStr;

use crate::bolt::client::{Client, Rows, SYSTEM};
use crate::bolt::failure::Failure;
use crate::bolt::value::Value;
use crate::print::output::Format;
use crate::print::text::{identifier, printable};
use crate::style::{Look, BOLD};

use super::session::{remark, Session};

/// Properties come from this many entities of each label and type, so that a large graph answers at once.
const SAMPLE: i64 = 1000;
const COLUMNS: [&str; 5] = ["kind", "name", "count", "properties", "definition"];

#[derive(Default)]
struct Entry {
    name: String,
    count: Option<i64>,
    /// Each key with the types of its values.
    properties: Vec<(String, String)>,
    definition: Option<String>,
}

struct Section {
    kind: &'static str,
    title: &'static str,
    /// None if the user may not list the entries.
    entries: Option<Vec<Entry>>,
}

/// Runs a statement that returns N columns.
fn ask<const N: usize>(client: &mut Client, statement: &str) -> Result<Vec<[Value; N]>, Failure> {
    let mut rows: Vec<Vec<Value>> = Vec::new();
    client.run(statement, &Value::Map(vec![]), &mut rows)?;
    Ok(rows.into_iter().filter_map(|row| row.try_into().ok()).collect())
}

fn text_of(value: &Value) -> &str {
    value.as_text().unwrap_or_default()
}

fn joined(list: &Value, separator: &str, write: impl Fn(&str) -> String) -> String {
    list.items().iter().map(|item| write(text_of(item))).collect::<Vec<_>>().join(separator)
}

/// A name for a statement. The server reads `\uXXXX` inside backticks too, so backslashes may need escaping.
fn backticked(name: &str) -> String {
    let backslash = if name.contains("\\u") { "\\u005C" } else { "\\" };
    format!("`{}`", name.replace('`', "``").replace('\\', backslash))
}

/// Counts and samples the entities that a pattern binds to `e`.
fn describe(client: &mut Client, name: &str, pattern: &str) -> Result<Entry, Failure> {
    let count = ask(client, &format!("MATCH {pattern} RETURN count(e)"))?.first().and_then(|[n]| n.as_integer());
    let sample = format!(
        "MATCH {pattern} WITH e LIMIT {SAMPLE} UNWIND keys(e) AS key \
         RETURN key, collect(DISTINCT valueType(e[key])) ORDER BY key"
    );
    let properties = ask(client, &sample)?
        .iter()
        .map(|[key, types]| (text_of(key).to_owned(), joined(types, " | ", |name| name.replace(" NOT NULL", ""))))
        .collect();
    Ok(Entry { name: name.to_owned(), count, properties, definition: None })
}

fn entities(client: &mut Client, listing: &str, pattern: fn(&str) -> String) -> Result<Vec<Entry>, Failure> {
    let mut names: Vec<String> = ask(client, listing)?.iter().map(|[name]| text_of(name).to_owned()).collect();
    names.sort();
    names.iter().map(|name| describe(client, name, &pattern(&backticked(name)))).collect()
}

/// The indexes or the constraints. `state` is an expression for a state that is worth showing, or null.
fn definitions(client: &mut Client, listing: &str, state: &str) -> Result<Vec<Entry>, Failure> {
    let statement = format!(
        "{listing} YIELD * WHERE type <> 'LOOKUP' \
         RETURN name, type, entityType, labelsOrTypes, properties, {state} AS remark ORDER BY name"
    );
    let entry = |[name, kind, entity, labels, keys, state]: [Value; 6]| {
        let target = format!(":{} {{{}}}", joined(&labels, "|", identifier), joined(&keys, ", ", identifier));
        let pattern = if text_of(&entity) == "NODE" { format!("({target})") } else { format!("[{target}]") };
        let state = state.as_text().map(|state| format!(", {state}")).unwrap_or_default();
        let definition = Some(format!("{} on {pattern}{state}", text_of(&kind)));
        Entry { name: text_of(&name).to_owned(), definition, ..Entry::default() }
    };
    Ok(ask(client, &statement)?.into_iter().map(entry).collect())
}

fn read(client: &mut Client) -> Result<[Section; 4], Failure> {
    let section = |kind, title, entries: Result<Vec<Entry>, Failure>| match entries {
        Err(Failure::Server(refusal)) if refusal.code.ends_with(".Forbidden") => {
            remark(&format!("{title} are left out: {}", refusal.message));
            Ok(Section { kind, title, entries: None })
        }
        other => other.map(|entries| Section { kind, title, entries: Some(entries) }),
    };
    let relationships = |name: &str| format!("()-[e:{name}]->()");
    Ok([
        section("label", "Labels", entities(client, "CALL db.labels()", |name| format!("(e:{name})")))?,
        section("type", "Relationship types", entities(client, "CALL db.relationshipTypes()", relationships))?,
        section("index", "Indexes", definitions(client, "SHOW INDEXES", "nullIf(state, 'ONLINE')"))?,
        section("constraint", "Constraints", definitions(client, "SHOW CONSTRAINTS", "propertyType"))?,
    ])
}

fn row(kind: &str, entry: &Entry) -> Vec<Value> {
    let properties = entry.properties.iter().map(|(key, types)| (key.clone(), Value::text(types))).collect();
    vec![
        Value::text(kind),
        Value::text(&entry.name),
        entry.count.map_or(Value::Null, Value::Integer),
        entry.count.map_or(Value::Null, |_| Value::Map(properties)),
        entry.definition.clone().map_or(Value::Null, Value::Text),
    ]
}

/// A table would shorten a long list of properties, so this function wraps the list instead.
fn print_entries(entries: &[Entry], width: usize, out: &mut impl Write) -> io::Result<()> {
    let count_of = |entry: &Entry| entry.count.map(|count| format!("  {count}")).unwrap_or_default();
    let name_width = entries.iter().map(|entry| identifier(&entry.name).width()).max().unwrap_or(0);
    let count_width = entries.iter().map(|entry| count_of(entry).len()).max().unwrap_or(0);
    for entry in entries {
        let name = identifier(&entry.name);
        let mut line = format!("  {name}{}{:>count_width$} ", " ".repeat(name_width - name.width()), count_of(entry));
        let indent = line.width();
        let properties = entry.properties.iter().map(|(key, types)| format!("{}: {types}", identifier(key)));
        for (position, item) in properties.chain(entry.definition.clone()).enumerate() {
            if position > 0 {
                line.push(',');
                if line.width() + item.width() + 2 > width {
                    writeln!(out, "{line}")?;
                    line = " ".repeat(indent);
                }
            }
            line = format!("{line} {}", printable(&item));
        }
        writeln!(out, "{}", line.trim_end())?;
    }
    writeln!(out, "{}", if entries.is_empty() { "  none\n" } else { "" })
}

pub fn show(session: &mut Session) -> Result<(), Failure> {
    if session.client.database.eq_ignore_ascii_case(SYSTEM) {
        return Err(Failure::Usage("the database system has no graph; :use chooses another database".to_owned()));
    }
    // An error would roll back the user's transaction, so an open transaction makes this command use another connection.
    let mut other = session.client.in_transaction().then(|| session.client.another());
    let sections = read(other.as_mut().unwrap_or(&mut session.client))?;
    let entries = || sections.iter().flat_map(|section| section.entries.iter().flatten().map(|e| (section.kind, e)));
    if session.format == Format::Table {
        let (look, mut out) = (Look::of(&io::stdout()), io::stdout().lock());
        for section in &sections {
            let Some(entries) = &section.entries else { continue };
            writeln!(out, "{}", look.paint(BOLD, section.title))?;
            print_entries(entries, look.width.unwrap_or(usize::MAX), &mut out)?;
        }
    } else {
        let rows = entries().map(|(kind, entry)| row(kind, entry)).collect();
        session.printer().take(&COLUMNS.map(str::to_owned), rows)?;
    }
    if entries().any(|(_, entry)| entry.count > Some(SAMPLE)) {
        remark(&format!("the properties are those of the first {SAMPLE} entities of each label and type"));
    }
    if other.is_some() {
        remark("the changes of the open transaction are not included");
    }
    Ok(())
}
