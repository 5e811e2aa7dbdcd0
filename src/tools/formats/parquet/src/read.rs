//! Source: parquet-format, "Logical Type Definitions".

use std::cell::RefCell;
use std::io::{self, BufReader, Read};

use bytes::Bytes;
use parquet::basic::{Compression, ConvertedType, LogicalType, TimeUnit};
use parquet::column::reader::{ColumnReader, ColumnReaderImpl};
use parquet::data_type::{DataType, Int96};
use parquet::file::reader::{ChunkReader, FileReader, Length, SerializedFileReader};
use parquet::schema::types::ColumnDescriptor;

use crate::arrow_schema::annotations;
use crate::nested::{Leaf, OwnedCell, assemble};
use crate::{Cell, Kind, Result};

const BATCH_ROWS: usize = 2048;
const NANOS: i64 = 1_000_000_000;

pub type Callback = extern "C" fn(usize, u64, *mut u8, usize) -> bool;
type Emit<'a> = &'a dyn Fn(Cell);

#[derive(Clone, Copy)]
pub struct Input {
    pub file: usize,
    pub read: Callback,
    pub size: u64,
    pub position: u64,
}

impl Read for Input {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let bytes = out.len().min(self.size.saturating_sub(self.position) as usize);
        if !(self.read)(self.file, self.position, out.as_mut_ptr(), bytes) {
            return Err(io::Error::other("the file cannot be read"));
        }
        self.position += bytes as u64;
        Ok(bytes)
    }
}

impl Length for Input {
    fn len(&self) -> u64 {
        self.size
    }
}

impl ChunkReader for Input {
    type T = BufReader<Input>;

    fn get_read(&self, position: u64) -> parquet::errors::Result<Self::T> {
        Ok(BufReader::new(Input { position, ..*self }))
    }
    fn get_bytes(&self, position: u64, length: usize) -> parquet::errors::Result<Bytes> {
        // A damaged length fails to be read instead of being allocated.
        let mut bytes = vec![0; length.min(self.size as usize + 1)];
        Input { position, ..*self }.read_exact(&mut bytes)?;
        Ok(bytes.into())
    }
}

/// A column that can be read. Parquet stores a nested one as several leaves.
struct Readable {
    column: usize,
    leaves: Vec<usize>,
    is_nested: bool,
    duration_unit: Option<i64>,
}

pub struct Reader {
    file: SerializedFileReader<Input>,
    next_group: usize,
    readable: Vec<Readable>,
    readers: Vec<ColumnReader>, // of the leaves of `readable`, in the current row group
}

fn check_compression(file: &SerializedFileReader<Input>) -> Result<()> {
    for chunk in file.metadata().row_groups().iter().flat_map(|group| group.columns()) {
        let name = match chunk.compression() {
            Compression::BROTLI(_) => "Brotli",
            Compression::LZO => "LZO",
            _ => continue,
        };
        return Err(format!("it is compressed with {name}: write it again with Snappy, gzip, Zstandard or LZ4").into());
    }
    Ok(())
}

impl Reader {
    pub(crate) fn open(input: Input, nested: bool, visit: &dyn Fn(usize, Cell)) -> Result<Reader> {
        let file = SerializedFileReader::new(input)?;
        check_compression(&file)?;
        let schema = file.metadata().file_metadata().schema_descr();
        let fields = schema.root_schema().get_fields();
        let metadata = file.metadata().file_metadata().key_value_metadata();
        let arrow = metadata.into_iter().flatten().find(|entry| entry.key == "ARROW:schema");
        let annotations = annotations(arrow.and_then(|entry| entry.value.as_deref()).unwrap_or(""), fields.len());
        let mut leaves = vec![Vec::new(); fields.len()];
        for leaf in 0..schema.num_columns() {
            leaves[schema.get_column_root_idx(leaf)].push(leaf);
        }
        let mut readable = Vec::new();
        for (column, annotation) in annotations.iter().enumerate() {
            visit(column, Cell::text(Kind::String, fields[column].name().as_bytes()));
            let own: Vec<_> = leaves[column].iter().map(|&leaf| schema.column(leaf)).collect();
            let is_nested = match &own[..] {
                [values] => {
                    let (depth, kind) = (values.path().parts().len(), fields[column].get_basic_info().converted_type());
                    depth > 1 && !(values.max_rep_level() == 1 && depth <= 3 && kind == ConvertedType::LIST)
                }
                _ => true,
            };
            let is_unsupported = own
                .iter()
                .any(|values| values.logical_type_ref() == Some(&LogicalType::Float16) || values.type_precision() > 38);
            if own.is_empty() || is_unsupported {
                visit(column, Cell::number(Kind::Null, 0));
            } else if is_nested && !nested {
                visit(column, Cell::number(Kind::List, 0));
            } else {
                if let (Some(zone), false) = (&annotation.zone, is_nested) {
                    visit(column, Cell::text(Kind::UtcTimestamp, zone));
                } else if own.iter().any(|values| values.type_precision() > f64::DIGITS as i32) {
                    visit(column, Cell::number(Kind::Decimal, 0));
                }
                let duration_unit = annotation.duration_unit.filter(|_| !is_nested);
                readable.push(Readable { column, leaves: leaves[column].clone(), is_nested, duration_unit });
            }
        }
        Ok(Reader { file, next_group: 0, readable, readers: Vec::new() })
    }

