//! Faults that change stored bytes.

use super::{Change, Content, FileId, FileSystem};
use crate::random::Rng;

/// Whether the end of a path matches a pattern, name by name. `*` stands for any text in a name.
pub(super) fn matches(pattern: &str, path: &str) -> bool {
    let mut names = path.rsplit('/');
    super::parts(pattern)
        .iter()
        .rev()
        .all(|pattern| names.next().is_some_and(|name| matches_name(pattern, name)))
}

fn matches_name(pattern: &str, name: &str) -> bool {
    let mut texts = pattern.split('*');
    let rest = texts.next().and_then(|first| name.strip_prefix(first));
    let Some(last) = texts.next_back() else { return rest == Some("") };
    let rest =
        rest.and_then(|rest| texts.try_fold(rest, |rest, text| Some(rest.split_once(text)?.1)));
    rest.is_some_and(|rest| rest.ends_with(last))
}

impl FileSystem {
    /// From now on, damage hits today's files only if its pattern matches them, or after they have changed.
    pub fn spare_files(&mut self) {
        self.files.values_mut().for_each(|file| file.is_spared = true);
    }

    /// The files that have a name and bytes on the disk.
    pub(crate) fn stored(&self, pattern: Option<&str>) -> Vec<FileId> {
        let can_hit = |(id, file): &(&FileId, &Content)| {
            let is_on_disk =
                file.links > 0 && file.stored_size().1 > 0 && !self.attributes(**id).is_in_memory;
            is_on_disk
                && pattern.map_or(!file.is_spared, |pattern| matches(pattern, &self.path(**id)))
        };
        self.files.iter().filter(can_hit).map(|(id, _)| *id).collect()
    }

    /// Damages one stored file, if there is one. `how` is that of [`Fault::Damage`](crate::fault::Fault::Damage).
    pub(crate) fn damage(&mut self, pattern: Option<&str>, how: Option<&str>, rng: &mut Rng) {
        let Some(id) = rng.choose(&self.stored(pattern), 1).pop() else { return };
        let path = self.path(id);
        let Some(file) = self.files.get_mut(&id) else { return };
        let index = file.stored_index(rng);

        let loss = match how {
            Some("truncate") => {
                file.cut_stored(index);
                format!("the end of `{path}` from byte {index} on")
            }
            Some("zero") => format!(
                "the sector of `{path}` at byte {}, which is now zeros",
                file.zero_stored(index)
            ),
            _ => {
                file.flip_stored(index, rng);
                format!("byte {index} of `{path}`, in which a bit has flipped")
            }
        };
        self.changes.push(Change::Lost { what: vec![loss] });
    }

    /// Drops the cached pages of damaged files, so that reads show the damage.
    pub fn show_damage(&mut self) {
        self.files.values_mut().for_each(Content::show_damage);
    }
}
