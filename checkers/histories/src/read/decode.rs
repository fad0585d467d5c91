//! Turns the bytes of a file into text, and unpacks gzip and Zstandard.

use flate2::bufread::MultiGzDecoder;
use ruzstd::decoding::StreamingDecoder;
use std::io::{self, Read};

/// The maximum size of a history, after it is unpacked.
pub const MAX_BYTES: usize = 1 << 30;

/// The text of a file.
///
/// # Errors
///
/// If it is compressed and damaged, too large, or neither UTF-8 nor UTF-16 with a byte order mark.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    decode_cancellable(bytes, &|| false)
}

/// Like [`decode`], but asks `is_cancelled` after each megabyte that it unpacks.
///
/// # Errors
///
/// Also if `is_cancelled` returns true.
pub fn decode_cancellable(
    bytes: Vec<u8>,
    is_cancelled: &dyn Fn() -> bool,
) -> Result<String, String> {
    let bytes = unpack(bytes, is_cancelled)
        .map_err(|error| format!("cannot decompress the file: {error}"))?;
    let text = match results::text::decode(&bytes) {
        Ok(text) => text.into_owned(),
        // A recorder can be killed at any byte, and the readers report a last line that is incomplete.
        Err(wrong) if wrong.is_truncated => wrong.text,
        Err(wrong) => return Err(wrong.to_string()),
    };
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

fn unpack(bytes: Vec<u8>, is_cancelled: &dyn Fn() -> bool) -> io::Result<Vec<u8>> {
    let mut rest = bytes.as_slice();
    let mut plain = Vec::new();
    match rest {
        [0x1f, 0x8b, ..] => append(&mut MultiGzDecoder::new(rest), &mut plain, is_cancelled)?,
        [0x28, 0xb5, 0x2f, 0xfd, ..] => {
            while !rest.is_empty() {
                let mut frame = StreamingDecoder::new(&mut rest).map_err(io::Error::other)?;
                append(&mut frame, &mut plain, is_cancelled)?;
                let stored = frame.decoder.get_checksum_from_data();
                if stored.is_some() && stored != frame.decoder.get_calculated_checksum() {
                    return Err(io::Error::other("the checksum is wrong"));
                }
            }
        }
        _ => return Ok(bytes),
    }
    Ok(plain)
}

fn append(
    from: &mut dyn Read,
    plain: &mut Vec<u8>,
    is_cancelled: &dyn Fn() -> bool,
) -> io::Result<()> {
    const PART: usize = 1 << 20;
    while from.take(PART as u64).read_to_end(plain)? == PART && plain.len() <= MAX_BYTES {
        if is_cancelled() {
            return Err(io::Error::other("reading was cancelled"));
        }
    }
    match plain.len() > MAX_BYTES {
        true => Err(io::Error::other(format!("it has more than {MAX_BYTES} bytes"))),
        false => Ok(()),
    }
}
