//! Source: parquet-format, "Logical Type Definitions".

use std::io::{self, BufReader, Read};

use bytes::Bytes;
use parquet::basic::{ConvertedType, LogicalType, TimeUnit};
use parquet::column::reader::{ColumnReader, ColumnReaderImpl};
use parquet::data_type::{DataType, Int96};
use parquet::file::reader::{ChunkReader, FileReader, Length, SerializedFileReader};
use parquet::schema::types::ColumnDescriptor;

use crate::arrow_schema::duration_units;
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

pub struct Reader {
    file: SerializedFileReader<Input>,
    next_group: usize,
    columns: Vec<ColumnReader>, // of the current row group
    duration_units: Vec<Option<i64>>,
}

impl Reader {
    pub(crate) fn open(input: Input, visit: &dyn Fn(usize, Cell)) -> Result<Reader> {
        let file = SerializedFileReader::new(input)?;
        let schema = file.metadata().file_metadata().schema_descr();
        for (i, column) in schema.columns().iter().enumerate() {
            let path = column.path().parts();
            let list = column.max_rep_level() == 1 && path.len() <= 3 && schema.get_column_root_idx(i) == i;
            if path.len() > 1 && !list {
                return Err(format!("column '{}' is nested, which a property cannot be: flatten it", path[0]).into());
            }
            if column.logical_type_ref() == Some(&LogicalType::Float16)
                || column.converted_type() == ConvertedType::INTERVAL
                || column.type_precision() > 38
            {
                return Err(format!("the type of column '{}' is not supported: cast it", path[0]).into());
            }
            visit(i, Cell::text(Kind::String, path[0].as_bytes()));
        }
        let metadata = file.metadata().file_metadata().key_value_metadata();
        let arrow = metadata.into_iter().flatten().find(|entry| entry.key == "ARROW:schema");
        let duration_units =
            duration_units(arrow.and_then(|entry| entry.value.as_deref()).unwrap_or(""), schema.num_columns());
        Ok(Reader { file, next_group: 0, columns: Vec::new(), duration_units })
    }

    pub fn rows(&self) -> u64 {
        self.file.metadata().file_metadata().num_rows() as u64
    }

    pub(crate) fn read(&mut self, visit: &dyn Fn(usize, Cell)) -> Result<()> {
        let schema = self.file.metadata().file_metadata().schema_descr();
        loop {
            let mut rows = 0;
            for (i, reader) in self.columns.iter_mut().enumerate() {
                let emit = |cell: Cell| match self.duration_units[i] {
                    Some(unit) if cell.kind == Kind::Integer => visit(i, seconds(Kind::Duration, cell.integer, unit)),
                    _ => visit(i, cell),
                };
                rows += read_column(reader, &schema.column(i), &emit)?;
            }
            if rows > 0 || self.next_group == self.file.num_row_groups() {
                return Ok(());
            }
            let group = self.file.get_row_group(self.next_group)?;
            self.next_group += 1;
            self.columns.clear();
            for i in 0..group.num_columns() {
                self.columns.push(group.get_column_reader(i)?);
            }
        }
    }
}

fn read_column(reader: &mut ColumnReader, column: &ColumnDescriptor, emit: Emit) -> Result<usize> {
    use ColumnReader::*;
    match reader {
        BoolColumnReader(r) => read_rows(r, column, emit, |&v| emit(Cell::number(Kind::Boolean, v.into()))),
        Int32ColumnReader(r) => read_rows(r, column, emit, |&v| integer(v.into(), column, emit)),
        Int64ColumnReader(r) => read_rows(r, column, emit, |&v| integer(v, column, emit)),
        Int96ColumnReader(r) => read_rows(r, column, emit, |v| emit(spark_timestamp(v))),
        FloatColumnReader(r) => read_rows(r, column, emit, |&v| emit(Cell::float(v.into()))),
        DoubleColumnReader(r) => read_rows(r, column, emit, |&v| emit(Cell::float(v))),
        ByteArrayColumnReader(r) => read_rows(r, column, emit, |v| binary(v.data(), column, emit)),
        FixedLenByteArrayColumnReader(r) => read_rows(r, column, emit, |v| binary(v.data(), column, emit)),
    }
}

/// Turns definition and repetition levels into nulls and lists.
fn read_rows<T: DataType>(
    reader: &mut ColumnReaderImpl<T>,
    column: &ColumnDescriptor,
    emit: Emit,
    emit_value: impl Fn(&T::T),
) -> Result<usize> {
    let (mut defined, mut repeated, mut values) = (Vec::new(), Vec::new(), Vec::new());
    let (rows, _, levels) = reader.read_records(BATCH_ROWS, Some(&mut defined), Some(&mut repeated), &mut values)?;
    defined.resize(levels, 0);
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
        _ if scale > 0 && unscaled.unsigned_abs() >= 10u128.pow(f64::DIGITS) => {
            let mut text = format!("{:01$}", unscaled, scale.min(38) as usize + 2);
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
        ConvertedType::UTF8 | ConvertedType::ENUM | ConvertedType::JSON => emit(Cell::text(Kind::String, bytes)),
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
