//! The plan of EXPLAIN and PROFILE as a table: one row per operator, inputs below it.

use crate::bolt::value::Value;

const ARGUMENTS: [(&str, &str); 11] = [
    ("Details", "details"),
    ("EstimatedRows", "estimated rows"),
    ("Rows", "rows"),
    ("DbHits", "db hits"),
    ("Time", "time ns"),
    ("SpilledBytes", "spilled bytes"),
    ("PageCacheMisses", "page faults"),
    ("DiskWaitTime", "disk wait ns"),
    ("WrittenBytes", "written bytes"),
    ("Corrected", "corrected"),
    ("AbandonedDbHits", "abandoned db hits"),
];

/// Columns and rows, without empty columns. None if the summary has no plan.
pub fn table(summary: &Value) -> Option<(Vec<String>, Vec<Vec<Value>>)> {
    let plan = summary.get("profile").or_else(|| summary.get("plan"))?;
    let mut rows = Vec::new();
    walk(plan, "", &mut rows);
    let used: Vec<bool> = (0..=ARGUMENTS.len()).map(|at| rows.iter().any(|row| row[at] != Value::Null)).collect();
    let keep = |row: Vec<Value>| row.into_iter().zip(&used).filter(|(_, used)| **used).map(|(value, _)| value);
    let names = std::iter::once("operator").chain(ARGUMENTS.iter().map(|(_, name)| *name));
    let columns = names.zip(&used).filter(|(_, used)| **used).map(|(name, _)| name.to_owned()).collect();
    Some((columns, rows.into_iter().map(|row| keep(row).collect()).collect()))
}

/// The first input keeps the indentation; further ones are indented and come first.
fn walk(plan: &Value, indent: &str, rows: &mut Vec<Vec<Value>>) {
    let name = plan.get("operatorType").and_then(Value::as_text).unwrap_or("?");
    let arguments = plan.get("args").unwrap_or(&Value::Null);
    let mut row = vec![Value::Text(format!("{indent}+{name}"))];
    row.extend(ARGUMENTS.iter().map(|(key, _)| match arguments.get(key) {
        Some(Value::Float(x)) if x.abs() < 1e15 => Value::Integer(x.round() as i64), // an estimate
        None if *key == "Details" => Value::text(""),
        value => value.cloned().unwrap_or(Value::Null),
    }));
    rows.push(row);
    let children = plan.get("children").unwrap_or(&Value::Null).items();
    for (at, child) in children.iter().enumerate().rev() {
        let deeper = if at > 0 { format!("{indent}| ") } else { indent.to_owned() };
        walk(child, &deeper, rows);
    }
}
