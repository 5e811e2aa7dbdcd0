//! Tables that fit the terminal. The first batch of rows sets the widths, so that rows can be printed as they arrive.

use std::io::{self, Write};

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use crate::bolt::value::Value;
use crate::style::{BOLD, DIM, Look};

use super::text;

const NARROWEST: usize = 8; // narrower columns are unreadable

pub struct Table {
    widths: Vec<usize>,
    numbers: Vec<bool>, // right-aligned columns
    look: Look,
    /// True if a cell was shortened.
    pub shortened: bool,
    /// Some: one line per value instead of one per row; the number of rows printed so far.
    below: Option<usize>,
}

fn is_number(value: &Value) -> bool {
    matches!(value, Value::Integer(_) | Value::Float(_))
}

/// Column widths that fit into `room`; only the widest columns are shortened. None if they would become unreadable.
fn fit(natural: &[usize], room: usize) -> Option<Vec<usize>> {
    let taken = |most: usize| natural.iter().map(|width| (*width).min(most)).sum::<usize>();
    let widest = natural.iter().copied().max().unwrap_or(0);
    if taken(widest) <= room {
        return Some(natural.to_vec());
    }
    let most = (NARROWEST..widest).rev().find(|most| taken(*most) <= room)?;
    let mut spare = room - taken(most);
    let widths = natural.iter().map(|width| {
        let extra = width.saturating_sub(most).min(spare);
        spare -= extra;
        (*width).min(most) + extra
    });
    Some(widths.collect())
}

fn shorten(text: &str, width: usize) -> String {
    let mut out = String::new();
    let mut used = 1; // the ellipsis
    for c in text.chars() {
        used += c.width().unwrap_or(0);
        if used > width {
            break;
        }
        out.push(c);
    }
    out + "…"
}

impl Table {
    /// Without a terminal width nothing is shortened.
    pub fn new(columns: &[String], rows: &[Vec<Value>], look: Look) -> Table {
        let mut natural: Vec<usize> = columns.iter().map(|name| text::cell(&Value::text(name)).width()).collect();
        for row in rows {
            for (width, value) in natural.iter_mut().zip(row) {
                *width = (*width).max(text::cell(value).width());
            }
        }
        let numbers = (0..columns.len())
            .map(|at| {
                let values = || rows.iter().filter_map(|row| row.get(at)).filter(|value| **value != Value::Null);
                values().next().is_some() && values().all(is_number)
            })
            .collect();
        let frame = 3 * columns.len().max(1) - 1;
        let fitting = match look.width {
            Some(terminal) => fit(&natural, terminal.saturating_sub(frame)),
            None => Some(natural.clone()),
        };
        let below = match &fitting {
            Some(widths) if *widths == natural || rows.len() > 1 => None,
            _ => Some(0),
        };
        let widths = fitting.unwrap_or(natural);
        Table { widths, numbers, look, shortened: false, below }
    }

    pub fn header(&mut self, columns: &[String], out: &mut dyn Write) -> io::Result<()> {
        if self.below.is_some() {
            return Ok(());
        }
        let names: Vec<Value> = columns.iter().map(|name| Value::text(name)).collect();
        self.line(&names, Some(BOLD), out)?;
        let rule: Vec<String> = self.widths.iter().map(|width| "─".repeat(width + 2)).collect();
        writeln!(out, "{}", self.look.paint(DIM, &rule.join("┼")))
    }

    pub fn row(&mut self, columns: &[String], row: &[Value], out: &mut dyn Write) -> io::Result<()> {
        match self.below {
            Some(before) => {
                self.below = Some(before + 1);
                self.record(columns, row, before, out)
            }
            None => self.line(row, None, out),
        }
    }

    fn line(&mut self, row: &[Value], style: Option<&str>, out: &mut dyn Write) -> io::Result<()> {
        let mut line = String::new();
        for (at, value) in row.iter().enumerate() {
            let width = self.widths.get(at).copied().unwrap_or(0);
            let mut cell = text::cell(value);
            if self.look.width.is_some() && cell.width() > width {
                cell = shorten(&cell, width);
                self.shortened = true;
            }
            let blank = " ".repeat(width.saturating_sub(cell.width()));
            let style = style.or(if *value == Value::Null { Some(DIM) } else { None });
            let cell = style.map_or(cell.clone(), |style| self.look.paint(style, &cell));
            if at > 0 {
                line.push_str(&self.look.paint(DIM, "│"));
            }
            let (left, right) = if self.numbers.get(at) == Some(&true) { (&*blank, "") } else { ("", &*blank) };
            line.push_str(&format!(" {left}{cell}{right} "));
        }
        writeln!(out, "{}", line.trim_end())
    }

    fn record(&self, columns: &[String], row: &[Value], before: usize, out: &mut dyn Write) -> io::Result<()> {
        if before > 0 {
            writeln!(out)?;
        }
        let name_width = columns.iter().map(|name| name.width()).max().unwrap_or(0);
        for (name, value) in columns.iter().zip(row) {
            let blank = " ".repeat(name_width - name.width());
            let name = self.look.paint(BOLD, &text::cell(&Value::text(name)));
            writeln!(out, " {name}{blank} {} {}", self.look.paint(DIM, "│"), text::cell(value))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn print(columns: &[&str], rows: &[Vec<Value>], terminal: Option<usize>) -> (String, bool) {
        let columns: Vec<String> = columns.iter().map(|name| name.to_string()).collect();
        let mut table = Table::new(&columns, rows, Look { colour: false, width: terminal });
        let mut out = Vec::new();
        table.header(&columns, &mut out).unwrap();
        rows.iter().for_each(|row| table.row(&columns, row, &mut out).unwrap());
        (String::from_utf8(out).unwrap(), table.shortened)
    }

    #[test]
    fn numbers_stand_right_and_wide_characters_count_twice() {
        let rows = [vec![Value::Integer(1), Value::text("日本")], vec![Value::Integer(10), Value::Null]];
        let expected = " id │ name\n────┼──────\n  1 │ 日本\n 10 │ null\n";
        assert_eq!(print(&["id", "name"], &rows, None), (expected.to_owned(), false));
    }

    #[test]
    fn wide_columns_give_way() {
        assert_eq!(fit(&[4, 50, 12], 40), Some(vec![4, 24, 12]));
        assert_eq!(fit(&[50, 50], 41), Some(vec![21, 20]));
        assert_eq!(fit(&[50, 50, 50], 20), None);
        let rows = [vec![Value::Integer(1), Value::text(&"x".repeat(50))], vec![Value::Integer(2), Value::text("y")]];
        let (text, shortened) = print(&["id", "name"], &rows, Some(20));
        assert!(shortened && text.lines().all(|line| line.width() <= 20), "{text}");
    }

    #[test]
    fn a_single_row_that_does_not_fit_is_printed_whole() {
        let rows = [vec![Value::Integer(1), Value::text(&"x".repeat(50))]];
        assert_eq!(print(&["id", "name"], &rows, Some(20)).0, format!(" id   │ 1\n name │ {}\n", "x".repeat(50)));
    }
}
