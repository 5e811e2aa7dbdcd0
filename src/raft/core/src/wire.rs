//! Parses protobuf messages from other members.
//!
//! The `raft` crate requires protobuf 2, which skips unknown groups by recursion without a limit (RUSTSEC-2024-0437).
//! Raft's messages have no groups, so bytes with one are refused before that parser sees them.

use protobuf::CodedInputStream;
use protobuf::wire_format::WireType;

/// The numbers of a message's fields that are messages themselves, each with its own such fields.
pub struct Nested(&'static [(u32, Nested)]);

pub const FLAT: Nested = Nested(&[]);
/// `entries`, and `snapshot` with `metadata` with `conf_state`.
pub const RAFT_MESSAGE: Nested = Nested(&[(7, FLAT), (9, Nested(&[(2, Nested(&[(1, FLAT)]))]))]);

pub fn parse<M: protobuf::Message>(bytes: &[u8], nested: &Nested) -> Result<M, Box<dyn std::error::Error>> {
    refuse_groups(bytes, nested)?;
    Ok(M::parse_from_bytes(bytes)?)
}

fn refuse_groups(mut bytes: &[u8], nested: &Nested) -> Result<(), Box<dyn std::error::Error>> {
    while !bytes.is_empty() {
        let mut input = CodedInputStream::from_bytes(bytes);
        let (number, wire_type) = input.read_tag_unpack()?;
        let length = match wire_type {
            WireType::WireTypeVarint => input.read_raw_varint64().map(|_| 0)?,
            WireType::WireTypeFixed32 => 4,
            WireType::WireTypeFixed64 => 8,
            WireType::WireTypeLengthDelimited => usize::try_from(input.read_raw_varint64()?)?,
            WireType::WireTypeStartGroup | WireType::WireTypeEndGroup => return Err("a field is a group".into()),
        };
        let rest = &bytes[usize::try_from(input.pos())?..];
        let value = rest.get(..length).ok_or("a field is cut off")?;
        if let Some((_, inner)) = nested.0.iter().find(|(field, _)| *field == number) {
            refuse_groups(value, inner)?;
        }
        bytes = &rest[length..];
    }
    Ok(())
}
