//! Prints the results of all databases as if one statement had returned them, with a column for the database.

use std::fs::{self, File};
use std::io::{self, Seek, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{env, mem, process};

use unicode_width::UnicodeWidthStr;

use crate::bolt::client::Rows;
use crate::bolt::value::Value;
use crate::print::message;
use crate::print::output::{Format, Printer};
use crate::style::{DIM, Look, say};

pub const COLUMN: &str = "database";
/// A table takes the widths of its columns from this many rows, since one database's rows say little about the others.
const TABLE_SAMPLE_ROWS: usize = 10_000;

/// All rows that have the same columns.
struct Section {
    /// The first is the column for the database.
    columns: Vec<String>,
    printer: Printer<io::Stdout>,
    /// The first rows of a table, until they are printed. None afterwards, and in other formats.
    sample: Option<Vec<Vec<Value>>>,
    /// The offset and length of each batch that waits in the temporary file.
    postponed: Vec<(u64, usize)>,
}

impl Section {
    fn print(&mut self, rows: Vec<Vec<Value>>) -> io::Result<()> {
        let Some(sample) = &mut self.sample else { return self.printer.take(&self.columns, rows) };
        sample.extend(rows);
        if sample.len() >= TABLE_SAMPLE_ROWS { self.print_sample() } else { Ok(()) }
    }

    fn print_sample(&mut self) -> io::Result<()> {
        let Some(mut sample) = self.sample.take() else { return Ok(()) };
        sample.sort_by(|a, b| a[0].as_text().cmp(&b[0].as_text()));
        self.printer.take(&self.columns, sample)
    }
}

/// A header is printed once, and all its rows follow it. If a script's results differ in their columns, the first kind
/// is therefore printed as it arrives, and the others wait in a temporary file until the end.
pub struct Results {
    format: Format,
    /// In a table each name is padded to the longest, so that no name is shortened for coming late.
    name_width: usize,
    sections: Vec<Section>,
    temporary: Option<File>,
}

impl Results {
    pub fn new(format: Format, databases: &[String]) -> Results {
        let longest = databases.iter().map(|name| name.width()).max().unwrap_or(0);
        let name_width = if format == Format::Table { longest } else { 0 };
        Results { format, name_width, sections: vec![], temporary: None }
    }

    pub fn take(&mut self, database: &str, columns: Vec<String>, mut rows: Vec<Vec<Value>>) -> io::Result<()> {
        let name = database.to_owned() + &" ".repeat(self.name_width.saturating_sub(database.width()));
        rows.iter_mut().for_each(|row| row.insert(0, Value::text(&name)));
        let at = self.section_of(columns);
        if at == 0 || matches!(self.format, Format::Json | Format::Plain) {
            return self.sections[at].print(rows);
        }
        let place = self.postpone(rows).map_err(|error| {
            io::Error::other(format!("a temporary file in {} (TMPDIR): {error}", env::temp_dir().display()))
        })?;
        self.sections[at].postponed.push(place);
        Ok(())
    }

    fn section_of(&mut self, mut columns: Vec<String>) -> usize {
        if let Some(at) = self.sections.iter().position(|section| section.columns[1..] == columns) {
            return at;
        }
        let mut name = COLUMN.to_owned();
        while columns.contains(&name) {
            name.insert(0, '_');
        }
        columns.insert(0, name);
        let printer = Printer::new(self.format, Look::of(&io::stdout()), io::stdout());
        let sample = (self.format == Format::Table).then(Vec::new);
        self.sections.push(Section { columns, printer, sample, postponed: vec![] });
        self.sections.len() - 1
    }

    fn postpone(&mut self, rows: Vec<Vec<Value>>) -> io::Result<(u64, usize)> {
        let file = match &mut self.temporary {
            Some(file) => file,
            none => none.insert(temporary_file()?),
        };
        let mut bytes = Vec::new();
        Value::List(rows.into_iter().map(Value::List).collect()).pack(&mut bytes);
        let offset = file.stream_position()?;
        file.write_all(&bytes)?;
        Ok((offset, bytes.len()))
    }

    /// Prints the rows that have been held back, and then the warnings about all rows.
    pub fn finish(self) -> io::Result<()> {
        let (mut formula, mut shortened) = (None, false);
        for mut section in self.sections {
            for (offset, length) in mem::take(&mut section.postponed) {
                let Some(file) = &self.temporary else { unreachable!("postpone() has made one") };
                section.print(read_rows(file, offset, length)?)?;
            }
            section.print_sample()?;
            shortened |= section.printer.shortened();
            formula = formula.or(section.printer.formula);
        }
        let look = Look::of(&io::stderr());
        if let Some(cell) = formula {
            say(&message::formula(&cell, look));
        }
        if shortened {
            say(&look.paint(DIM, "cells ending in … were shortened (--format plain shows all)"));
        }
        Ok(())
    }
}

/// Only this user can read the file, and it loses its name at once, so that it never outlives the process.
fn temporary_file() -> io::Result<File> {
    let now_ns = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
    let path = env::temp_dir().join(format!("lgraph_cli-{}-{now_ns}", process::id()));
    let file = File::options().read(true).write(true).create_new(true).mode(0o600).open(&path)?;
    fs::remove_file(&path)?;
    Ok(file)
}

fn read_rows(file: &File, offset: u64, length: usize) -> io::Result<Vec<Vec<Value>>> {
    let mut bytes = vec![0; length];
    file.read_exact_at(&mut bytes, offset)?;
    let rows = Value::unpack(&mut bytes.as_slice()).ok_or_else(|| io::Error::other("the temporary file is damaged"))?;
    Ok(rows.items().iter().map(|row| row.items().to_vec()).collect())
}
