//! Where the functions of an ELF file are. `strip` keeps both sources: the tables for unwinding, and that of Go.

use sim_core::CompactSort;
use std::ops::Range;

const EXECUTABLE: u64 = 4;
/// `DW_EH_PE_pcrel | DW_EH_PE_sdata4`, which compilers use for all code below 2 GiB.
const RELATIVE: u8 = 0x1b;

struct Section<'a> {
    name: &'a [u8],
    is_code: bool,
    address: u64,
    offset: u64,
    bytes: &'a [u8],
}

fn part(bytes: &[u8], at: u64, length: u64) -> Option<&[u8]> {
    bytes.get(at as usize..)?.get(..length as usize)
}

fn number(bytes: &[u8], at: u64, size: u64) -> Option<u64> {
    Some(part(bytes, at, size)?.iter().rfold(0, |high, byte| high << 8 | u64::from(*byte)))
}

fn text(bytes: &[u8], at: u64) -> Option<&[u8]> {
    bytes.get(at as usize..)?.split(|byte| *byte == 0).next()
}

/// See `Elf64_Ehdr` and `Elf64_Shdr` in elf(5).
fn sections(file: &[u8]) -> Option<Vec<Section<'_>>> {
    file.strip_prefix(b"\x7fELF\x02\x01")?;
    let headers = part(file, number(file, 40, 8)?, 64 * number(file, 60, 2)?)?;
    let content = |header| part(file, number(header, 24, 8)?, number(header, 32, 8)?);
    let names = content(part(headers, 64 * number(file, 62, 2)?, 64)?)?;
    let section = |header| {
        Some(Section {
            name: text(names, number(header, 0, 4)?)?,
            is_code: number(header, 8, 8)? & EXECUTABLE != 0,
            address: number(header, 16, 8)?,
            offset: number(header, 24, 8)?,
            bytes: content(header)?,
        })
    };
    Some(headers.chunks(64).filter_map(section).collect())
}

/// The parts of the code, each with its offset in the file.
pub struct Code<'a> {
    pub functions: Vec<(u64, &'a [u8])>,
    /// What lies between them. musl has almost no tables, so this is most of its code.
    pub gaps: Vec<(u64, &'a [u8])>,
}

/// None if the file has no sections.
pub fn code(file: &[u8]) -> Option<Code<'_>> {
    let sections = sections(file)?;
    let is_go = sections.iter().any(|section| section.name == b".noptrdata");

    let mut all = Vec::new();
    for section in &sections {
        match section.name {
            b".eh_frame" => _ = add_frames(section, &mut all),
            // A linker for C puts the table among other data.
            b".gopclntab" | b".data.rel.ro.gopclntab" | b".data.rel.ro" if is_go => {
                let mut indices = (0..section.bytes.len()).step_by(8);
                all.extend(
                    indices.find_map(|at| of_go(section, at, &sections)).unwrap_or_default(),
                );
            }
            _ => {}
        }
    }

    let code = |function: Range<u64>| {
        sections.iter().filter(|section| section.is_code).find_map(|section| {
            let at = function.start.checked_sub(section.address)?;
            let bytes = part(section.bytes, at, function.end.checked_sub(function.start)?)?;
            Some((section.offset + at, bytes))
        })
    };
    all.compact_sort_by_key(|function| function.start);

    // The gaps of Go are its runtime.
    let mut gaps = Vec::new();
    for section in sections.iter().filter(|section| section.is_code && !is_go) {
        let end = section.address.saturating_add(section.bytes.len() as u64);
        let mut start = section.address;
        for function in all.iter().filter(|it| (section.address..end).contains(&it.start)) {
            gaps.extend(code(start..function.start));
            start = start.max(function.end);
        }
        gaps.extend(code(start..end));
    }
    Some(Code { functions: all.into_iter().filter_map(code).collect(), gaps })
}

/// A record has its length, the distance back to a common record, and the start and length of its function.
fn add_frames(
    &Section { bytes, address, .. }: &Section<'_>,
    all: &mut Vec<Range<u64>>,
) -> Option<()> {
    let mut at = 0;
    loop {
        let length = number(bytes, at, 4)?;
        let back = number(bytes, at + 4, 4)?;
        if length > 0 && back > 0 && encoding(bytes, (at + 4).checked_sub(back)?) == Some(RELATIVE)
        {
            let distance = number(bytes, at + 8, 4)? as i32;
            let start = address.wrapping_add(at + 8).wrapping_add_signed(distance.into());
            all.push(start..start.checked_add(number(bytes, at + 12, 4)?)?);
        }
        at += 4 + length;
    }
}

/// How addresses are written, according to a common record. With "z…R", this is the last byte of its further data.
fn encoding(bytes: &[u8], common: u64) -> Option<u8> {
    let letters = text(bytes, common + 9).filter(|letters| matches!(letters, [b'z', .., b'R']))?;
    let length_at = common + 9 + letters.len() as u64 + 4;
    bytes.get((length_at + number(bytes, length_at, 1)?) as usize).copied()
}

/// The functions of Go's `pclntab`, if that starts here. Its layout has changed in 1.16 and in 1.18.
fn of_go(section: &Section<'_>, at: usize, sections: &[Section<'_>]) -> Option<Vec<Range<u64>>> {
    let table = &section.bytes[at..];
    let [version, 0xff, 0xff, 0xff, 0, 0, 1, 8, ..] = table else { return None };
    let word = |index: u64| number(table, 8 * index, 8);

    let (entries, names, size, base) = match version {
        0xfb => (16, 0, 8, 0),
        0xfa => (word(7)?, word(3)?, 8, 0),
        0xf0 | 0xf1 => {
            let of_module = || start_of_module(section.address.wrapping_add(at as u64), sections);
            (word(8)?, word(4)?, 4, word(3).filter(|base| *base != 0).or_else(of_module)?)
        }
        _ => return None,
    };
    let entries = table.get(entries as usize..)?;
    let start = |index: u64| base.checked_add(number(entries, 2 * size * index, size)?);
    let records = if *version == 0xfb { table } else { entries };

    let mut all = Vec::new();
    for index in 0..word(1)? {
        let record = records.get(number(entries, size * (2 * index + 1), size)? as usize..)?;
        let name = text(table, names.checked_add(number(record, size, 4)?)?)?;
        if !is_runtime(name) {
            all.push(start(index)?..start(index + 1)?);
        }
    }
    Some(all)
}

/// Go's runtime is not under test, and would get most of the switches. Its lock stays, because channels use it.
fn is_runtime(name: &[u8]) -> bool {
    let rest = name.strip_prefix(b"internal/").unwrap_or(name).strip_prefix(b"runtime");
    // `sync/atomic` jumps to the functions of the runtime.
    rest.is_some_and(|rest| {
        !matches!(rest, b".lock" | b".lock2")
            && !rest.starts_with(b"/atomic.")
            && !rest.starts_with(b"/internal/atomic.")
    })
}

/// Newer versions have the start of their code only in `moduledata`, which begins with the address of the table.
fn start_of_module(table: u64, sections: &[Section<'_>]) -> Option<u64> {
    const MIN_ADDRESS: u64 = 20;
    const TEXT: u64 = 22;
    sections
        .iter()
        .filter(|section| matches!(section.name, b".go.module" | b".noptrdata"))
        .find_map(|section| {
            let first =
                section.bytes.chunks(8).position(|word| word == table.to_le_bytes())? as u64;
            let word = |index| number(section.bytes, 8 * (first + index), 8);
            word(TEXT).filter(|text| word(MIN_ADDRESS) == Some(*text))
        })
}
