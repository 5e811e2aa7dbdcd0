//! Reads and writes Parquet for lgraph_import and lgraph_export. ../graft_parquet.h describes the interface.

mod arrow_schema;
mod nested;
mod read;
mod write;

use std::cell::RefCell;
use std::ffi::{CString, c_char, c_void};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::{null, null_mut};
use std::slice::from_raw_parts;

use read::{Input, Reader};
use write::{Output, Writer};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;
type Visit = extern "C" fn(*mut c_void, usize, &Cell);

#[repr(u8)]
#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Null,
    List,
    Boolean,
    Integer,
    Float,
    String,
    Bytes,
    Date,
    Time,
    LocalTimestamp,
    UtcTimestamp,
    Duration,
    Decimal,
    Interval,
    Map,
    Json,
}

#[repr(C)]
struct Cell {
    kind: Kind,
    nanos: i32,
    integer: i64,
    bytes: *const u8,
}

#[repr(C)]
struct Column {
    name: Cell,
    kind: Kind,
    list: bool,
}

impl Cell {
    fn number(kind: Kind, integer: i64) -> Cell {
        Cell { kind, nanos: 0, integer, bytes: null() }
    }
    fn float(number: f64) -> Cell {
        Cell::number(Kind::Float, number.to_bits() as i64)
    }
    fn text(kind: Kind, bytes: &[u8]) -> Cell {
        Cell { kind, nanos: 0, integer: bytes.len() as i64, bytes: bytes.as_ptr() }
    }
    fn as_bytes(&self) -> &[u8] {
        assert!(!self.bytes.is_null());
        // The caller keeps the bytes for the duration of its call.
        unsafe { from_raw_parts(self.bytes, self.integer as usize) }
    }
}

thread_local!(static ERROR: RefCell<CString> = RefCell::default());

/// Keeps errors and panics from crossing the border.
fn guarded<T>(work: impl FnOnce() -> Result<T>) -> Option<T> {
    let result = catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|_| Err("the file is damaged".into()));
    result.map_err(|error| ERROR.set(CString::new(error.to_string()).unwrap_or_default())).ok()
}

fn boxed<T>(object: Option<T>) -> *mut T {
    object.map_or(null_mut(), |object| Box::into_raw(Box::new(object)))
}

#[unsafe(no_mangle)]
extern "C" fn graft_parquet_error() -> *const c_char {
    ERROR.with_borrow(|error| error.as_ptr())
}

#[unsafe(no_mangle)]
extern "C" fn graft_parquet_open(
    file: usize,
    read: read::Callback,
    size: u64,
    context: *mut c_void,
    visit: Visit,
    nested: bool,
    rows: &mut u64,
) -> *mut Reader {
    boxed(guarded(|| {
        let reader =
            Reader::open(Input { file, read, size, position: 0 }, nested, &|i, cell| visit(context, i, &cell))?;
        *rows = reader.rows();
        Ok(reader)
    }))
}

#[unsafe(no_mangle)]
extern "C" fn graft_parquet_read(reader: &mut Reader, context: *mut c_void, visit: Visit) -> bool {
    guarded(|| reader.read(&|i, cell| visit(context, i, &cell))).is_some()
}

#[unsafe(no_mangle)]
extern "C" fn graft_parquet_free_reader(_: Option<Box<Reader>>) {}

#[unsafe(no_mangle)]
unsafe extern "C" fn graft_parquet_create(
    file: usize,
    write: write::Callback,
    columns: *const Column,
    count: usize,
) -> *mut Writer {
    unsafe { boxed(guarded(|| Writer::create(Output { file, write }, from_raw_parts(columns, count)))) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn graft_parquet_write(writer: &mut Writer, cells: *const Cell, count: usize) -> bool {
    unsafe { guarded(|| writer.write(from_raw_parts(cells, count))).is_some() }
}

#[unsafe(no_mangle)]
extern "C" fn graft_parquet_finish(writer: &mut Writer) -> bool {
    guarded(|| writer.finish()).is_some()
}

#[unsafe(no_mangle)]
extern "C" fn graft_parquet_free_writer(_: Option<Box<Writer>>) {}
