//! Streams that are plain, gzip or zstd. The first bytes decide, because tools write wrong media types.

use std::io::{self, BufRead, BufReader, Read};

use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

/// The size of buffers. With large ones, nearly all time is spent in optimised libraries.
pub(super) const BUFFER: usize = 1 << 18;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Format {
    Plain,
    Gzip,
    Zstd,
}

impl Format {
    pub(super) fn of(start: &[u8]) -> Result<Format, String> {
        match start {
            [0x1F, 0x8B, 8, ..] => Ok(Format::Gzip),
            [0x28, 0xB5, 0x2F, 0xFD, ..] | [0x50..=0x5F, 0x2A, 0x4D, 0x18, ..] => Ok(Format::Zstd),
            [0xFD, b'7', b'z', b'X', b'Z', ..]
            | [b'B', b'Z', b'h', _, b'1', b'A', b'Y', ..]
            | [b'P', b'K', 3, 4, ..] => {
                Err("xz, bzip2 and zip are not supported. Use gzip, zstd or no compression".into())
            }
            _ => Ok(Format::Plain),
        }
    }

    pub(super) fn decode<'a>(self, source: &'a mut dyn Read) -> Box<dyn Read + 'a> {
        let source = BufReader::with_capacity(BUFFER, source);
        match self {
            Format::Plain => Box::new(source),
            Format::Gzip => Box::new(flate2::bufread::MultiGzDecoder::new(source)),
            Format::Zstd => Box::new(Zstd::new(source)),
        }
    }
}

/// Decodes a series of frames.
struct Zstd<'a> {
    source: BufReader<&'a mut dyn Read>,
    frame: FrameDecoder,
    is_in_frame: bool,
}

impl<'a> Zstd<'a> {
    fn new(source: BufReader<&'a mut dyn Read>) -> Zstd<'a> {
        let mut frame = FrameDecoder::new();
        // The decoder limits its window only from the second frame on, so it first gets an empty one.
        _ = frame.reset(&[0x28, 0xB5, 0x2F, 0xFD, 0, 0][..]);
        Zstd { source, frame, is_in_frame: false }
    }

    fn start_frame(&mut self) -> io::Result<()> {
        use FrameDecoderError::{ReadFrameHeaderError as Header, WindowSizeTooBig};
        match self.frame.reset(&mut self.source) {
            Ok(()) => self.is_in_frame = true,
            Err(Header(ReadFrameHeaderError::SkipFrame { length, .. })) => {
                drain(&mut (&mut self.source).take(length.into()))?;
            }
            Err(WindowSizeTooBig { .. }) => {
                return Err(io::Error::other(
                    "zstd needs a window above the limit of 100 MiB, as with `--long`",
                ));
            }
            Err(error) => return Err(io::Error::other(error)),
        }
        Ok(())
    }
}

impl Read for Zstd<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            if !self.is_in_frame {
                if self.source.fill_buf()?.is_empty() {
                    return Ok(0);
                }
                self.start_frame()?;
            } else if self.frame.can_collect() > 0 {
                return self.frame.read(buffer);
            } else if self.frame.is_finished() {
                self.is_in_frame = false;
            } else {
                let one = BlockDecodingStrategy::UptoBlocks(1);
                self.frame.decode_blocks(&mut self.source, one).map_err(io::Error::other)?;
            }
        }
    }
}

/// Shows all bytes of a stream to a function, which can stop it with an error.
pub(super) struct Watched<'a, R>(
    pub(super) R,
    pub(super) &'a mut dyn FnMut(&[u8]) -> Result<(), String>,
);

impl<R: Read> Read for Watched<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.0.read(buffer)?;
        self.1(&buffer[..length])
            .map_err(|error| io::Error::new(io::ErrorKind::QuotaExceeded, error))?;
        Ok(length)
    }
}

impl<R: io::Seek> io::Seek for Watched<'_, R> {
    fn seek(&mut self, to: io::SeekFrom) -> io::Result<u64> {
        self.0.seek(to)
    }
}

/// The message for a stream that failed. The error of a watching function is complete already.
pub(super) fn unreadable(error: io::Error) -> String {
    if error.kind() == io::ErrorKind::QuotaExceeded {
        error.to_string()
    } else {
        super::damaged(&error)
    }
}

/// Reads to the end of a stream.
pub(super) fn drain(source: &mut dyn Read) -> io::Result<()> {
    let mut buffer = [0; 1 << 14];
    while source.read(&mut buffer)? > 0 {}
    Ok(())
}
