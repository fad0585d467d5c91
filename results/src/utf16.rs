//! Decodes UTF-16, which some Windows programs write.

use std::char::DecodeUtf16Error;

/// The characters of a file, without its byte order mark; none if the file is not UTF-16.
pub fn decode(bytes: &[u8]) -> Option<impl Iterator<Item = Result<char, DecodeUtf16Error>>> {
    let (unit, text): (fn([u8; 2]) -> u16, _) = match bytes {
        [0xFF, 0xFE, rest @ ..] => (u16::from_le_bytes, rest),
        [0xFE, 0xFF, rest @ ..] => (u16::from_be_bytes, rest),
        // Other text has no zero byte, so these are UTF-16 without a mark.
        [1..=0xFF, 0, ..] => (u16::from_le_bytes, bytes),
        [0, 1..=0xFF, ..] => (u16::from_be_bytes, bytes),
        _ => return None,
    };
    Some(char::decode_utf16(text.as_chunks().0.iter().copied().map(unit)))
}
