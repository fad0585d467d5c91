//! The bytes that a node sends, and their default description.

use std::borrow::Cow;
use std::fmt;

/// The bytes of one write to a TCP stream (at most 16 KiB of it), or one UDP datagram.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Message<'a> {
    /// The bytes.
    pub bytes: &'a [u8],
    /// The port of the listener. For UDP, the port of the receiver.
    pub port: u16,
    /// Whether it comes from the end that accepted the connection.
    pub is_reply: bool,
}

const METHODS: [&str; 7] = ["GET", "PUT", "POST", "DELETE", "PATCH", "HEAD", "OPTIONS"];

/// The maximum number of bytes that are shown.
const SHOWN: usize = 200;

impl<'a> Message<'a> {
    /// The method of an HTTP/1 request, or the status of a response.
    pub fn http_kind(&self) -> Option<Cow<'static, str>> {
        if let Some(rest) = self.bytes.strip_prefix(b"HTTP/1.") {
            return Some(str::from_utf8(rest.get(2..5)?).ok()?.to_owned().into());
        }
        let starts = |method: &&str| {
            self.bytes.strip_prefix(method.as_bytes()).is_some_and(|rest| rest.starts_with(b" /"))
        };
        METHODS.into_iter().find(starts).map(Cow::Borrowed)
    }

    /// The path of an HTTP/1 request or the reason of a response, and the body.
    fn http_parts(&self) -> Option<(&'a str, &'a [u8])> {
        self.http_kind()?;
        let end = memchr::memmem::find(self.bytes, b"\r\n\r\n")?;
        let line = str::from_utf8(&self.bytes[..end]).ok()?.lines().next()?;
        let part = line.splitn(3, ' ').nth(if line.starts_with("HTTP/") { 2 } else { 1 })?;
        Some((part, &self.bytes[end + 4..]))
    }
}

/// Text as it is, and other bytes with escapes. HTTP/1 headers are left out.
impl fmt::Display for Message<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (head, body) = self.http_parts().unwrap_or(("", self.bytes));
        let gap = if head.is_empty() || body.is_empty() { "" } else { " " };
        write!(f, "{}{gap}", head.escape_debug())?;
        for chunk in body[..body.len().min(SHOWN)].utf8_chunks() {
            for letter in chunk.valid().chars() {
                match letter.is_control() {
                    true => write!(f, "{}", letter.escape_debug())?,
                    false => write!(f, "{letter}")?,
                }
            }
            write!(f, "{}", chunk.invalid().escape_ascii())?;
        }
        if body.len() > SHOWN { write!(f, "… ({} bytes)", body.len()) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(bytes: &[u8]) -> (Option<Cow<'static, str>>, String) {
        let message = Message { bytes, port: 80, is_reply: false };
        (message.http_kind(), message.to_string())
    }

    #[test]
    fn http_is_shown_without_its_headers() {
        let request = described(b"PUT /x HTTP/1.1\r\nhost: n1\r\n\r\n{\"a\":7}");
        assert_eq!(request, (Some("PUT".into()), "/x {\"a\":7}".into()));
        let response = described(b"HTTP/1.1 404 Not Found\r\n\r\n");
        assert_eq!(response, (Some("404".into()), "Not Found".into()));
    }

    #[test]
    fn other_bytes_are_escaped_and_cut() {
        assert_eq!(described(b"GET x\n\x1b\xff"), (None, "GET x\\n\\u{1b}\\xff".into()));
        assert_eq!(described(b"HTTP/1.").0, None);
        assert!(described(&[b'a'; 300]).1.ends_with("a… (300 bytes)"));
    }
}
