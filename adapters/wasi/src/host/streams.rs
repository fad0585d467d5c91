//! The bytes of standard input, standard output and standard error.

use super::Outcome;
use crate::{End, MAX_OUTPUT};
use std::collections::VecDeque;

/// A turn keeps this many bytes from the start of standard error, and the same number from its end.
const KEPT: usize = 64 << 10;

#[derive(Default)]
pub(super) struct Streams {
    stdin: VecDeque<u8>,
    stdout: Vec<u8>,
    stderr_start: Vec<u8>,
    stderr_end: VecDeque<u8>,
    stderr_omitted: u64,
}

impl Streams {
    pub(crate) fn receive(&mut self, line: &str) {
        self.stdin.extend(line.as_bytes());
        self.stdin.push_back(b'\n');
    }

    /// The number of bytes that wait on standard input.
    pub(crate) fn unread(&self) -> usize {
        self.stdin.len()
    }

    /// Moves bytes from standard input into a buffer, and returns their number.
    pub(crate) fn read(&mut self, buffer: &mut [u8]) -> usize {
        let count = buffer.len().min(self.stdin.len());
        buffer.iter_mut().zip(self.stdin.drain(..count)).for_each(|(place, byte)| *place = byte);
        count
    }

    pub(crate) fn write_stdout(&mut self, bytes: &[u8]) -> Outcome {
        if bytes.len() > MAX_OUTPUT - self.stdout.len() {
            return Err(End::TooMuchOutput.into());
        }
        self.stdout.extend_from_slice(bytes);
        Ok(())
    }

    pub(crate) fn write_stderr(&mut self, bytes: &[u8]) {
        let (start, rest) = bytes.split_at(bytes.len().min(KEPT - self.stderr_start.len()));
        self.stderr_start.extend_from_slice(start);
        let (omitted, end) = rest.split_at(rest.len().saturating_sub(KEPT));
        let displaced = (self.stderr_end.len() + end.len()).saturating_sub(KEPT);
        self.stderr_end.drain(..displaced);
        self.stderr_end.extend(end);
        self.stderr_omitted += (omitted.len() + displaced) as u64;
    }

    /// Takes what the turn wrote to standard output and to standard error.
    pub(crate) fn take_output(&mut self) -> (Vec<u8>, Vec<u8>) {
        let mut stderr = std::mem::take(&mut self.stderr_start);
        match std::mem::take(&mut self.stderr_omitted) {
            0 => {}
            count => stderr.extend(format!("\n[{count} bytes omitted]\n").bytes()),
        }
        stderr.extend(self.stderr_end.drain(..));
        (std::mem::take(&mut self.stdout), stderr)
    }
}
