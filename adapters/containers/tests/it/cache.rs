//! What the cache keeps, and who can read it.

use std::cell::Cell;
use std::fs;
use std::process::Command;

use containers::image::{Archive, Image};

use crate::fixtures::*;

const LIMIT: &str = "SPLITBRAIN_CACHE_LIMIT";

/// The number of archives, images and layers in the cache, with their lock files.
fn entries(folder: &Folder) -> usize {
    let count = |kind| fs::read_dir(folder.path("cache/v1").join(kind)).map_or(0, Iterator::count);
    ["archives", "images", "layers"].map(count).iter().sum()
}

/// A layer of 1 MiB of random bytes.
fn large(seed: u64) -> Vec<u8> {
    let mut random = Random(seed);
    file("a", Vec::from_iter((0..1 << 20).map(|_| random.below(256) as u8)))
}

fn content(image: &Image) -> std::path::PathBuf {
    image.entry("/a").unwrap().target.into()
}

/// Opens an archive in another process, and returns the path of `/a`.
fn command(folder: &Folder, name: &str, limit: &str) -> Result<std::path::PathBuf, String> {
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["cache::another_command", "--ignored", "--nocapture"])
        .env(LIMIT, limit)
        .env("TEST_ARCHIVE", folder.path(name))
        .output()
        .unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    if output.status.success() { Ok(text.into()) } else { Err(text) }
}

#[test]
#[ignore = "other tests start it"]
fn another_command() {
    let Some(path) = std::env::var_os("TEST_ARCHIVE").map(std::path::PathBuf::from) else { return };
    let archive = Archive::open(&path, &path.with_file_name("cache"), &|_, _, _| {}).unwrap();
    let image = archive.image("app", &|_, _, _| {}).unwrap().unwrap();
    eprint!("{}", content(&image).display());
    // A real command also keeps its images until it exits.
    std::mem::forget(image);
}

#[test]
fn the_least_recently_used_image_goes_first() {
    let folder = Folder::new();
    (0..3).for_each(|it| _ = folder.write(&it.to_string(), saved(&[large(it)])));
    let paths = ["0", "1", "0", "2"].map(|it| command(&folder, it, "2.5 MiB").unwrap());
    assert_eq!(paths.map(|it| it.exists()), [true, false, true, true]);
    assert!(command(&folder, "1", "2500kb").unwrap().exists());
}

#[test]
fn an_image_in_use_stays() {
    let folder = Folder::new();
    let image = folder.image(&gzip(&saved(&[layer("a=1"), layer("b=2")]))).unwrap();
    folder.write("other", saved(&[layer("a=3")]));
    assert!(command(&folder, "other", "0").unwrap().exists());
    assert_eq!(listing(&image), "a=1 b=2");
    let path = content(&image);
    drop(image);
    command(&folder, "other", "1B").unwrap();
    assert!(!path.exists());
}

#[test]
fn commands_share_a_cache_that_is_too_small() {
    let folder = &Folder::new();
    for it in 0..2 {
        folder.write(&it.to_string(), gzip(&saved(&[layer("a=1"), layer(&format!("b={it}"))])));
    }
    std::thread::scope(|scope| {
        for name in ["0", "1", "0", "1"] {
            scope.spawn(move || {
                for _ in 0..5 {
                    command(folder, name, "0").unwrap();
                    assert_eq!(listing(&folder.app(name).unwrap()), format!("a=1 b={name}"));
                }
            });
        }
    });
}

#[test]
fn a_bad_limit_is_refused() {
    let folder = Folder::new();
    folder.write("app", saved(&[layer("a=1")]));
    for limit in ["5", "-1GiB", "GiB", "5 apples"] {
        fails(command(&folder, "app", limit), &format!("{LIMIT}: `{limit}` is not a size"));
    }
}

#[test]
fn the_first_block_is_checked_first() {
    let (folder, read) = (Folder::new(), Cell::new(0));
    let path = folder.write("app.tar", gzip(&large(0)[512..5000]).repeat(300));
    fails(Archive::open(&path, &folder.path("cache"), &|_, done, _| read.set(done)), "not a tar");
    assert!(read.get() < 500_000);
}

#[test]
fn a_refused_archive_leaves_nothing() {
    let (folder, base) = (Folder::new(), layer("a=1"));
    let path = content(&folder.image(&saved(std::slice::from_ref(&base))).unwrap());
    let before = entries(&folder);
    let bad = saved(&[base.clone(), layer("b=2"), layer("c&missing")]);
    let arm = Oci::new(&base, &base, "arm64").tar();
    for archive in [&[0; 9000][..], &base, &bad[..2000], &bad, &arm] {
        folder.image(&gzip(archive)).unwrap_err();
        assert_eq!((entries(&folder), path.exists()), (before, true));
    }
}

#[cfg(unix)]
#[test]
fn the_cache_is_private() {
    use std::os::unix::fs::PermissionsExt;
    let folder = Folder::new();
    for _ in ["new", "existing"] {
        folder.image(&saved(&[])).unwrap();
        for path in ["cache", "cache/v1"].map(|it| folder.path(it)) {
            assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o700);
            fs::set_permissions(path, PermissionsExt::from_mode(0o755)).unwrap();
        }
    }
}

#[cfg(target_os = "linux")]
#[test]
fn an_image_has_one_descriptor_that_children_lack() {
    let folder = Folder::new();
    let _image = folder.image(&saved(&["a=", "b=", "c="].map(layer))).unwrap();
    let open = |process: &str| {
        let list =
            Command::new("ls").args(["-l", &format!("/proc/{process}/fd")]).output().unwrap();
        String::from_utf8_lossy(&list.stdout)
            .matches(folder.path("cache").to_str().unwrap())
            .count()
    };
    assert_eq!([open(&std::process::id().to_string()), open("self")], [1, 0]);
}
