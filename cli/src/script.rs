//! Reads a script with any kind of line ending, and returns each statement as soon as the statement is complete.

use std::io::{self, BufRead};

use crate::statement::{Piece, Splitter};

pub struct Script<R> {
    input: R,
    splitter: Splitter,
    lines: usize,
    after_cr: bool, // a line feed may follow, but waiting for it would hold back a statement
    over: bool,
}

impl<R: BufRead> Script<R> {
    pub fn new(input: R) -> Script<R> {
        Script { input, splitter: Splitter::default(), lines: 0, after_cr: false, over: false }
    }

    /// Reads up to and including the next CR or LF. The result is empty at the end of the input.
    fn read_line(&mut self) -> io::Result<Vec<u8>> {
        let mut line = Vec::new();
        loop {
            let buffer = match self.input.fill_buf() {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                other => other?,
            };
            let end = buffer.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
            let length = end.map_or(buffer.len(), |at| at + 1);
            line.extend_from_slice(&buffer[..length]);
            self.input.consume(length);
            if end.is_some() || length == 0 {
                return Ok(line);
            }
        }
    }

    /// Line ends become LF, except inside backticks: a name has no other way to hold a CR.
    fn push_line(&mut self, bytes: &[u8]) -> Result<(), String> {
        let (was_cr, is_cr) = (self.after_cr, bytes.ends_with(b"\r"));
        self.after_cr = is_cr;
        if was_cr && self.splitter.in_name() {
            self.splitter.end_line_with(if bytes == b"\n" { "\r\n" } else { "\r" });
        }
        if was_cr && bytes == b"\n" {
            return Ok(());
        }
        self.lines += 1;
        let text = self.decode(bytes)?.trim_end_matches(['\n', '\r']);
        // Files that were joined have a byte order mark each.
        let text = if self.splitter.in_literal() { text } else { text.trim_start_matches('\u{feff}') };
        self.splitter.push(&format!("{text}\n"));
        Ok(())
    }

    fn decode<'a>(&self, bytes: &'a [u8]) -> Result<&'a str, String> {
        if self.lines == 1 {
            match bytes {
                [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [0, ..] | [_, 0, ..] => {
                    return Err("it is in UTF-16: save it as UTF-8".to_owned());
                }
                [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..] | [b'P', b'K', 3, 4, ..] => {
                    return Err("it is compressed: unpack it, for example with zcat or zstdcat".to_owned());
                }
                _ => {}
            }
        }
        std::str::from_utf8(bytes).map_err(|_| format!("line {} is not UTF-8: save the script as UTF-8", self.lines))
    }
}

impl<R: BufRead> Iterator for Script<R> {
    /// An error explains why the rest of the script cannot be read.
    type Item = Result<Piece, String>;

    fn next(&mut self) -> Option<Self::Item> {
        while !self.over {
            if let Some(piece) = self.splitter.next() {
                return Some(Ok(piece));
            }
            let pushed = match self.read_line() {
                Ok(line) if line.is_empty() => {
                    self.over = true;
                    return self.splitter.rest().map(Ok);
                }
                Ok(line) => self.push_line(&line),
                Err(error) => Err(error.to_string()),
            };
            if let Err(reason) = pushed {
                self.over = true;
                return Some(Err(reason));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> Result<Vec<(usize, String)>, String> {
        Script::new(io::BufReader::with_capacity(3, bytes)).map(|piece| piece.map(|p| (p.line, p.text))).collect()
    }

    /// xorshift: the same seed gives the same numbers.
    struct Random(u64);

    impl Random {
        fn below(&mut self, n: usize) -> usize {
            self.0 ^= self.0 << 13;
            self.0 ^= self.0 >> 7;
            self.0 ^= self.0 << 17;
            (self.0 % n as u64) as usize
        }
    }

    #[test]
    fn a_name_keeps_its_line_ends() {
        let pieces = read(b"RETURN `a\r\nb\rc\r`;\r\nRETURN 2").unwrap();
        assert_eq!(pieces, [(1, "RETURN `a\r\nb\rc\r`".to_owned()), (5, "RETURN 2".to_owned())]);
    }

    #[test]
    fn other_encodings_are_named() {
        assert!(read(b"\xff\xfeR\0").unwrap_err().contains("UTF-16"));
        assert!(read(b"RETURN 1;\r\nRETURN '\xe9';").unwrap_err().contains("line 2"));
    }

    #[test]
    fn respelled_scripts_give_the_same_pieces_and_mutated_ones_end() {
        let statements = [
            "RETURN 'a;\nb'",
            "MATCH (`;`) // ;\nRETURN \"\\\"\"",
            ":begin",
            ":param {\n a: ')',\n b: [1]\n}",
            "RETURN 1",
        ];
        for seed in 1..2000u64 {
            let mut random = Random(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15));
            let (mut text, mut expected) = (String::new(), Vec::new());
            for _ in 0..=random.below(5) {
                text += ["", "\u{feff}", "// it's\n", "\n/* ;\n */ ", "  "][random.below(5)];
                let statement = statements[random.below(statements.len())];
                expected.push((text.matches('\n').count() + 1, statement.to_owned()));
                text += statement;
                text += if statement.starts_with(':') && random.below(2) == 0 { "\n" } else { ";\n" };
            }
            let mut bytes = text.replace('\n', ["\n", "\r\n", "\r"][random.below(3)]).into_bytes();
            assert_eq!(read(&bytes), Ok(expected), "seed {seed}");
            for _ in 0..3 {
                let at = random.below(bytes.len());
                bytes[at] = b"'\"`;:/*\\\r\n{}\xff\0"[random.below(14)];
            }
            let pieces = read(&bytes).unwrap_or_default();
            assert!(pieces.iter().all(|(_, piece)| !piece.is_empty()), "seed {seed}");
            assert!(pieces.windows(2).all(|pair| pair[0].0 <= pair[1].0), "seed {seed}");
        }
    }
}
