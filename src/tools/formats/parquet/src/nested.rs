//! Assembles structs, maps and nested lists from their leaf columns.
//! Source: parquet-format, "Nested Encoding" and "Logical Type Definitions".

use std::collections::VecDeque;

use parquet::basic::{ConvertedType, Repetition};
use parquet::schema::types::Type;

use crate::{Cell, Kind, Result};

/// A cell with its own copy of the bytes.
pub struct OwnedCell(Cell, Option<Vec<u8>>);

impl OwnedCell {
    pub(crate) fn new(cell: Cell) -> OwnedCell {
        let bytes = (!cell.bytes.is_null()).then(|| cell.as_bytes().to_vec());
        OwnedCell(cell, bytes)
    }
    pub(crate) fn cell(&self) -> Cell {
        match &self.1 {
            Some(bytes) => Cell::text(self.0.kind, bytes),
            None => Cell { ..self.0 },
        }
    }
}

/// The unread part of a batch of one leaf.
#[derive(Default)]
pub struct Leaf {
    pub levels: VecDeque<(i16, i16)>, // of definition and of repetition
    pub cells: VecDeque<OwnedCell>,
}

/// The levels that a value's ancestors have used up.
#[derive(Clone, Copy, Default)]
struct Depth {
    defined: i16,
    repeated: i16,
}

/// Returns the cells of all rows of the batch. A list or a map is followed by its parts.
pub fn assemble(column: &Type, leaves: &mut [Leaf]) -> Result<Vec<OwnedCell>> {
    let mut out = Vec::new();
    while !leaves[0].levels.is_empty() {
        field(column, Depth::default(), leaves, &mut out)?;
    }
    Ok(out)
}

fn count_leaves(of: &Type) -> usize {
    if of.is_primitive() {
        return 1;
    }
    of.get_fields().iter().map(|inner| count_leaves(inner)).sum()
}

fn marker(kind: Kind, count: usize) -> OwnedCell {
    OwnedCell::new(Cell::number(kind, count as i64))
}

/// Skips a value that is not defined beyond `depth`, and returns whether it did.
fn skip_absent(depth: Depth, leaves: &mut [Leaf]) -> Result<bool> {
    let is_absent = leaves[0].levels.front().ok_or("a value is missing")?.0 <= depth.defined;
    if is_absent {
        for leaf in leaves {
            leaf.levels.pop_front();
        }
    }
    Ok(is_absent)
}

type Item<'a> = &'a dyn Fn(Depth, &mut [Leaf], &mut Vec<OwnedCell>) -> Result<()>;

fn repeat(kind: Kind, depth: Depth, leaves: &mut [Leaf], out: &mut Vec<OwnedCell>, item: Item) -> Result<()> {
    let at = out.len();
    out.push(marker(kind, 0));
    let inner = Depth { defined: depth.defined + 1, repeated: depth.repeated + 1 };
    let mut has_more = !skip_absent(depth, leaves)?;
    while has_more {
        item(inner, leaves, out)?;
        out[at].0.integer += 1;
        has_more = leaves[0].levels.front().is_some_and(|levels| levels.1 >= inner.repeated);
    }
    Ok(())
}

fn field(of: &Type, depth: Depth, leaves: &mut [Leaf], out: &mut Vec<OwnedCell>) -> Result<()> {
    match of.get_basic_info().repetition() {
        Repetition::REQUIRED => value(of, depth, leaves, out),
        Repetition::REPEATED => repeat(Kind::List, depth, leaves, out, &|at, leaves, out| value(of, at, leaves, out)),
        Repetition::OPTIONAL if skip_absent(depth, leaves)? => {
            out.push(marker(Kind::Null, 0));
            Ok(())
        }
        Repetition::OPTIONAL => value(of, Depth { defined: depth.defined + 1, ..depth }, leaves, out),
    }
}

/// The fields of a group, each after its name if `named`.
fn members(of: &Type, named: bool, depth: Depth, leaves: &mut [Leaf], out: &mut Vec<OwnedCell>) -> Result<()> {
    let mut first = 0;
    for member in of.get_fields() {
        if named {
            out.push(OwnedCell::new(Cell::text(Kind::String, member.name().as_bytes())));
        }
        let count = count_leaves(member);
        field(member, depth, &mut leaves[first..first + count], out)?;
        first += count;
    }
    Ok(())
}

fn value(of: &Type, depth: Depth, leaves: &mut [Leaf], out: &mut Vec<OwnedCell>) -> Result<()> {
    if of.is_primitive() {
        leaves[0].levels.pop_front();
        out.push(leaves[0].cells.pop_front().ok_or("a value is missing")?);
        return Ok(());
    }
    let is_list = of.get_basic_info().converted_type() == ConvertedType::LIST;
    let is_map = matches!(of.get_basic_info().converted_type(), ConvertedType::MAP | ConvertedType::MAP_KEY_VALUE);
    match of.get_fields() {
        [entries] if (is_list || is_map) && entries.get_basic_info().repetition() == Repetition::REPEATED => {
            let width = if entries.is_primitive() { 0 } else { entries.get_fields().len() };
            // In older files, the repeated field is itself the element.
            let is_wrapper = width == 1 && entries.name() != "array" && !entries.name().ends_with("_tuple");
            let kind = if is_map && width == 2 { Kind::Map } else { Kind::List };
            repeat(kind, depth, leaves, out, &|at, leaves, out| {
                if kind == Kind::Map || is_wrapper {
                    return members(entries, false, at, leaves, out);
                }
                value(entries, at, leaves, out)
            })
        }
        fields => {
            out.push(marker(Kind::Map, fields.len()));
            members(of, true, depth, leaves, out)
        }
    }
}
