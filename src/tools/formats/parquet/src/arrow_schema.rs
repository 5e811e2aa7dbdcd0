//! Parquet has neither durations nor time zones: Arrow, pandas and Polars write integers and instants, and name the unit
//! or the zone in the metadata `ARROW:schema`. That is a flatbuffer in Base64.
//! Source: Apache Arrow, format/Message.fbs and format/Schema.fbs.

const MESSAGE_HEADER: usize = 2;
const SCHEMA_FIELDS: usize = 1;
const FIELD_TYPE_TAG: usize = 2;
const FIELD_TYPE: usize = 3;
const FIELD_CHILDREN: usize = 5;
const DURATION_UNIT: usize = 0;
const TIMESTAMP_ZONE: usize = 1;
const TIMESTAMP_TAG: u8 = 10;
const DURATION_TAG: u8 = 18;
const MILLISECONDS: u32 = 1; // the unit that is not written

/// Arrow's type information for a column's values, or for the elements of its lists.
pub struct Annotation {
    /// For a duration, the number of ticks in a second.
    pub duration_unit: Option<i64>,
    pub zone: Option<Vec<u8>>,
}

pub fn annotations(base64: &str, columns: usize) -> Vec<Annotation> {
    let bytes = decode(base64);
    // A marker and a length come first; before Arrow 0.15 only the length.
    let buffer = bytes.get(if bytes.starts_with(&[0xff; 4]) { 8 } else { 4 }..).map(Buffer);
    let annotation = |column| Annotation {
        duration_unit: buffer.and_then(|buffer| buffer.duration_unit(column)),
        zone: buffer.and_then(|buffer| buffer.zone(column)),
    };
    (0..columns).map(annotation).collect()
}

fn decode(base64: &str) -> Vec<u8> {
    const DIGITS: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let digits: Vec<usize> = base64.bytes().filter_map(|c| DIGITS.iter().position(|digit| *digit == c)).collect();
    let bytes = |group: &[usize]| {
        let bits = group.iter().fold(0, |sum, digit| sum << 6 | digit) << (24 - 6 * group.len());
        [16, 8, 0].map(|shift| (bits >> shift) as u8).into_iter().take(group.len() - 1)
    };
    digits.chunks(4).flat_map(bytes).collect()
}

/// Its methods take and return offsets. None: absent, or outside the buffer.
#[derive(Clone, Copy)]
struct Buffer<'a>(&'a [u8]);

impl Buffer<'_> {
    fn number(self, at: usize, bytes: usize) -> Option<u32> {
        Some(self.0.get(at..at + bytes)?.iter().rev().fold(0, |sum, byte| sum << 8 | u32::from(*byte)))
    }
    fn follow(self, at: usize) -> Option<usize> {
        Some(at + self.number(at, 4)? as usize)
    }
    fn member(self, table: usize, index: usize) -> Option<usize> {
        let layout = table.checked_add_signed(-(self.number(table, 4)? as i32 as isize))?;
        let entry = Some(4 + 2 * index).filter(|entry| self.number(layout, 2) > Some(*entry as u32))?;
        self.number(layout + entry, 2).filter(|offset| *offset != 0).map(|offset| table + offset as usize)
    }
    fn child(self, table: usize, index: usize) -> Option<usize> {
        self.follow(self.member(table, index)?)
    }
    fn element(self, vector: usize, index: usize) -> Option<usize> {
        self.number(vector, 4).filter(|length| index < *length as usize)?;
        self.follow(vector + 4 + 4 * index)
    }

    /// The table that describes the column's type, if that has the tag.
    fn column_type(self, column: usize, tag: u8) -> Option<usize> {
        let schema = self.child(self.follow(0)?, MESSAGE_HEADER)?;
        let field = self.element(self.child(schema, SCHEMA_FIELDS)?, column)?;
        let field = self.child(field, FIELD_CHILDREN).and_then(|children| self.element(children, 0)).unwrap_or(field);
        self.0.get(self.member(field, FIELD_TYPE_TAG)?).filter(|found| **found == tag)?;
        self.child(field, FIELD_TYPE)
    }

    fn zone(self, column: usize) -> Option<Vec<u8>> {
        let text = self.child(self.column_type(column, TIMESTAMP_TAG)?, TIMESTAMP_ZONE)?;
        Some(self.0.get(text + 4..text + 4 + self.number(text, 4)? as usize)?.to_vec())
    }

    fn duration_unit(self, column: usize) -> Option<i64> {
        let unit = self.member(self.column_type(column, DURATION_TAG)?, DURATION_UNIT);
        let unit = unit.map_or(Some(MILLISECONDS), |at| self.number(at, 2))?;
        [1, 1_000, 1_000_000, 1_000_000_000].get(unit as usize).copied()
    }
}