    pub fn rows(&self) -> u64 {
        self.file.metadata().file_metadata().num_rows() as u64
    }

    pub(crate) fn read(&mut self, visit: &dyn Fn(usize, Cell)) -> Result<()> {
        let schema = self.file.metadata().file_metadata().schema_descr();
        loop {
            let mut rows = 0;
            let mut readers = self.readers.iter_mut();
            for Readable { column, leaves, is_nested, duration_unit } in &self.readable {
                let emit = |cell: Cell| match duration_unit {
                    Some(unit) if cell.kind == Kind::Integer => {
                        visit(*column, seconds(Kind::Duration, cell.integer, *unit))
                    }
                    _ => visit(*column, cell),
                };
                let mut parts = Vec::new();
                for (&leaf, reader) in leaves.iter().zip(readers.by_ref()) {
                    let part = RefCell::new(Leaf::default());
                    let keep = |cell| part.borrow_mut().cells.push_back(OwnedCell::new(cell));
                    let target = if *is_nested {
                        Target { emit: &keep, leaf: Some(&part) }
                    } else {
                        Target { emit: &emit, leaf: None }
                    };
                    rows += read_column(reader, &schema.column(leaf), target)?;
                    parts.push(part.into_inner());
                }
                if *is_nested && !parts.is_empty() {
                    for owned in assemble(&schema.root_schema().get_fields()[*column], &mut parts)? {
                        emit(owned.cell());
                    }
                }
            }
            if rows > 0 || self.next_group == self.file.num_row_groups() {
                return Ok(());
            }
            let group = self.file.get_row_group(self.next_group)?;
            self.next_group += 1;
            self.readers.clear();
            for &leaf in self.readable.iter().flat_map(|readable| &readable.leaves) {
                self.readers.push(group.get_column_reader(leaf)?);
            }
        }
    }
}

/// Receives a leaf's cells. The leaf of a nested column gives only its values, and its levels go to `leaf`.
#[derive(Clone, Copy)]
struct Target<'a> {
    emit: Emit<'a>,
    leaf: Option<&'a RefCell<Leaf>>,
}

fn read_column(reader: &mut ColumnReader, column: &ColumnDescriptor, target: Target) -> Result<usize> {
    use ColumnReader::*;
    let emit = target.emit;
    match reader {
        BoolColumnReader(r) => read_rows(r, column, target, |&v| emit(Cell::number(Kind::Boolean, v.into()))),
        Int32ColumnReader(r) => read_rows(r, column, target, |&v| integer(v.into(), column, emit)),
        Int64ColumnReader(r) => read_rows(r, column, target, |&v| integer(v, column, emit)),
        Int96ColumnReader(r) => read_rows(r, column, target, |v| emit(spark_timestamp(v))),
        FloatColumnReader(r) => read_rows(r, column, target, |&v| emit(Cell::float(v.into()))),
        DoubleColumnReader(r) => read_rows(r, column, target, |&v| emit(Cell::float(v))),
        ByteArrayColumnReader(r) => read_rows(r, column, target, |v| binary(v.data(), column, emit)),
        FixedLenByteArrayColumnReader(r) => read_rows(r, column, target, |v| binary(v.data(), column, emit)),
    }
}

/// Turns definition and repetition levels into nulls and lists.
fn read_rows<T: DataType>(
    reader: &mut ColumnReaderImpl<T>,
    column: &ColumnDescriptor,
    Target { emit, leaf }: Target,
    emit_value: impl Fn(&T::T),
) -> Result<usize> {
    let (mut defined, mut repeated, mut values) = (Vec::new(), Vec::new(), Vec::new());
    let (rows, _, levels) = reader.read_records(BATCH_ROWS, Some(&mut defined), Some(&mut repeated), &mut values)?;
    defined.resize(levels, 0);
    if let Some(leaf) = leaf {
        repeated.resize(levels, 0);
        leaf.borrow_mut().levels = defined.into_iter().zip(repeated).collect();
        values.iter().for_each(emit_value);
        return Ok(rows);
    }
    let mut values = values.iter();
    let element_level = column.repeated_ancestor_def_level();
    for (i, &level) in defined.iter().enumerate() {
        if repeated.get(i) == Some(&0) {
            if level < element_level {
                emit(Cell::number(if level + 1 == element_level { Kind::List } else { Kind::Null }, 0));
                continue;
            }
            emit(Cell::number(Kind::List, 1 + repeated[i + 1..].iter().take_while(|&&r| r != 0).count() as i64));
        }
        if level == column.max_def_level() {
            emit_value(values.next().ok_or("a value is missing")?);
        } else {
            emit(Cell::number(Kind::Null, 0));
        }
    }
    Ok(rows)
}

