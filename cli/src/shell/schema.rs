//! Names for completion, loaded in the background over a separate connection.

use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;

use crate::bolt::client::{Client, SYSTEM};
use crate::bolt::failure::Failure;
use crate::bolt::value::Value;

#[derive(Clone, Default)]
pub struct Names {
    /// The one that the labels, types and keys are of.
    pub database: String,
    pub databases: Vec<String>,
    pub labels: Vec<String>,
    pub types: Vec<String>,
    pub keys: Vec<String>,
    pub procedures: Vec<String>,
    pub functions: Vec<String>,
}

#[derive(Clone)]
pub struct Schema {
    names: Arc<Mutex<Names>>,
    ask: Sender<String>,
}

/// Empty if the server refuses, as it does for the labels of `system`.
fn names(client: &mut Client, database: &str, statement: &str) -> Result<Vec<String>, Failure> {
    let mut rows: Vec<Vec<Value>> = Vec::new();
    database.clone_into(&mut client.database);
    match client.run_internal(statement, &Value::Map(vec![]), &mut rows) {
        Err(failure) if failure.is_repeatable() => Err(failure),
        _ => Ok(rows.iter().filter_map(|row| row.first()?.as_text().map(str::to_owned)).collect()),
    }
}

fn load(client: &mut Client, database: String) -> Result<Names, Failure> {
    Ok(Names {
        databases: names(client, SYSTEM, "SHOW DATABASES YIELD name")?,
        labels: names(client, &database, "CALL db.labels()")?,
        types: names(client, &database, "CALL db.relationshipTypes()")?,
        keys: names(client, &database, "CALL db.propertyKeys()")?,
        procedures: names(client, SYSTEM, "SHOW PROCEDURES YIELD name")?,
        functions: names(client, SYSTEM, "SHOW FUNCTIONS YIELD name")?,
        database,
    })
}

impl Schema {
    pub fn new(mut client: Client) -> Schema {
        let (ask, asked) = mpsc::channel();
        let schema = Schema { names: Arc::default(), ask };
        let names = schema.names.clone();
        thread::spawn(move || {
            while let Ok(database) = asked.recv() {
                // One load serves all pending requests.
                let Ok(loaded) = load(&mut client, asked.try_iter().last().unwrap_or(database)) else { continue };
                let mut names = names.lock().unwrap_or_else(PoisonError::into_inner);
                if names.database == loaded.database {
                    *names = loaded;
                }
            }
        });
        schema
    }

    /// Reloads the names in the background. Those of another database are forgotten at once.
    pub fn refresh(&self, database: &str) {
        let mut names = self.names();
        if names.database != database {
            (names.database, names.labels, names.types, names.keys) = (database.to_owned(), vec![], vec![], vec![]);
        }
        let _ = self.ask.send(database.to_owned());
    }

    pub fn names(&self) -> MutexGuard<'_, Names> {
        self.names.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
