//! Terminal functions beyond line editing.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, AsRawFd};
use std::sync::atomic::{AtomicBool, Ordering};

use nix::libc;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};
use nix::sys::termios::{LocalFlags, SetArg, SpecialCharacterIndices, Termios, tcgetattr, tcsetattr};

nix::ioctl_read_bad!(window_size, libc::TIOCGWINSZ, libc::winsize);

/// The width in columns; None if the stream is not a terminal.
pub fn width(stream: &impl AsRawFd) -> Option<usize> {
    let mut size = libc::winsize { ws_row: 0, ws_col: 0, ws_xpixel: 0, ws_ypixel: 0 };
    // SAFETY: `size` is valid for the one winsize that the kernel writes.
    unsafe { window_size(stream.as_raw_fd(), &mut size) }.ok()?;
    Some(if size.ws_col == 0 { 80 } else { usize::from(size.ws_col) })
}

/// Set by Ctrl-C while an Interruptible exists.
pub static INTERRUPTED: AtomicBool = AtomicBool::new(false);

extern "C" fn interrupt(_: libc::c_int) {
    INTERRUPTED.store(true, Ordering::Relaxed);
}

/// While this exists, Ctrl-C sets INTERRUPTED. Dropping it restores the line editor's signal handler.
pub struct Interruptible(Option<SigAction>);

impl Interruptible {
    pub fn new() -> Interruptible {
        INTERRUPTED.store(false, Ordering::Relaxed);
        let ours = SigAction::new(SigHandler::Handler(interrupt), SaFlags::empty(), SigSet::empty());
        // SAFETY: the handler only stores an atomic.
        Interruptible(unsafe { sigaction(Signal::SIGINT, &ours) }.ok())
    }
}

impl Drop for Interruptible {
    fn drop(&mut self) {
        if let Some(before) = &self.0 {
            // SAFETY: this restores a handler that was installed before.
            let _ = unsafe { sigaction(Signal::SIGINT, before) };
        }
    }
}

/// Turns off echo until dropped.
struct Unseen<T: AsFd> {
    terminal: T,
    before: Termios,
}

impl<T: AsFd> Unseen<T> {
    fn new(terminal: T, change: impl Fn(&mut Termios)) -> io::Result<Unseen<T>> {
        let before = tcgetattr(&terminal)?;
        let mut now = before.clone();
        now.local_flags.remove(LocalFlags::ECHO);
        change(&mut now);
        tcsetattr(&terminal, SetArg::TCSADRAIN, &now)?;
        Ok(Unseen { terminal, before })
    }
}

impl<T: AsFd> Drop for Unseen<T> {
    fn drop(&mut self) {
        let _ = tcsetattr(&self.terminal, SetArg::TCSADRAIN, &self.before);
    }
}

const CTRL_C: u8 = 3;

/// Asks on the terminal even if standard input is redirected. None: the user pressed Ctrl-C.
pub fn password(prompt: &str) -> io::Result<Option<String>> {
    let mut terminal = File::options().read(true).write(true).open("/dev/tty")?;
    let unseen = Unseen::new(terminal.try_clone()?, |now| {
        now.local_flags.remove(LocalFlags::ISIG); // Ctrl-C ends the line instead, so that echo is restored
        now.control_chars[SpecialCharacterIndices::VEOL as usize] = CTRL_C;
    })?;
    write!(terminal, "{prompt}")?;
    let mut typed = Vec::new();
    let mut byte = [0];
    while terminal.read(&mut byte)? == 1 && byte[0] != b'\n' && byte[0] != CTRL_C {
        typed.push(byte[0]);
    }
    drop(unseen);
    writeln!(terminal)?;
    Ok(if byte[0] == b'\n' { Some(String::from_utf8_lossy(&typed).into_owned()) } else { None })
}

/// While this exists, keys are read one by one and without echo.
pub struct Keys(Unseen<io::Stdin>);

impl Keys {
    pub fn new() -> io::Result<Keys> {
        Unseen::new(io::stdin(), |now| now.local_flags.remove(LocalFlags::ICANON)).map(Keys)
    }

    /// Waits for a key; false on timeout.
    pub fn pressed(&self, wait_ms: u16) -> bool {
        let mut polled = [PollFd::new(self.0.terminal.as_fd(), PollFlags::POLLIN)];
        match poll(&mut polled, PollTimeout::from(wait_ms)) {
            Ok(0) => false,
            Ok(_) => {
                let mut typed = [0; 64]; // arrow keys send several bytes
                let _ = nix::unistd::read(self.0.terminal.as_fd(), &mut typed);
                true
            }
            Err(_) => true, // Ctrl-C
        }
    }
}