fn time(kind: Kind, ticks: i64, unit: &TimeUnit) -> Cell {
    let per_second = match unit {
        TimeUnit::MILLIS => 1_000,
        TimeUnit::MICROS => 1_000_000,
        TimeUnit::NANOS => NANOS,
    };
    seconds(kind, ticks, per_second)
}

fn seconds(kind: Kind, ticks: i64, per_second: i64) -> Cell {
    let nanos = (ticks.rem_euclid(per_second) * (NANOS / per_second)) as i32;
    Cell { nanos, ..Cell::number(kind, ticks.div_euclid(per_second)) }
}

fn spark_timestamp(value: &Int96) -> Cell {
    const JULIAN_DAY_OF_1970: i64 = 2_440_588;
    let word = |i: usize| i64::from(value.data()[i]);
    let mut cell = time(Kind::UtcTimestamp, word(1) << 32 | word(0), &TimeUnit::NANOS);
    cell.integer += (word(2) - JULIAN_DAY_OF_1970) * 86_400;
    cell
}

/// A whole number beyond 64 bits keeps its digits as a string.
fn decimal(unscaled: i128, scale: i32, emit: Emit) {
    match i64::try_from(unscaled) {
        _ if scale > 0 => {
            let sign = if unscaled < 0 { "-" } else { "" };
            let mut text = format!("{sign}{:01$}", unscaled.unsigned_abs(), scale.min(38) as usize + 1);
            text.insert(text.len() - scale as usize, '.');
            emit(Cell::text(Kind::Decimal, text.as_bytes()))
        }
        _ if scale != 0 => emit(Cell::float(format!("{unscaled}e{}", -scale).parse().unwrap())),
        Ok(number) => emit(Cell::number(Kind::Integer, number)),
        Err(_) => emit(Cell::text(Kind::String, unscaled.to_string().as_bytes())),
    }
}

fn integer(value: i64, column: &ColumnDescriptor, emit: Emit) {
    emit(match (column.logical_type_ref(), column.converted_type()) {
        (Some(LogicalType::Time(t)), _) => time(Kind::Time, value, &t.unit),
        (Some(LogicalType::Timestamp(t)), _) if t.is_adjusted_to_u_t_c => time(Kind::UtcTimestamp, value, &t.unit),
        (Some(LogicalType::Timestamp(t)), _) => time(Kind::LocalTimestamp, value, &t.unit),
        (_, ConvertedType::TIME_MILLIS) => time(Kind::Time, value, &TimeUnit::MILLIS),
        (_, ConvertedType::TIME_MICROS) => time(Kind::Time, value, &TimeUnit::MICROS),
        (_, ConvertedType::TIMESTAMP_MILLIS) => time(Kind::UtcTimestamp, value, &TimeUnit::MILLIS),
        (_, ConvertedType::TIMESTAMP_MICROS) => time(Kind::UtcTimestamp, value, &TimeUnit::MICROS),
        (_, ConvertedType::DATE) => Cell::number(Kind::Date, value),
        (_, ConvertedType::UINT_32) => Cell::number(Kind::Integer, (value as u32).into()),
        (_, ConvertedType::UINT_64) => return decimal((value as u64).into(), 0, emit),
        (_, ConvertedType::DECIMAL) => return decimal(value.into(), column.type_scale(), emit),
        _ => Cell::number(Kind::Integer, value),
    })
}

fn binary(bytes: &[u8], column: &ColumnDescriptor, emit: Emit) {
    match column.converted_type() {
        ConvertedType::JSON => emit(Cell::text(Kind::Json, bytes)),
        ConvertedType::UTF8 | ConvertedType::ENUM => emit(Cell::text(Kind::String, bytes)),
        ConvertedType::INTERVAL if bytes.len() == 12 => emit(Cell::text(Kind::Interval, bytes)),
        ConvertedType::DECIMAL => {
            let sign = if bytes.first() >= Some(&0x80) { -1 } else { 0 };
            decimal(bytes.iter().fold(sign, |sum, &byte| sum << 8 | i128::from(byte)), column.type_scale(), emit)
        }
        _ if column.logical_type_ref() == Some(&LogicalType::Uuid) => {
            let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
            let uuid = [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-");
            emit(Cell::text(Kind::String, uuid.as_bytes()))
        }
        _ => emit(Cell::text(Kind::Bytes, bytes)),
    }
}
