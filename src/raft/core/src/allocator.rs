//! Rust ends the process when an allocation fails. Here it waits until the caller's other work has given memory back.

use std::alloc::{GlobalAlloc, Layout, System};

unsafe extern "C" {
    fn graft_wait_for_memory() -> i32;
}

struct Patient;

#[global_allocator]
static PATIENT: Patient = Patient;

unsafe fn insist(allocate: impl Fn() -> *mut u8) -> *mut u8 {
    unsafe {
        loop {
            let memory = allocate();
            if !memory.is_null() || graft_wait_for_memory() == 0 {
                return memory;
            }
        }
    }
}

unsafe impl GlobalAlloc for Patient {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        unsafe { insist(|| System.alloc(layout)) }
    }
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        unsafe { insist(|| System.alloc_zeroed(layout)) }
    }
    unsafe fn realloc(&self, memory: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        unsafe { insist(|| System.realloc(memory, layout, size)) }
    }
    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        unsafe { System.dealloc(memory, layout) }
    }
}
