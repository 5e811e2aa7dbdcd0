//! The C interface to the crate `fsst-rs`. Its only caller is ../../symbol_table.cc. No panic leaves these functions.

#[path = "../../../../raft/core/src/allocator.rs"]
mod allocator;

use std::mem::MaybeUninit;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::slice;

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
#[unsafe(no_mangle)]
unsafe extern "C" fn graft_fsst_train(sample: *const Bytes, count: usize, out: &mut Symbols) {
    unsafe {
        or_on_panic((), || {
            let texts = slice::from_raw_parts(sample, count).iter();
            let trained = Compressor::train(&texts.map(|text| slice::from_raw_parts(text.data, text.size)).collect());
            let used = trained.n_symbols();
            out.symbols[..used].copy_from_slice(trained.symbol_table());
            out.lengths[..used].copy_from_slice(trained.symbol_lengths());
            out.count = used as u8;
        })
    }
}

/// Safe for any codes, provided that no length in the table exceeds 8. Returns the size of the text.
#[unsafe(no_mangle)]
unsafe extern "C" fn graft_fsst_decode(table: &Symbols, codes: Bytes, out: *mut MaybeUninit<u8>, room: usize) -> usize {
    unsafe {
        let codes = slice::from_raw_parts(codes.data, codes.size);
        let decoder = Decompressor::new(&table.symbols, &table.lengths);
        or_on_panic(FAILED, || decoder.decompress_into(codes, slice::from_raw_parts_mut(out, room)))
    }
}
