//! The C interface to the crate `croner`. Its only caller is ../../schedule.cc, which also supplies the time zones.

#[path = "../../../../raft/core/src/allocator.rs"]
mod allocator;

use std::cmp::Ordering;
use std::ffi::c_void;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::slice;

use croner::parser::{CronParser, FixedTimeRule, Year};
use croner::{CivilDate, CivilDateTime, CivilTime, CronDateTime, CronError, Resolution, Weekday};

#[repr(C)]
struct ClockTime {
    year: i32,
    month: u32,
    day: u32,
    hour: u32,
    minute: u32,
    second: u32,
    days_since_monday: u32,
}

#[repr(C)]
struct Zone {
    rules: *const c_void,
    clock_time_at: extern "C" fn(*const c_void, i64) -> ClockTime,
    instants_of: extern "C" fn(*const c_void, &ClockTime, &mut [i64; 2]) -> usize,
}

#[derive(Clone, Copy)]
struct Instant<'a> {
    utc_seconds: i64,
    zone: &'a Zone,
}

impl Instant<'_> {
    fn clock_time(&self) -> ClockTime {
        (self.zone.clock_time_at)(self.zone.rules, self.utc_seconds)
    }
}

impl CronDateTime for Instant<'_> {
    fn to_civil(&self) -> CivilDateTime {
        let time = self.clock_time();
        CivilDateTime::new(
            CivilDate::from_parts_unchecked(time.year, time.month, time.day),
            CivilTime::from_parts_unchecked(time.hour, time.minute, time.second),
        )
    }

    fn civil_weekday(&self) -> Weekday {
        use Weekday::*;
        [Monday, Tuesday, Wednesday, Thursday, Friday, Saturday, Sunday][self.clock_time().days_since_monday as usize]
    }

    fn resolve_civil(&self, civil: CivilDateTime) -> Result<Resolution<Self>, CronError> {
        let time = ClockTime {
            year: civil.year(),
            month: civil.month(),
            day: civil.day(),
            hour: civil.hour(),
            minute: civil.minute(),
            second: civil.second(),
            days_since_monday: 0, // not read
        };
        let mut instants = [0; 2];
        let count = (self.zone.instants_of)(self.zone.rules, &time, &mut instants);
        let [first, second] = instants.map(|utc_seconds| Self { utc_seconds, ..*self });
        Ok(match count {
            0 => Resolution::Gap,
            1 => Resolution::Single(first),
            _ => Resolution::Ambiguous(first, second),
        })
    }

    fn checked_add_seconds(&self, seconds: i64) -> Option<Self> {
        Some(Self { utc_seconds: self.utc_seconds.checked_add(seconds)?, ..*self })
    }

    fn cmp_instant(&self, other: &Self) -> Ordering {
        self.utc_seconds.cmp(&other.utc_seconds)
    }
}

fn next(expression: &str, after: Instant) -> Result<i64, String> {
    let parser = CronParser::builder().year(Year::Disallowed).fixed_time_rule(FixedTimeRule::NoWildcard).build();
    match parser.parse(expression).and_then(|cron| cron.find_next_occurrence(&after, false)) {
        Ok(time) => Ok(time.utc_seconds),
        Err(CronError::TimeSearchLimitExceeded) => Err("no date matches it".into()),
        Err(error) => Err(error.to_string()),
    }
}

/// Returns the first time after `after`, in seconds since 1970. Otherwise it returns -1, and copies the reason into
/// `error` if that has room for it.
#[unsafe(no_mangle)]
unsafe extern "C" fn graft_cron_next(
    expression: *const u8,
    size: usize,
    zone: &Zone,
    after: i64,
    error: *mut u8,
    room: usize,
) -> i64 {
    let (expression, error) =
        unsafe { (slice::from_raw_parts(expression, size), slice::from_raw_parts_mut(error, room)) };
    let search = || next(&String::from_utf8_lossy(expression), Instant { utc_seconds: after, zone });
    catch_unwind(AssertUnwindSafe(search)).unwrap_or_else(|_| Err("it is malformed".into())).unwrap_or_else(|why| {
        let why = why.trim_end_matches('.').as_bytes();
        if let Some(start) = error.get_mut(..why.len()) {
            start.copy_from_slice(why);
        }
        -1
    })
}
