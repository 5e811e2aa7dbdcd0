//! `:schema`: prints the model of the session's database, as `db.schema.model` gives it.

use std::io::{self, Write};

use unicode_width::UnicodeWidthStr;

use crate::bolt::client::{Rows, SYSTEM};
use crate::bolt::failure::Failure;
use crate::bolt::value::Value;
use crate::print::output::Format;
use crate::print::text::{identifier, printable};
use crate::style::{BOLD, Look};

use super::session::{Session, remark};

const MODEL: &str = "CALL db.schema.model() YIELD kind, name, count, details \
    WHERE kind <> 'index' OR details.type <> 'LOOKUP' RETURN details {.*, kind, name, count}";
/// Each kind with its title, and whether the title is printed even without entries.
const SECTIONS: [(&str, &str, bool); 7] = [
    ("label", "Labels", true),
    ("type", "Relationship types", true),
    ("pattern", "Patterns", false),
    ("index", "Indexes", true),
    ("constraint", "Constraints", true),
    ("trigger", "Triggers", false),
    ("job", "Jobs", false),
];
const COLUMNS: [&str; 5] = ["kind", "name", "count", "properties", "definition"];

struct Entry {
    name: String,
    /// The name as Cypher writes it, or a whole pattern.
    heading: String,
    count: Option<i64>,
    /// Each key with the types of its values. Only labels and types have properties.
    properties: Option<Vec<(String, String)>>,
    definition: Option<String>,
}

fn pattern(item: &Value) -> String {
    let node = |end| match item.get(end).and_then(Value::as_text) {
        None => "()".to_owned(),
        Some("") => "(:!%)".to_owned(),
        Some(label) => format!("(:{})", identifier(label)),
    };
    format!("{}-[:{}]->{}", node("start"), identifier(item.text_at("name")), node("end"))
}

fn index_or_constraint(item: &Value) -> String {
    let names = |key| item.items_at(key).iter().filter_map(Value::as_text).map(identifier).collect::<Vec<_>>();
    let keys = names("properties").join(", ");
    let keys = if keys.is_empty() && item.text_at("kind") == "constraint" { keys } else { format!(" {{{keys}}}") };
    let target = format!(":{}{keys}", names("labelsOrTypes").join("|"));
    let target = if item.text_at("entityType") == "NODE" { format!("({target})") } else { format!("[{target}]") };
    let definition = format!("{} on {target}", item.text_at("type"));
    let more = match item.text_at("type").rsplit('_').next() {
        _ if item.text_at("kind") == "index" => item.text_at("state"),
        Some("CONDITION" | "DEGREE") => item.text_at("createStatement").rsplit(" REQUIRE ").next().unwrap_or(""),
        Some("TYPE") => item.text_at("propertyType"),
        _ => item.text_at("enforcedLabel"),
    };
    match more {
        "" | "ONLINE" => definition,
        more => format!("{definition}, {more}"),
    }
}

fn entry(item: &Value) -> Entry {
    let (name, count) = (item.text_at("name").to_owned(), item.get("count").and_then(Value::as_integer));
    let mut entry = Entry { heading: identifier(&name), name, count, properties: None, definition: None };
    match item.text_at("kind") {
        "label" | "type" => {
            let property = |one: &Value| (one.text_at("key").to_owned(), one.text_at("type").to_owned());
            entry.properties = Some(item.items_at("properties").iter().map(property).collect());
        }
        "pattern" => entry.heading = pattern(item),
        "index" | "constraint" => entry.definition = Some(index_or_constraint(item)),
        _ => {
            let [schedule, state, statement] = ["schedule", "state", "statement"].map(|key| item.text_at(key));
            entry.definition = Some(format!("{schedule}, {state}: {statement}"));
        }
    }
    entry
}

fn row(kind: &str, entry: Entry) -> Vec<Value> {
    let property = |(key, types)| (key, Value::Text(types));
    let definition = if kind == "pattern" { Some(entry.heading) } else { entry.definition };
    vec![
        Value::text(kind),
        Value::Text(entry.name),
        entry.count.map_or(Value::Null, Value::Integer),
        entry.properties.map_or(Value::Null, |all| Value::Map(all.into_iter().map(property).collect())),
        definition.map_or(Value::Null, Value::Text),
    ]
}

/// A table would shorten a long list of properties, so this function wraps the list instead.
fn print_entries(entries: &[Entry], width: usize, out: &mut impl Write) -> io::Result<()> {
    let count_of = |entry: &Entry| entry.count.map(|count| format!("  {count}")).unwrap_or_default();
    let name_width = entries.iter().map(|entry| entry.heading.width()).max().unwrap_or(0);
    let count_width = entries.iter().map(|entry| count_of(entry).len()).max().unwrap_or(0);
    for entry in entries {
        let name = &entry.heading;
        let mut line = format!("  {name}{}{:>count_width$} ", " ".repeat(name_width - name.width()), count_of(entry));
        let indent = line.width();
        let properties = entry.properties.iter().flatten().map(|(key, types)| format!("{}: {types}", identifier(key)));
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
    let model = session.look_up(MODEL, &Value::Map(vec![]))?;
    let of_kind = |kind: &'static str| model.iter().filter(move |item| item.text_at("kind") == kind);
    if session.format == Format::Table {
        let (look, mut out) = (Look::of(&io::stdout()), io::stdout().lock());
        for (kind, title, always) in SECTIONS {
            let entries: Vec<Entry> = of_kind(kind).map(entry).collect();
            if entries.is_empty() && (!always || of_kind("withheld").any(|item| item.text_at("name") == kind)) {
                continue;
            }
            writeln!(out, "{}", look.paint(BOLD, title))?;
            print_entries(&entries, look.width.unwrap_or(usize::MAX), &mut out)?;
        }
    } else {
        let rows = SECTIONS.iter().flat_map(|&(kind, ..)| of_kind(kind).map(move |item| row(kind, entry(item))));
        session.printer().take(&COLUMNS.map(str::to_owned), rows.collect())?;
    }
    of_kind("note").chain(of_kind("withheld")).for_each(|note| remark(note.text_at("text")));
    if session.client.in_transaction() {
        remark("the changes of the open transaction are not included");
    }
    Ok(())
}
