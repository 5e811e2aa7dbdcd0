//! A minimal Cypher lexer, for splitting and highlighting statements.

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    Blank,
    Comment,
    /// A string literal.
    Text,
    /// A name in backticks.
    Name,
    Word,
    Number,
    Semicolon,
    Other,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Token<'a> {
    pub kind: Kind,
    pub text: &'a str,
    /// False for an unterminated literal, name or comment.
    pub whole: bool,
}

fn quoted(text: &str, quote: char) -> (usize, bool) {
    let mut escaped = false;
    for (at, c) in text.char_indices().skip(1) {
        match c {
            _ if escaped => escaped = false,
            '\\' if quote != '`' => escaped = true,
            c if c == quote => return (at + 1, true),
            _ => {}
        }
    }
    (text.len(), false)
}

fn run_of(text: &str, belongs: impl Fn(char) -> bool) -> usize {
    text.find(|c| !belongs(c)).unwrap_or(text.len())
}

pub fn is_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

fn first_token(text: &str) -> Option<Token<'_>> {
    let first = text.chars().next()?;
    let (kind, (length, whole)) = match first {
        '\'' | '"' => (Kind::Text, quoted(text, first)),
        '`' => (Kind::Name, quoted(text, first)),
        ';' => (Kind::Semicolon, (1, true)),
        _ if text.starts_with("//") => (Kind::Comment, (text.find('\n').unwrap_or(text.len()), true)),
        _ if text.starts_with("/*") => match text[2..].find("*/") {
            Some(end) => (Kind::Comment, (end + 4, true)),
            None => (Kind::Comment, (text.len(), false)),
        },
        c if c.is_whitespace() => (Kind::Blank, (run_of(text, char::is_whitespace), true)),
        c if c.is_ascii_digit() => (Kind::Number, (run_of(text, |c| is_word(c) || c == '.'), true)),
        c if is_word(c) => (Kind::Word, (run_of(text, is_word), true)),
        c => (Kind::Other, (c.len_utf8(), true)),
    };
    Some(Token { kind, text: &text[..length], whole })
}

pub fn tokens(mut text: &str) -> impl Iterator<Item = Token<'_>> {
    std::iter::from_fn(move || {
        let token = first_token(text)?;
        text = &text[token.text.len()..];
        Some(token)
    })
}

fn is_silent(token: &Token) -> bool {
    token.whole && matches!(token.kind, Kind::Blank | Kind::Comment)
}

/// The length in bytes of leading blanks and comments.
fn silence(text: &str) -> usize {
    tokens(text).take_while(is_silent).map(|token| token.text.len()).sum()
}

/// A statement without its `;`, or a command.
#[derive(Clone)]
pub struct Piece {
    pub text: String,
    /// Where it begins, from 1.
    pub line: usize,
}

/// Splits text into statements, which end with `;`, and shell commands, which begin with `:` and take one line.
/// `:param` goes on while a bracket or a quote is open.
#[derive(Default)]
pub struct Splitter {
    text: String,
    begin: usize,    // what comes before it has been handed over, or is silent
    lines: usize,    // that end before `begin`
    scanned: usize,  // no piece ends before this offset
    brackets: usize, // open at `scanned`
    /// What ends the literal or comment that is open there; without it there is nothing to scan.
    awaited: Option<&'static str>,
}

fn end_of(token: &Token) -> &'static str {
    match token.text.as_bytes()[0] {
        b'\'' => "'",
        b'"' => "\"",
        b'`' => "`",
        _ => "*/",
    }
}

impl Splitter {
    /// Appends text: complete lines, except at the end of the input.
    pub fn push(&mut self, text: &str) {
        self.text.drain(..self.begin);
        (self.scanned, self.begin) = (self.scanned - self.begin, 0);
        self.text.push_str(text);
        self.awaited = self.awaited.filter(|end| !text.contains(end));
    }

    /// Whether the text so far ends inside quotes or a comment. Valid once next() has returned None.
    pub fn in_literal(&self) -> bool {
        self.awaited.is_some()
    }

    pub fn in_name(&self) -> bool {
        self.awaited == Some("`")
    }

    /// Replaces the last line's LF.
    pub fn end_line_with(&mut self, end: &str) {
        self.text.pop();
        self.text.push_str(end);
    }

    fn skip_to(&mut self, next: usize) {
        let skipped = &self.text[self.begin..next];
        self.lines += skipped.matches(['\n', '\r']).count() - skipped.matches("\r\n").count();
        (self.begin, self.scanned, self.brackets, self.awaited) = (next, next, 0, None);
    }

