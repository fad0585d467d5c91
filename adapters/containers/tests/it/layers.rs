//! The entries of layers, and how layers combine.

use crate::fixtures::*;

/// The listing of layers that are separated by `;`.
fn merged(layers: &str) -> Result<String, String> {
    let folder = Folder::new();
    folder.image(&saved(&Vec::from_iter(layers.split(';').map(layer)))).map(|it| listing(&it))
}

#[test]
fn links_and_special_entries_stay_inside_the_image() {
    for (layers, expected) in [
        ("./ ../../a=1 /b=2 p| d! e&d", "a=1 b=2 p|"),
        ("a=1; b&a; a=2", "a=2 b=1"),
        ("a=1; a!", ""),
        ("l>../../u; l/a=1", "l>../../u u/ u/a=1"),
        ("d/l>/u u/a=1; d/l/.wh.a=", "d/ d/l>/u u/"),
        ("l>u u/a=1; l/.wh..wh..opq= l/", "l/ u/ u/a=1"),
        ("d/a=1; d/.wh...= d/.wh.=", "d/ d/a=1"),
    ] {
        assert_eq!(merged(layers).unwrap(), expected, "{layers}");
    }
}

#[test]
fn owners_and_modes_are_only_in_the_index() {
    let folder = Folder::new();
    let image = folder.image(&saved(&[layer("c=12 a=12"), layer("b&a")])).unwrap();
    let [a, b, c] = ["/a", "/b", "/c"].map(|it| image.entry(it).unwrap());
    assert_eq!((a.mode, a.owner, a.size, a.modified), (0o104_750, [70, 71], 2, 1234));
    assert!(a == b && a.inode != c.inode && image.entry("/d").is_none());
    assert_eq!(image.names("/"), ["a", "b", "c"]);
    #[cfg(unix)]
    assert_eq!(
        std::os::unix::fs::MetadataExt::mode(&std::fs::metadata(a.target).unwrap()),
        0o100_555
    );
}

#[test]
fn long_names_and_sparse_files_are_read() {
    let pax = |records: &[(&str, &str)]| {
        let mut builder = tar::Builder::new(Vec::new());
        builder.append_pax_extensions(records.iter().map(|it| (it.0, it.1.as_bytes()))).unwrap();
        builder.get_ref().clone()
    };
    let mut old = header(b'S', "s0", "", 512);
    let gnu = old.as_gnu_mut().unwrap();
    gnu.set_real_size(514);
    gnu.sparse[0].set_offset(2);
    gnu.sparse[0].set_length(512);
    old.set_cksum();
    let [a, b, data] = ["a", "b", "x"].map(|it| it.repeat(512));
    let members = [
        member(b'L', "long", "", a.as_bytes()),
        file("short", "1"),
        pax(&[("path", &b)]),
        file("short", "2"),
        [old.as_bytes(), data.as_bytes()].concat(),
        pax(&[("GNU.sparse.size", "4"), ("GNU.sparse.map", "0,1,2,1")]),
        file("s1", "xy"),
        pax(&[("GNU.sparse.major", "1"), ("GNU.sparse.name", "s2"), ("GNU.sparse.realsize", "3")]),
        file("short", format!("{:\0<512}z", "1\n1\n1\n")),
    ];
    let (plain, mut random) = (members.concat(), Random(2));
    let read = |layer| {
        let folder = Folder::new();
        folder.image(&saved(&[layer])).map(|it| listing(&it))
    };
    (0..100).for_each(|_| _ = read(random.mutate(&plain)));
    assert_eq!(read(plain).unwrap(), format!("{a}=1 {b}=2 s0=\0\0{data} s1=x\0y\0 s2=\0z\0"));
}

fn path(random: &mut Random) -> String {
    Vec::from_iter((0..=random.below(3)).map(|_| ["a", "b"][random.below(2)])).join("/")
}

#[test]
fn random_layers_agree_with_a_flat_list() {
    let mut random = Random(3);
    for _ in 0..100 {
        let (mut layers, mut all) = (String::new(), Vec::<(String, u32)>::new());
        for layer in 0..3 {
            for step in 0..5 {
                let (path, kind) = (path(&mut random), random.below(4));
                let (inside, file) = (format!("{path}/"), format!("{path}="));
                let is_hit = |word: &str| word.starts_with(&inside) || word.starts_with(&file);
                let (parent, name) = path.split_at(path.len() - 1);
                let word = [
                    inside.clone(),
                    format!("{file}{layer}{step}"),
                    format!("{parent}.wh.{name}="),
                    format!("{parent}.wh..wh..opq="),
                ][kind]
                    .clone();
                layers += &format!("{word} ");
                all.retain(|(old, from)| match kind {
                    0 => true,
                    1 => !is_hit(old),
                    2 => *from == layer || !is_hit(old),
                    _ => *from == layer || old == parent || !old.starts_with(parent),
                });
                if kind < 2 {
                    for (at, _) in word.match_indices('/') {
                        all.retain(|it| !it.0.starts_with(&format!("{}=", &word[..at])));
                        all.push((word[..=at].to_owned(), layer));
                    }
                    all.push((word, layer));
                }
            }
            layers.push(';');
        }
        let mut words = Vec::from_iter(all.into_iter().map(|it| it.0));
        words.sort();
        words.dedup();
        assert_eq!(merged(&layers).unwrap(), words.join(" "), "{layers}");
    }
}

#[test]
fn random_links_cause_no_panic() {
    let mut random = Random(4);
    for _ in 0..100 {
        let mut word = |_| {
            let middle = [">", ">/", ">../", "&", "=", "/.wh.", "/; "][random.below(7)];
            format!("{}{middle}{} ", path(&mut random), path(&mut random))
        };
        _ = merged(&String::from_iter((0..8).map(&mut word)));
    }
}
