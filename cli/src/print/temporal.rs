//! Temporal values and durations, formatted like Cypher's toString().

use crate::bolt::value::Value;

const NANOS: i64 = 1_000_000_000;
const DAY: i64 = 86_400;

/// The text of a temporal value or duration; None for other structures.
pub fn text(tag: u8, fields: &[Value]) -> Option<String> {
    let n = |at: usize| fields.get(at).and_then(Value::as_integer);
    Some(match tag {
        b'D' => date(n(0)?),
        b't' => clock(n(0)?),
        b'T' => clock(n(0)?) + &offset(n(1)?),
        b'd' => local(n(0)?, n(1)?),
        b'I' => local(n(0)?.checked_add(n(2)?)?, n(1)?) + &offset(n(2)?),
        b'F' => local(n(0)?, n(1)?) + &offset(n(2)?),
        b'i' => {
            let zone = fields.get(2)?.as_text()?;
            let shift = zone_offset(zone, n(0)?).unwrap_or(0);
            format!("{}{}[{zone}]", local(n(0)?.checked_add(shift)?, n(1)?), offset(shift))
        }
        b'f' => format!("{}[{}]", local(n(0)?, n(1)?), fields.get(2)?.as_text()?),
        b'E' => duration(n(0)?, n(1)?, n(2)?, n(3)?),
        _ => return None,
    })
}

/// The offset from UTC in seconds; None if the zone is unknown on this machine.
fn zone_offset(zone: &str, at: i64) -> Option<i64> {
    use tz::TimeZoneSettings as Settings;
    let zone = match std::env::var("TZDIR") {
        Ok(folder) if !folder.is_empty() => {
            Settings::new(&[&folder], Settings::DEFAULT_READ_FILE_FN).parse_posix_tz(zone).ok()?
        }
        _ => Settings::DEFAULT.parse_posix_tz(zone).ok()?,
    };
    zone.find_local_time_type(at).ok().map(|kind| i64::from(kind.ut_offset()))
}

// Years are counted from March here, so that the leap day is a year's last day.
fn date(days: i64) -> String {
    let shifted = days.saturating_add(719_468);
    let (cycle, day) = (shifted.div_euclid(146_097), shifted.rem_euclid(146_097));
    let year = (day - day / 1460 + day / 36_524 - day / 146_096) / 365;
    let day_of_year = day - (365 * year + year / 4 - year / 100);
    let march_month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * march_month + 2) / 5 + 1;
    let month = if march_month < 10 { march_month + 3 } else { march_month - 9 };
    let year = year + cycle * 400 + i64::from(month <= 2);
    match year {
        0..=9999 => format!("{year:04}-{month:02}-{day:02}"),
        _ => format!("{}{:04}-{month:02}-{day:02}", if year < 0 { '-' } else { '+' }, year.abs()),
    }
}

fn fraction(nanos: i64) -> String {
    match nanos {
        0 => String::new(),
        _ => format!(".{nanos:09}").trim_end_matches('0').to_owned(),
    }
}

fn clock(nanos: i64) -> String {
    let (seconds, nanos) = (nanos / NANOS, nanos % NANOS);
    format!("{:02}:{:02}:{:02}{}", seconds / 3600, seconds / 60 % 60, seconds % 60, fraction(nanos))
}

fn local(seconds: i64, nanos: i64) -> String {
    format!("{}T{}", date(seconds.div_euclid(DAY)), clock(seconds.rem_euclid(DAY) * NANOS + nanos))
}

fn offset(seconds: i64) -> String {
    if seconds == 0 {
        return "Z".to_owned();
    }
    let (sign, a) = (if seconds < 0 { '-' } else { '+' }, seconds.abs());
    let text = format!("{sign}{:02}:{:02}", a / 3600, a / 60 % 60);
    if a % 60 == 0 { text } else { format!("{text}:{:02}", a % 60) }
}

/// Hours, minutes and seconds all have the sign of the whole time part.
fn duration(months: i64, days: i64, seconds: i64, nanos: i64) -> String {
    let part = |n: i64, unit: char| if n == 0 { String::new() } else { format!("{n}{unit}") };
    let mut text = format!("P{}{}{}", part(months / 12, 'Y'), part(months % 12, 'M'), part(days, 'D'));
    let (seconds, nanos) = if seconds < 0 && nanos > 0 { (seconds + 1, nanos - NANOS) } else { (seconds, nanos) };
    if seconds != 0 || nanos != 0 {
        text += &format!("T{}{}", part(seconds / 3600, 'H'), part(seconds / 60 % 60, 'M'));
        let rest = seconds % 60;
        if rest != 0 || nanos != 0 {
            let sign = if rest < 0 || nanos < 0 { "-" } else { "" };
            text += &format!("{sign}{}{}S", rest.abs(), fraction(nanos.abs()));
        }
    }
    if text == "P" { "PT0S".to_owned() } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_and_times_are_iso_8601() {
        assert_eq!(date(0), "1970-01-01");
        assert_eq!(date(-719_528), "0000-01-01");
        assert_eq!(date(19_782), "2024-02-29");
        assert_eq!(date(2_932_897), "+10000-01-01");
        assert_eq!(local(-1, 500_000_000), "1969-12-31T23:59:59.5");
        assert_eq!(offset(-19_800), "-05:30");
    }

    #[test]
    fn durations_have_one_sign_for_seconds_and_fraction() {
        assert_eq!(duration(14, 3, 3_661, 0), "P1Y2M3DT1H1M1S");
        assert_eq!(duration(0, 0, -2, 500_000_000), "PT-1.5S");
        assert_eq!(duration(0, 0, 0, 0), "PT0S");
    }
}
