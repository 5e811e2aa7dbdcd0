//! The interactive shell.

pub mod cluster;
pub mod commands;
pub mod database;
pub mod editor;
pub mod help;
pub mod history;
pub mod manual;
pub mod overview;
pub mod relay;
pub mod schema;
pub mod session;
pub mod words;

use std::io;

use rustyline::error::ReadlineError;
use rustyline::history::{History as _, MemHistory};
use rustyline::{CompletionType, Config, Editor};

use crate::print::text::printable;
use crate::statement::{Piece, Splitter, is_plain_command};
use crate::style::{BOLD, Look, say};
use crate::terminal::Interruptible;

use editor::Assistant;
use history::History;
use schema::Schema;
use session::Session;

fn welcome(session: &Session) {
    let place = session.client.address().map_or(String::new(), |address| format!(" at {address}"));
    let name = Look::of(&io::stdout()).paint(BOLD, "Graft");
    println!("{name}{place}. Statements end with ;   :help lists the commands.");
}

fn prompt(session: &Session) -> String {
    let mark = match (session.aborted, session.client.in_transaction()) {
        (true, _) => "!",
        (_, true) => "*",
        _ => "",
    };
    let database = &session.client.database;
    format!("{}{mark}> ", if database.is_empty() { "home".into() } else { printable(database) })
}

/// Runs the shell until the user leaves.
pub fn run(mut session: Session) {
    let schema = Schema::new(session.client.another());
    let config = Config::builder().completion_type(CompletionType::List).tab_stop(4).build();
    let (mut history, entries) = History::load();
    let mut earlier = MemHistory::with_config(&config);
    for entry in &entries {
        let _ = earlier.add(entry);
    }
    let mut editor: Editor<Assistant, MemHistory> = match Editor::with_history(config, earlier) {
        Ok(editor) => editor,
        Err(error) => return say(&format!("lgraph_cli: the terminal cannot be used: {error}")),
    };
    let colour = Look::of(&io::stdout()).colour;
    editor.set_helper(Some(Assistant { schema: schema.clone(), parameters: vec![], colour }));
    welcome(&session);
    while !session.over {
        schema.refresh(&session.client.database);
        if let Some(assistant) = editor.helper_mut() {
            assistant.parameters = session.parameters.iter().map(|(name, _)| name.clone()).collect();
        }
        match editor.readline(&prompt(&session)) {
            Ok(line) => {
                let text = line.trim();
                if !text.is_empty() && !history::is_secret(text) && editor.add_history_entry(text).unwrap_or(false) {
                    history.add(text);
                }
                let _interruptible = Interruptible::new();
                let failed = pieces(text).iter().any(|piece| session.run_piece(piece, None).is_err()); // it has reported the error
                if failed || !(text.is_empty() || text.starts_with(':') || session.over) {
                    println!();
                }
            }
            Err(ReadlineError::Interrupted) => {}
            Err(_) => break, // Ctrl-D, or the terminal was closed
        }
    }
    if session.client.in_transaction() {
        let _ = session.client.rollback();
        println!("The open transaction was rolled back.");
    }
}

fn pieces(text: &str) -> Vec<Piece> {
    if is_plain_command(text) {
        let word = text.trim_end_matches(';');
        return vec![Piece { text: if matches!(word, "help" | "?") { ":help" } else { ":exit" }.to_owned(), line: 1 }];
    }
    let mut splitter = Splitter::default();
    splitter.push(text);
    let mut pieces: Vec<Piece> = splitter.by_ref().collect();
    pieces.extend(splitter.rest());
    pieces
}
