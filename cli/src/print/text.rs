//! Values in Cypher notation, on one line and without control characters.

use crate::bolt::value::Value;

use super::temporal;

/// Coordinate reference systems: SRID and name in Cypher.
const SYSTEMS: [(i64, &str); 4] = [(7203, "cartesian"), (9157, "cartesian-3d"), (4326, "wgs-84"), (4979, "wgs-84-3d")];

/// A table cell: like literal(), but top-level text has no quotes.
pub fn cell(value: &Value) -> String {
    match value {
        Value::Text(text) => printable(text),
        other => literal(other),
    }
}

/// The text with escapes for its control characters.
pub fn printable(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    escape(text, None, &mut out);
    out
}

pub fn literal(value: &Value) -> String {
    let mut out = String::new();
    write(value, &mut out);
    out
}

/// The usual form of a UUID, with hyphens.
pub fn uuid(bytes: &[u8; 16]) -> String {
    let hex = format!("{:032x}", u128::from_be_bytes(*bytes));
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
}

/// A name, in backticks if Cypher needs them.
pub fn identifier(name: &str) -> String {
    let plain = name.chars().all(|c| c.is_alphanumeric() || c == '_') && !name.starts_with(|c: char| c.is_numeric());
    if plain && !name.is_empty() { name.to_owned() } else { format!("`{}`", printable(name).replace('`', "``")) }
}

fn escape(text: &str, quote: Option<char>, out: &mut String) {
    for c in text.chars() {
        match c {
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '\\' if quote.is_some() => out.push_str("\\\\"),
            c if Some(c) == quote => out.extend(['\\', c]),
            c if c.is_control() => out.push_str(&format!("\\u{:04X}", c as u32)),
            c => out.push(c),
        }
    }
}

fn write(value: &Value, out: &mut String) {
    match value {
        Value::Null => out.push_str("null"),
        Value::Boolean(b) => out.push_str(if *b { "true" } else { "false" }),
        Value::Integer(n) => out.push_str(&n.to_string()),
        Value::Float(x) if x.is_nan() => out.push_str("NaN"),
        Value::Float(x) if x.is_infinite() => out.push_str(if *x > 0.0 { "Infinity" } else { "-Infinity" }),
        Value::Float(x) => out.push_str(&format!("{x:?}")),
        Value::Text(text) => {
            out.push('\'');
            escape(text, Some('\''), out);
            out.push('\'');
        }
        Value::Bytes(bytes) => {
            out.push_str("0x");
            bytes.iter().for_each(|byte| out.push_str(&format!("{byte:02x}")));
        }
        Value::Uuid(bytes) => out.push_str(&format!("uuid('{}')", uuid(bytes))),
        Value::List(items) => {
            out.push('[');
            separated(items, out, write);
            out.push(']');
        }
        Value::Map(entries) => map(entries, out),
        Value::Structure(tag, fields) => structure(*tag, fields, out),
    }
}

fn separated<T>(items: &[T], out: &mut String, mut each: impl FnMut(&T, &mut String)) {
    for (at, item) in items.iter().enumerate() {
        if at > 0 {
            out.push_str(", ");
        }
        each(item, out);
    }
}

fn map(entries: &[(String, Value)], out: &mut String) {
    out.push('{');
    separated(entries, out, |(key, value), out| {
        out.push_str(&identifier(key));
        out.push_str(": ");
        write(value, out);
    });
    out.push('}');
}

fn properties(value: Option<&Value>, out: &mut String) {
    if let Some(Value::Map(entries)) = value {
        if !entries.is_empty() {
            if !out.ends_with(['(', '[']) {
                out.push(' ');
            }
            map(entries, out);
        }
    }
}

fn structure(tag: u8, fields: &[Value], out: &mut String) {
    match (tag, fields) {
        (b'N', [_, labels, rest @ ..]) => {
            out.push('(');
            for label in labels.items().iter().filter_map(Value::as_text) {
                out.push(':');
                out.push_str(&identifier(label));
            }
            properties(rest.first(), out);
            out.push(')');
        }
        (b'R', [_, _, _, Value::Text(kind), rest @ ..]) | (b'r', [_, Value::Text(kind), rest @ ..]) => {
            out.push_str("[:");
            out.push_str(&identifier(kind));
            properties(rest.first(), out);
            out.push(']');
        }
        (b'P', [nodes, relationships, steps]) => path(nodes.items(), relationships.items(), steps.items(), out),
        (b'X' | b'Y', [srid, coordinates @ ..]) => {
            out.push_str("point({");
            for (name, coordinate) in ["x", "y", "z"].iter().zip(coordinates) {
                out.push_str(&format!("{name}: "));
                write(coordinate, out);
                out.push_str(", ");
            }
            match SYSTEMS.iter().find(|(number, _)| Some(*number) == srid.as_integer()) {
                Some((_, name)) => out.push_str(&format!("crs: '{name}'}})")),
                None => out.push_str(&format!("srid: {}}})", literal(srid))),
            }
        }
        _ => out.push_str(&temporal::text(tag, fields).unwrap_or_else(|| format!("<structure {tag:#04x}>"))),
    }
}

/// `steps` has pairs: the relationship's index from 1 (negative: traversed backwards) and the next node's index from 0.
fn path(nodes: &[Value], relationships: &[Value], steps: &[Value], out: &mut String) {
    if let Some(first) = nodes.first() {
        write(first, out);
    }
    for step in steps.chunks(2) {
        let (Some(way), Some(node)) = (step[0].as_integer(), step.get(1).and_then(Value::as_integer)) else { return };
        let relationship = (way.unsigned_abs() as usize).checked_sub(1).and_then(|at| relationships.get(at));
        out.push_str(if way < 0 { "<-" } else { "-" });
        write(relationship.unwrap_or(&Value::Null), out);
        out.push_str(if way < 0 { "-" } else { "->" });
        write(nodes.get(node as usize).unwrap_or(&Value::Null), out);
    }
}

#[cfg(test)]
pub mod tests {
    use super::*;

    pub fn node(label: &str, properties: Value) -> Value {
        let labels = Value::List(vec![Value::text(label)]);
        Value::Structure(b'N', vec![Value::Integer(1), labels, properties, Value::text("e1")])
    }

    #[test]
    fn entities_look_as_in_a_pattern() {
        let ada = node("person", Value::map([("id", Value::Integer(1)), ("first name", Value::text("A'da"))]));
        assert_eq!(literal(&ada), r"(:person {id: 1, `first name`: 'A\'da'})");
        let kind = Value::Structure(b'r', vec![Value::Integer(3), Value::text("KNOWS"), Value::Map(vec![])]);
        let steps = Value::List([-1, 1].map(Value::Integer).to_vec());
        let nodes = Value::List(vec![node("a", Value::Map(vec![])), node("b b", Value::Map(vec![]))]);
        let path = Value::Structure(b'P', vec![nodes, Value::List(vec![kind]), steps]);
        assert_eq!(literal(&path), "(:a)<-[:KNOWS]-(:`b b`)");
    }

    #[test]
    fn cells_hold_nothing_that_a_terminal_obeys() {
        assert_eq!(cell(&Value::text("a\n\u{1b}[31mb")), "a\\n\\u001B[31mb");
        assert_eq!(cell(&Value::List(vec![Value::Float(1.0), Value::text("x")])), "[1.0, 'x']");
    }
}
