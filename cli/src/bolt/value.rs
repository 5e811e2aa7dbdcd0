//! PackStream, Bolt's binary format for values.
//! Source: https://neo4j.com/docs/bolt/current/packstream/

/// A PackStream value. Nodes, temporal values and points stay structures and can be sent back unchanged.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Null,
    Boolean(bool),
    Integer(i64),
    Float(f64),
    Text(String),
    Bytes(Vec<u8>),
    Uuid([u8; 16]),
    List(Vec<Value>),
    Map(Vec<(String, Value)>),
    Structure(u8, Vec<Value>),
}

const DEEPEST: usize = 1000; // levels of nesting, well within the stack

impl Value {
    pub fn text(text: &str) -> Value {
        Value::Text(text.to_owned())
    }

    pub fn map<const N: usize>(entries: [(&str, Value); N]) -> Value {
        Value::Map(entries.into_iter().map(|(key, value)| (key.to_owned(), value)).collect())
    }

    /// The value of a map's entry; None if this is not a map.
    pub fn get(&self, key: &str) -> Option<&Value> {
        match self {
            Value::Map(entries) => entries.iter().find(|(k, _)| k == key).map(|(_, v)| v),
            _ => None,
        }
    }

    pub fn as_text(&self) -> Option<&str> {
        match self {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    pub fn as_integer(&self) -> Option<i64> {
        match self {
            Value::Integer(n) => Some(*n),
            _ => None,
        }
    }

    /// The items of a list; empty if this is not a list.
    pub fn items(&self) -> &[Value] {
        match self {
            Value::List(items) => items,
            _ => &[],
        }
    }

    /// The text under a key of a map, or an empty text.
    pub fn text_at(&self, key: &str) -> &str {
        self.get(key).and_then(Value::as_text).unwrap_or_default()
    }

    /// The list under a key of a map, or an empty list.
    pub fn items_at(&self, key: &str) -> &[Value] {
        self.get(key).map_or(&[], Value::items)
    }

    pub fn pack(&self, out: &mut Vec<u8>) {
        match self {
            Value::Null => out.push(0xC0),
            Value::Boolean(b) => out.push(if *b { 0xC3 } else { 0xC2 }),
            Value::Integer(n) => pack_integer(*n, out),
            Value::Float(x) => {
                out.push(0xC1);
                out.extend(x.to_be_bytes());
            }
            Value::Text(text) => {
                pack_size(text.len(), Some(0x80), 0xD0, out);
                out.extend(text.as_bytes());
            }
            Value::Bytes(bytes) => {
                pack_size(bytes.len(), None, 0xCC, out);
                out.extend(bytes);
            }
            Value::Uuid(bytes) => {
                out.push(0xE0);
                out.extend(bytes);
            }
            Value::List(items) => {
                pack_size(items.len(), Some(0x90), 0xD4, out);
                items.iter().for_each(|item| item.pack(out));
            }
            Value::Map(entries) => {
                pack_size(entries.len(), Some(0xA0), 0xD8, out);
                for (key, value) in entries {
                    pack_size(key.len(), Some(0x80), 0xD0, out);
                    out.extend(key.as_bytes());
                    value.pack(out);
                }
            }
            Value::Structure(tag, fields) => {
                out.extend([0xB0 | fields.len() as u8, *tag]); // the format allows 15 fields
                fields.iter().for_each(|field| field.pack(out));
            }
        }
    }

    /// Reads one value from the front of `input`; None if malformed.
    pub fn unpack(input: &mut &[u8]) -> Option<Value> {
        unpack(input, DEEPEST)
    }
}

fn pack_integer(n: i64, out: &mut Vec<u8>) {
    if (-16..128).contains(&n) {
        out.push(n as i8 as u8);
    } else {
        out.push(0xCB);
        out.extend(n.to_be_bytes());
    }
}

/// Writes a marker with a size. `tiny`: the marker that includes sizes below 16; `byte`: the one before an 8-bit size.
fn pack_size(size: usize, tiny: Option<u8>, byte: u8, out: &mut Vec<u8>) {
    match (size, tiny) {
        (0..=15, Some(tiny)) => out.push(tiny | size as u8),
        (0..=0xFF, _) => out.extend([byte, size as u8]),
        (0..=0xFFFF, _) => {
            out.push(byte + 1);
            out.extend((size as u16).to_be_bytes());
        }
        _ => {
            out.push(byte + 2);
            out.extend((size as u32).to_be_bytes());
        }
    }
}

fn take<'a>(input: &mut &'a [u8], size: usize) -> Option<&'a [u8]> {
    if input.len() < size {
        return None;
    }
    let (taken, rest) = input.split_at(size);
    *input = rest;
    Some(taken)
}

fn unsigned(input: &mut &[u8], bytes: usize) -> Option<usize> {
    Some(take(input, bytes)?.iter().fold(0, |n, byte| n << 8 | *byte as usize))
}

fn signed(input: &mut &[u8], bytes: usize) -> Option<i64> {
    let taken = take(input, bytes)?;
    let first = taken[0] as i8 as i64;
    Some(taken[1..].iter().fold(first, |n, byte| n << 8 | *byte as i64))
}

fn text(input: &mut &[u8], size: usize) -> Option<String> {
    Some(String::from_utf8_lossy(take(input, size)?).into_owned())
}

