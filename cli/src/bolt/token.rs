//! An identity provider's token, which takes the place of user and password.

use std::fmt;
use std::fs::{self, File};
use std::io::Read;

const LONGEST_FILE: u64 = 1 << 20;

#[derive(Clone)]
pub enum Token {
    /// The value of GRAFT_TOKEN.
    Variable(String),
    /// The name of a file, in which another program may renew the token.
    File(String),
}

/// Names the source, never the token.
impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Token::Variable(_) => write!(f, "GRAFT_TOKEN"),
            Token::File(path) => write!(f, "the token file {path}"),
        }
    }
}

impl Token {
    /// Reads the current token. An error names the token's source.
    pub fn read(&self) -> Result<String, String> {
        let mut bytes = Vec::new();
        match self {
            Token::Variable(text) => bytes.extend(text.bytes()),
            // The shell opens several connections, and a pipe could serve only the first.
            Token::File(path) if fs::metadata(path).is_ok_and(|found| !found.is_file()) => {
                return Err(format!("{self} is not a regular file; a command's output can go into GRAFT_TOKEN"));
            }
            Token::File(path) => {
                let read = File::open(path).and_then(|file| file.take(LONGEST_FILE).read_to_end(&mut bytes));
                read.map_err(|error| format!("{self} cannot be read: {error}"))?;
            }
        }
        match String::from_utf8_lossy(&bytes).trim_start_matches('\u{FEFF}').trim() {
            "" => Err(format!("{self} is empty")),
            text if text.bytes().all(|byte| byte.is_ascii_graphic()) => Ok(text.to_owned()),
            _ => Err(format!("{self} must hold the token alone, on one line, in UTF-8")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<String, String> {
        Token::Variable(text.to_owned()).read()
    }

    #[test]
    fn what_editors_add_is_ignored() {
        assert_eq!(read("\u{FEFF}a.b.c\r\n").unwrap(), "a.b.c");
    }

    #[test]
    fn anything_but_one_token_is_refused_without_repeating_it() {
        assert_eq!(read(" \n").unwrap_err(), "GRAFT_TOKEN is empty");
        for text in ["Bearer secret", "secret\nsecret", "s\0e\0"] {
            assert!(!read(text).unwrap_err().contains("secret"));
        }
    }
}
