use std::io::{self, Write};
use std::mem::take;
use std::sync::Arc;

use parquet::basic::{Compression, LogicalType, Repetition, TimeUnit, Type as Physical};
use parquet::column::writer::ColumnWriter;
use parquet::data_type::ByteArray;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::types::{Type, TypePtr};

use crate::{Cell, Column, Kind, Result};

const ROW_GROUP_BYTES: usize = 16 << 20; // in memory

pub type Callback = extern "C" fn(usize, *const u8, usize) -> bool;

pub struct Output {
    pub file: usize,
    pub write: Callback,
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = (self.write)(self.file, bytes.as_ptr(), bytes.len());
        written.then_some(bytes.len()).ok_or_else(|| io::Error::other("the file cannot be written"))
    }
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// One column of the row group in the making.
#[derive(Default)]
struct Buffer {
    defined: Vec<i16>,
    repeated: Vec<i16>,
    numbers: Vec<i64>,
    texts: Vec<ByteArray>,
}

impl Buffer {
    fn add(&mut self, cell: &Cell, defined: i16, repeated: bool) {
        self.defined.push(defined);
        self.repeated.push(repeated.into());
        match cell.kind {
            Kind::Null | Kind::List => {}
            Kind::String | Kind::Bytes => self.texts.push(cell.as_bytes().to_vec().into()),
            Kind::Time | Kind::LocalTimestamp | Kind::UtcTimestamp => {
                self.numbers.push(cell.integer * 1_000_000 + i64::from(cell.nanos / 1_000))
            }
            _ => self.numbers.push(cell.integer),
        }
    }

    fn numbers_as<T>(&self, convert: fn(i64) -> T) -> Vec<T> {
        self.numbers.iter().copied().map(convert).collect()
    }

    fn write(self, writer: &mut ColumnWriter) -> parquet::errors::Result<usize> {
        use ColumnWriter::*;
        let (defined, repeated) = (Some(&self.defined[..]), Some(&self.repeated[..]));
        match writer {
            BoolColumnWriter(w) => w.write_batch(&self.numbers_as(|n| n != 0), defined, repeated),
            Int32ColumnWriter(w) => w.write_batch(&self.numbers_as(|n| n as i32), defined, repeated),
            Int64ColumnWriter(w) => w.write_batch(&self.numbers, defined, repeated),
            DoubleColumnWriter(w) => w.write_batch(&self.numbers_as(|n| f64::from_bits(n as u64)), defined, repeated),
            ByteArrayColumnWriter(w) => w.write_batch(&self.texts, defined, repeated),
            _ => unreachable!(),
        }
    }
}

fn field(column: &Column) -> Result<TypePtr> {
    let name = std::str::from_utf8(column.name.as_bytes())?;
    let (physical, logical) = match column.kind {
        Kind::Boolean => (Physical::BOOLEAN, None),
        Kind::Integer => (Physical::INT64, None),
        Kind::Float => (Physical::DOUBLE, None),
        Kind::String => (Physical::BYTE_ARRAY, Some(LogicalType::String)),
        Kind::Bytes => (Physical::BYTE_ARRAY, None),
        Kind::Date => (Physical::INT32, Some(LogicalType::Date)),
        Kind::Time => (Physical::INT64, Some(LogicalType::time(false, TimeUnit::MICROS))),
        Kind::LocalTimestamp => (Physical::INT64, Some(LogicalType::timestamp(false, TimeUnit::MICROS))),
        Kind::UtcTimestamp => (Physical::INT64, Some(LogicalType::timestamp(true, TimeUnit::MICROS))),
        _ => unreachable!(),
    };
    let simple = |name, repetition| {
        Type::primitive_type_builder(name, physical).with_logical_type(logical).with_repetition(repetition).build()
    };
    if !column.list {
        return Ok(Arc::new(simple(name, Repetition::OPTIONAL)?));
    }
    let group = |name, repetition, child| {
        Type::group_type_builder(name).with_repetition(repetition).with_fields(vec![Arc::new(child)])
    };
    let elements = group("list", Repetition::REPEATED, simple("element", Repetition::REQUIRED)?).build()?;
    Ok(Arc::new(group(name, Repetition::OPTIONAL, elements).with_logical_type(Some(LogicalType::List)).build()?))
}

pub struct Writer {
    file: SerializedFileWriter<Output>,
    buffers: Vec<Buffer>,
    buffered_bytes: usize,
}

impl Writer {
    pub(crate) fn create(output: Output, columns: &[Column]) -> Result<Writer> {
        let fields = columns.iter().map(field).collect::<Result<_>>()?;
        let schema = Type::group_type_builder("schema").with_fields(fields).build()?;
        let properties = WriterProperties::builder().set_compression(Compression::ZSTD(Default::default())).build();
        let file = SerializedFileWriter::new(output, Arc::new(schema), Arc::new(properties))?;
        Ok(Writer { file, buffers: columns.iter().map(|_| Buffer::default()).collect(), buffered_bytes: 0 })
    }

    pub(crate) fn write(&mut self, row: &[Cell]) -> Result<()> {
        let mut cells = row.iter();
        for buffer in &mut self.buffers {
            let cell = cells.next().ok_or("a cell is missing")?;
            if cell.kind == Kind::List && cell.integer > 0 {
                for (i, element) in cells.by_ref().take(cell.integer as usize).enumerate() {
                    buffer.add(element, 2, i > 0);
                }
            } else {
                buffer.add(cell, (cell.kind != Kind::Null).into(), false);
            }
        }
        let text_bytes: usize = row.iter().filter(|cell| !cell.bytes.is_null()).map(|cell| cell.as_bytes().len()).sum();
        self.buffered_bytes += size_of_val(row) + text_bytes;
        if self.buffered_bytes >= ROW_GROUP_BYTES {
            self.write_row_group()?;
        }
        Ok(())
    }

    pub fn finish(&mut self) -> Result<()> {
        if self.buffered_bytes > 0 {
            self.write_row_group()?;
        }
        self.file.finish()?;
        Ok(())
    }

    fn write_row_group(&mut self) -> Result<()> {
        let mut group = self.file.next_row_group()?;
        for buffer in &mut self.buffers {
            let mut column = group.next_column()?.ok_or("a column is missing")?;
            take(buffer).write(column.untyped())?;
            column.close()?;
        }
        group.close()?;
        self.buffered_bytes = 0;
        Ok(())
    }
}