fn unpack(input: &mut &[u8], depth: usize) -> Option<Value> {
    let marker = take(input, 1)?[0];
    let tiny = (marker & 0x0F) as usize;
    Some(match marker {
        0x00..=0x7F | 0xF0..=0xFF => Value::Integer(marker as i8 as i64),
        0x80..=0x8F => Value::Text(text(input, tiny)?),
        0x90..=0x9F => list(input, tiny, depth)?,
        0xA0..=0xAF => map(input, tiny, depth)?,
        0xB0..=0xBF => {
            let tag = take(input, 1)?[0];
            match (tag, fields(input, tiny, depth)?) {
                (b'V', parts) => coordinates(&parts)?,
                (_, parts) => Value::Structure(tag, parts),
            }
        }
        0xC0 => Value::Null,
        0xC1 => Value::Float(f64::from_be_bytes(take(input, 8)?.try_into().ok()?)),
        0xC2 => Value::Boolean(false),
        0xC3 => Value::Boolean(true),
        0xC8..=0xCB => Value::Integer(signed(input, 1 << (marker - 0xC8))?),
        0xCC..=0xCE => {
            let size = unsigned(input, 1 << (marker - 0xCC))?;
            Value::Bytes(take(input, size)?.to_vec())
        }
        0xD0..=0xD2 => {
            let size = unsigned(input, 1 << (marker - 0xD0))?;
            Value::Text(text(input, size)?)
        }
        0xD4..=0xD6 => {
            let size = unsigned(input, 1 << (marker - 0xD4))?;
            list(input, size, depth)?
        }
        0xD8..=0xDA => {
            let size = unsigned(input, 1 << (marker - 0xD8))?;
            map(input, size, depth)?
        }
        0xE0 => Value::Uuid(take(input, 16)?.try_into().ok()?),
        _ => return None,
    })
}

/// A vector becomes a list of numbers, as it does in older versions of Bolt.
fn coordinates(parts: &[Value]) -> Option<Value> {
    let [Value::Bytes(marker), Value::Bytes(bytes)] = parts else { return None };
    let input = &mut bytes.as_slice();
    let mut items = Vec::new();
    while !input.is_empty() {
        items.push(match *marker.first()? {
            0xC1 => Value::Float(f64::from_be_bytes(take(input, 8)?.try_into().ok()?)),
            0xC6 => Value::Float(f32::from_be_bytes(take(input, 4)?.try_into().ok()?).into()),
            size @ 0xC8..=0xCB => Value::Integer(signed(input, 1 << (size - 0xC8))?),
            _ => return None,
        });
    }
    Some(Value::List(items))
}

fn fields(input: &mut &[u8], size: usize, depth: usize) -> Option<Vec<Value>> {
    let depth = depth.checked_sub(1)?;
    let mut items = Vec::with_capacity(size.min(input.len())); // each item takes at least one byte
    for _ in 0..size {
        items.push(unpack(input, depth)?);
    }
    Some(items)
}

fn list(input: &mut &[u8], size: usize, depth: usize) -> Option<Value> {
    fields(input, size, depth).map(Value::List)
}

fn map(input: &mut &[u8], size: usize, depth: usize) -> Option<Value> {
    let depth = depth.checked_sub(1)?;
    let mut entries = Vec::with_capacity(size.min(input.len()));
    for _ in 0..size {
        match unpack(input, depth)? {
            Value::Text(key) => entries.push((key, unpack(input, depth)?)),
            _ => return None,
        }
    }
    Some(Value::Map(entries))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn there_and_back(value: Value) {
        let mut bytes = Vec::new();
        value.pack(&mut bytes);
        let mut rest = bytes.as_slice();
        assert_eq!(Value::unpack(&mut rest), Some(value));
        assert!(rest.is_empty());
    }

    #[test]
    fn values_survive_the_way_there_and_back() {
        for n in [0, -16, -17, 127, 128, -129, 40_000, i64::MIN, i64::MAX] {
            there_and_back(Value::Integer(n));
        }
        for size in [0, 15, 16, 255, 256, 70_000] {
            there_and_back(Value::Text("x".repeat(size)));
            there_and_back(Value::Bytes(vec![7; size]));
            there_and_back(Value::List(vec![Value::Null; size]));
        }
        there_and_back(Value::map([("a", Value::Float(1.5)), ("b", Value::Boolean(true))]));
        there_and_back(Value::Structure(0x44, vec![Value::Integer(1)]));
    }

    #[test]
    fn short_integers_are_read() {
        assert_eq!(Value::unpack(&mut [0xC8, 0x80].as_slice()), Some(Value::Integer(-128)));
        assert_eq!(Value::unpack(&mut [0xC9, 0xFF, 0x00].as_slice()), Some(Value::Integer(-256)));
    }

    #[test]
    fn malformed_bytes_are_refused() {
        assert_eq!(Value::unpack(&mut [0x85, b'a'].as_slice()), None);
        assert_eq!(Value::unpack(&mut [0xD6, 0xFF, 0xFF, 0xFF, 0xFF].as_slice()), None);
        assert_eq!(Value::unpack(&mut vec![0x91; 100_000].as_slice()), None);
    }
}
