//! `--open`: runs `lgraph_server --open`, which holds a directory's server until this process ends.

use std::io::{self, BufRead, BufReader, Read};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use crate::bolt::target::Target;

pub struct Opened {
    pub target: Target,
    /// A sentence with the address of Graft Browser.
    pub browser_notice: String,
}

/// Errors are single lines for the user.
pub fn open(directory: &str) -> Result<Opened, String> {
    let (uri, remark) = start_holder(directory)
        .map_err(|error| format!("--open runs lgraph_server: {error}. Install the server beside this program"))?;
    if !uri.is_empty() {
        return Ok(Opened { target: Target::parse(&uri)?, browser_notice: remark });
    }
    if remark.is_empty() {
        return Err(format!("lgraph_server was ended before it had opened {directory}"));
    }
    Err(remark.trim_start_matches("lgraph_server: ").to_owned())
}

/// Returns the first lines of the holder's standard output and standard error. It writes the second one first.
fn start_holder(directory: &str) -> io::Result<(String, String)> {
    let mut holder = Command::new(std::env::current_exe()?.with_file_name("lgraph_server"))
        .arg(format!("--open={directory}"))
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .process_group(0) // Ctrl-C only cancels a statement
        .spawn()?;
    Ok((first_line(holder.stdout.take())?, first_line(holder.stderr.take())?))
}

fn first_line(pipe: Option<impl Read>) -> io::Result<String> {
    Ok(pipe.and_then(|pipe| BufReader::new(pipe).lines().next()).transpose()?.unwrap_or_default())
}