    fn take(&mut self, end: usize, next: usize) -> Piece {
        let text = self.text[self.begin..end].trim_end();
        let text = if text.starts_with(':') { text.trim_end_matches(';').trim_end() } else { text };
        let piece = Piece { text: text.to_owned(), line: self.lines + 1 };
        self.skip_to(next);
        piece
    }

    /// The unterminated statement at the end, if any.
    pub fn rest(&mut self) -> Option<Piece> {
        self.skip_to(self.begin + silence(&self.text[self.begin..]));
        Some(self.take(self.text.len(), self.text.len())).filter(|piece| !piece.text.is_empty())
    }

    /// The offset of the `;` that ends the piece; for `:param` also of a line feed outside brackets.
    fn find_end(&mut self, is_param: bool) -> Option<usize> {
        for token in tokens(&self.text[self.scanned..]) {
            if !token.whole {
                self.awaited = Some(end_of(&token));
                return None;
            }
            match (token.kind, token.text) {
                (Kind::Semicolon, _) => return Some(self.scanned),
                (Kind::Other, "(" | "[" | "{") => self.brackets += 1,
                (Kind::Other, ")" | "]" | "}") => self.brackets = self.brackets.saturating_sub(1),
                (Kind::Blank, blank) if is_param && self.brackets == 0 && blank.contains('\n') => {
                    return blank.find('\n').map(|at| self.scanned + at);
                }
                _ => {}
            }
            self.scanned += token.text.len();
        }
        None
    }
}

impl Iterator for Splitter {
    type Item = Piece;

    fn next(&mut self) -> Option<Piece> {
        while self.awaited.is_none() {
            if self.scanned == self.begin {
                self.skip_to(self.begin + silence(&self.text[self.begin..]));
            }
            let rest = &self.text[self.begin..];
            let is_param = rest.starts_with(":param");
            let end = match rest.starts_with(':') && !is_param {
                true => self.begin + rest.find('\n')?,
                false => self.find_end(is_param)?,
            };
            let piece = self.take(end, end + 1);
            if !piece.text.is_empty() {
                return Some(piece);
            }
        }
        None
    }
}

/// True if Enter should run the text instead of starting a new line.
pub fn is_complete(text: &str) -> bool {
    let begin = silence(text);
    let trimmed = text[begin..].trim();
    if trimmed.starts_with(":param") {
        let mut splitter = Splitter::default();
        splitter.push(&format!("{trimmed}\n"));
        return splitter.next().is_some();
    }
    if trimmed.is_empty() || trimmed.starts_with(':') || is_plain_command(trimmed) {
        return true;
    }
    let mut last = Kind::Blank;
    for token in tokens(text) {
        if !token.whole {
            return false;
        }
        if !is_silent(&token) {
            last = token.kind;
        }
    }
    last == Kind::Semicolon
}

/// Commands that also work without a colon.
pub fn is_plain_command(text: &str) -> bool {
    matches!(text.trim().trim_end_matches(';'), "exit" | "quit" | "help" | "\\q" | "?")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(text: &str) -> Vec<String> {
        let mut splitter = Splitter::default();
        let mut pieces = Vec::new();
        for line in text.split_inclusive('\n') {
            splitter.push(line);
            pieces.extend(splitter.by_ref());
        }
        pieces.extend(splitter.rest());
        pieces.into_iter().map(|piece| piece.text).collect()
    }

    #[test]
    fn statements_end_outside_quotes_and_comments() {
        assert_eq!(split("RETURN 1; RETURN ';' ;;\n"), ["RETURN 1", "RETURN ';'"]);
        assert_eq!(split("RETURN 'a\\';b', `;` // ;\n; // last ;"), ["RETURN 'a\\';b', `;` // ;"]);
        assert_eq!(split("/* a;\n b */ RETURN\n 1"), ["RETURN\n 1"]);
        assert_eq!(split("RETURN 'a\n;b';\nRETURN 2"), ["RETURN 'a\n;b'", "RETURN 2"]);
    }

    #[test]
    fn commands_end_with_their_line() {
        assert_eq!(split("// x\n:param a => 1;\nRETURN $a;\n:use x"), [":param a => 1", "RETURN $a", ":use x"]);
        assert_eq!(split("MATCH (n\n:person) RETURN n"), ["MATCH (n\n:person) RETURN n"]);
    }

    #[test]
    fn enter_ends_what_is_complete() {
        for text in ["", "  ", ":help", ":param a => [1]", "exit", "RETURN 1;", "RETURN 1; // done", "RETURN ';';"] {
            assert!(is_complete(text), "{text}");
        }
        for text in ["RETURN 1", ":param {a: 1,", "RETURN ';", "RETURN 1 /* ;", "RETURN 1; RETURN 2", "RETURN 1 // ;"] {
            assert!(!is_complete(text), "{text}");
        }
    }
}
