//! Values as JSON. Nodes and relationships become objects, temporal values ISO 8601 strings, bytes lists of numbers.

use crate::bolt::value::Value;

use super::{temporal, text};

/// A row as one JSON document.
pub fn row(columns: &[String], values: &[Value]) -> String {
    let mut out = String::new();
    object(columns.iter().map(String::as_str).zip(values), &mut out);
    out
}

pub fn value(value: &Value) -> String {
    let mut out = String::new();
    write(value, &mut out);
    out
}

fn object<'a>(entries: impl Iterator<Item = (&'a str, &'a Value)>, out: &mut String) {
    out.push('{');
    for (at, (key, value)) in entries.enumerate() {
        if at > 0 {
            out.push(',');
        }
        string(key, out);
        out.push(':');
        write(value, out);
    }
    out.push('}');
}

fn string(text: &str, out: &mut String) {
    out.push('"');
    for c in text.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            c if c.is_control() => out.push_str(&format!("\\u{:04x}", c as u32)),
            c => out.push(c),
        }
    }
    out.push('"');
}

fn list(items: &[Value], out: &mut String) {
    out.push('[');
    for (at, item) in items.iter().enumerate() {
        if at > 0 {
            out.push(',');
        }
        write(item, out);
    }
    out.push(']');
}

fn write(value: &Value, out: &mut String) {
    match value {
        Value::Float(x) if !x.is_finite() => string(&text::literal(value), out), // JSON has no NaN or infinity
        Value::Null | Value::Boolean(_) | Value::Integer(_) | Value::Float(_) => out.push_str(&text::literal(value)),
        Value::Text(text) => string(text, out),
        Value::Uuid(bytes) => string(&text::uuid(bytes), out),
        Value::Bytes(bytes) => list(&bytes.iter().map(|b| Value::Integer(i64::from(*b))).collect::<Vec<_>>(), out),
        Value::List(items) => list(items, out),
        Value::Map(entries) => object(entries.iter().map(|(key, value)| (key.as_str(), value)), out),
        Value::Structure(tag, fields) => structure(*tag, fields, out),
    }
}

/// Before Bolt 5, entities only have a numeric id.
fn element_id<'a>(fields: &'a [Value], at: usize, number: usize) -> &'a Value {
    fields.get(at).unwrap_or(&fields[number])
}

fn structure(tag: u8, fields: &[Value], out: &mut String) {
    let named: Vec<(&str, &Value)> = match (tag, fields) {
        (b'N', [_, labels, properties, ..]) => {
            vec![("elementId", element_id(fields, 3, 0)), ("labels", labels), ("properties", properties)]
        }
        (b'R', [_, _, _, kind, properties, ..]) => vec![
            ("elementId", element_id(fields, 5, 0)),
            ("startNodeElementId", element_id(fields, 6, 1)),
            ("endNodeElementId", element_id(fields, 7, 2)),
            ("type", kind),
            ("properties", properties),
        ],
        (b'r', [_, kind, properties, ..]) => {
            vec![("elementId", element_id(fields, 3, 0)), ("type", kind), ("properties", properties)]
        }
        (b'P', [nodes, relationships, ..]) => vec![("nodes", nodes), ("relationships", relationships)],
        (b'X', [srid, x, y]) => vec![("srid", srid), ("x", x), ("y", y)],
        (b'Y', [srid, x, y, z]) => vec![("srid", srid), ("x", x), ("y", y), ("z", z)],
        _ => {
            let text = temporal::text(tag, fields).unwrap_or_else(|| text::literal(&Value::Structure(tag, vec![])));
            return string(&text, out);
        }
    };
    object(named.into_iter(), out);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_one_document_in_the_order_of_its_columns() {
        let values = [Value::text("a\"\n"), Value::Float(f64::NAN), Value::Structure(b'D', vec![Value::Integer(0)])];
        let columns = ["z", "x", "d"].map(str::to_owned);
        assert_eq!(row(&columns, &values), r#"{"z":"a\"\n","x":"NaN","d":"1970-01-01"}"#);
    }

    #[test]
    fn a_node_is_an_object() {
        let node = super::text::tests::node("a", Value::map([("k", Value::Null)]));
        assert_eq!(value(&node), r#"{"elementId":"e1","labels":["a"],"properties":{"k":null}}"#);
    }
}
