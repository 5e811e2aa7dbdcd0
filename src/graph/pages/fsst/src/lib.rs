//! The C interface to the crate `fsst-rs`. Its only caller is ../../symbol_table.cc. No panic leaves these functions.

#[path = "../../../../raft/core/src/allocator.rs"]
mod allocator;

use std::mem::MaybeUninit;
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::{ptr, slice};

use fsst::{Compressor, Decompressor, Symbol};

/// The beginning of `SymbolTable` in symbol_table.h. A `Symbol` wraps a `u64`.
#[repr(C)]
struct Symbols {
    symbols: [Symbol; 255],
    lengths: [u8; 255],
    count: u8,
}
const _: () = assert!(size_of::<Symbols>() == 2296 && align_of::<Symbols>() == 8);

#[repr(C)]
struct Bytes {
    data: *const u8,
    size: usize,
}

const FAILED: usize = usize::MAX;

fn or_on_panic<T>(fallback: T, work: impl FnOnce() -> T) -> T {
    catch_unwind(AssertUnwindSafe(work)).unwrap_or(fallback)
}

/// Leaves `out` without symbols if the training fails.
#[no_mangle]
unsafe extern "C" fn graft_fsst_train(sample: *const Bytes, count: usize, out: &mut Symbols) {
    or_on_panic((), || {
        let texts = slice::from_raw_parts(sample, count).iter();
        let trained = Compressor::train(&texts.map(|text| slice::from_raw_parts(text.data, text.size)).collect());
        let used = trained.n_symbols();
        out.symbols[..used].copy_from_slice(trained.symbol_table());
        out.lengths[..used].copy_from_slice(trained.symbol_lengths());
        out.count = used as u8;
    })
}

/// Returns null if this version of the library cannot encode with the table.
#[no_mangle]
extern "C" fn graft_fsst_new_encoder(table: &Symbols) -> *mut Compressor {
    let used = usize::from(table.count);
    or_on_panic(ptr::null_mut(), || {
        Box::into_raw(Box::new(Compressor::rebuild_from(&table.symbols[..used], &table.lengths[..used])))
    })
}

#[no_mangle]
extern "C" fn graft_fsst_free_encoder(_encoder: Option<Box<Compressor>>) {}

/// `room` must be at least twice the size of the text. Returns the number of codes.
#[no_mangle]
unsafe extern "C" fn graft_fsst_encode(
    encoder: &Compressor,
    text: Bytes,
    out: *mut MaybeUninit<u8>,
    room: usize,
) -> usize {
    let text = slice::from_raw_parts(text.data, text.size);
    or_on_panic(FAILED, || encoder.compress_into(text, slice::from_raw_parts_mut(out, room)))
}

/// Safe for any codes, provided that no length in the table exceeds 8. Returns the size of the text.
#[no_mangle]
unsafe extern "C" fn graft_fsst_decode(table: &Symbols, codes: Bytes, out: *mut MaybeUninit<u8>, room: usize) -> usize {
    let codes = slice::from_raw_parts(codes.data, codes.size);
    let decoder = Decompressor::new(&table.symbols, &table.lengths);
    or_on_panic(FAILED, || decoder.decompress_into(codes, slice::from_raw_parts_mut(out, room)))
}
