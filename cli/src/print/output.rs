//! Prints rows in one of several formats.

use std::io::{self, BufWriter, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};

use crate::bolt::client::Rows;
use crate::bolt::value::Value;
use crate::style::Look;

use super::json;
use super::table::Table;
use super::text;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Format {
    Table,
    Csv,
    /// CSV with a byte order mark, and an apostrophe before what would be a formula.
    Spreadsheet,
    Json,
    Plain,
}

impl Format {
    pub const NAMES: [&'static str; 5] = ["table", "csv", "spreadsheet", "json", "plain"];

    /// The format for standard output, if the user has chosen none.
    pub fn usual() -> Format {
        if io::stdout().is_terminal() { Format::Table } else { Format::Plain }
    }

    pub fn parse(name: &str) -> Option<Format> {
        let formats = [Format::Table, Format::Csv, Format::Spreadsheet, Format::Json, Format::Plain];
        Self::NAMES.iter().position(|n| *n == name).map(|at| formats[at])
    }
}

/// Prints the rows of one statement, batch by batch.
pub struct Printer<W: Write> {
    format: Format,
    look: Look,
    out: BufWriter<W>,
    begun: bool,
    table: Option<Table>,
    pub rows: usize,
    /// The beginning of the first cell of CSV that a spreadsheet would run.
    pub formula: Option<String>,
}

impl<W: Write> Printer<W> {
    pub fn new(format: Format, look: Look, out: W) -> Printer<W> {
        Printer { format, look, out: BufWriter::new(out), begun: false, table: None, rows: 0, formula: None }
    }

    pub fn shortened(&self) -> bool {
        self.table.as_ref().is_some_and(|table| table.shortened)
    }

    /// By RFC 4180. Null is empty, and an empty string is quoted.
    fn csv_line(&mut self, cells: impl Iterator<Item = Option<String>>) -> io::Result<()> {
        let cells: Vec<String> = cells.map(|cell| cell.map_or(String::new(), |cell| self.csv_field(cell))).collect();
        writeln!(self.out, "{}", cells.join(","))
    }

    fn csv_field(&mut self, mut cell: String) -> String {
        if is_formula(&cell) {
            if self.format == Format::Spreadsheet {
                cell.insert(0, '\'');
            } else {
                self.formula.get_or_insert_with(|| cell.chars().take(40).collect());
            }
        }
        if self.look.width.is_some() {
            cell = text::printable(&cell); // a terminal shows it
        }
        match cell.is_empty() || cell.contains(['"', ',', '\n', '\r']) {
            true => format!("\"{}\"", cell.replace('"', "\"\"")),
            false => cell,
        }
    }

    fn begin(&mut self, columns: &[String], rows: &[Vec<Value>]) -> io::Result<()> {
        match self.format {
            Format::Csv | Format::Spreadsheet => {
                static MARKED: AtomicBool = AtomicBool::new(false);
                if self.format == Format::Spreadsheet && !MARKED.swap(true, Ordering::Relaxed) {
                    write!(self.out, "\u{feff}")?;
                }
                self.csv_line(columns.iter().map(|name| Some(name.clone())))
            }
            Format::Table if !rows.is_empty() => {
                let mut table = Table::new(columns, rows, self.look);
                table.header(columns, &mut self.out)?;
                self.table = Some(table);
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

impl<W: Write> Rows for Printer<W> {
    fn take(&mut self, columns: &[String], rows: Vec<Vec<Value>>) -> io::Result<()> {
        if columns.is_empty() {
            return Ok(());
        }
        if !self.begun {
            self.begin(columns, &rows)?;
            self.begun = true;
        }
        for row in &rows {
            match (self.format, &mut self.table) {
                (Format::Table, Some(table)) => table.row(columns, row, &mut self.out)?,
                (Format::Json, _) => writeln!(self.out, "{}", json::row(columns, row))?,
                (Format::Csv | Format::Spreadsheet, _) => self.csv_line(row.iter().map(csv))?,
                _ => writeln!(self.out, "{}", row.iter().map(plain).collect::<Vec<_>>().join("\t"))?,
            }
        }
        self.rows += rows.len();
        self.out.flush()
    }
}

/// Scripts read this format, so a UUID has no function around it.
fn plain(value: &Value) -> String {
    match value {
        Value::Uuid(bytes) => text::uuid(bytes),
        _ => text::cell(value),
    }
}

/// Composite values are JSON.
fn csv(value: &Value) -> Option<String> {
    Some(match value {
        Value::Null => return None,
        Value::Text(text) => text.clone(),
        Value::List(_) | Value::Map(_) | Value::Bytes(_) => json::value(value),
        Value::Structure(b'N' | b'R' | b'r' | b'P' | b'X' | b'Y', _) => json::value(value),
        Value::Uuid(bytes) => text::uuid(bytes),
        _ => text::literal(value),
    })
}

/// Source: OWASP, "CSV Injection". A number with a sign is harmless.
fn is_formula(cell: &str) -> bool {
    match cell.trim_start_matches([' ', '\t', '\r', '\n']).split_at_checked(1) {
        Some((_, "")) | None => false,
        Some(("+" | "-", rest)) => !rest.starts_with(|c: char| c.is_ascii_digit()) || rest.parse::<f64>().is_err(),
        Some((first, _)) => matches!(first, "=" | "@"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn print(format: Format, rows: Vec<Vec<Value>>) -> String {
        let mut printer = Printer::new(format, Look::default(), Vec::new());
        printer.take(&["a".to_owned(), "b,c".to_owned()], rows).unwrap();
        String::from_utf8(printer.out.into_inner().unwrap()).unwrap()
    }

    #[test]
    fn each_format_holds_all_of_a_value() {
        let rows = || vec![vec![Value::text("x\t\"y\"\n"), Value::Null], vec![Value::text(""), Value::List(vec![])]];
        assert_eq!(print(Format::Csv, rows()), "a,\"b,c\"\n\"x\t\"\"y\"\"\n\",\n\"\",[]\n");
        assert_eq!(print(Format::Plain, rows()), "x\\t\"y\"\\n\tnull\n\t[]\n");
        assert_eq!(print(Format::Json, rows()).lines().next(), Some(r#"{"a":"x\t\"y\"\n","b,c":null}"#));
    }

    #[test]
    fn a_signed_number_is_no_formula() {
        assert!(["=1+1", "@SUM(A1)", "+49 30", "-1+2", "\t=x", "-inf"].into_iter().all(is_formula));
        assert!(!["-1", "+1.5e-7", "-", "a=b", ""].into_iter().any(is_formula));
    }

    #[test]
    fn no_rows_leave_the_header_of_csv_alone() {
        assert_eq!(print(Format::Csv, vec![]), "a,\"b,c\"\n");
        assert_eq!(print(Format::Table, vec![]), "");
    }
}
