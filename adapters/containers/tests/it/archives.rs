//! Layouts, names, damaged archives and the cache.

use std::fs;
use std::sync::atomic::{AtomicU32, Ordering};

use containers::image::Archive;

use crate::fixtures::*;

#[test]
fn all_layouts_and_compressions_give_the_same_files() {
    let plain = layer("a=1 b>a");
    for pack in [<[u8]>::to_vec, gzip, zstd] {
        let oci = Oci::new(&plain, &pack(&plain), "amd64");
        for archive in [oci.tar(), pack(&oci.tar()), pack(&saved(&[plain.clone(), plain.clone()]))]
        {
            assert_eq!(listing(&Folder::new().image(&archive).unwrap()), "a=1 b>a");
        }
        let folder = Folder::new();
        oci.0.iter().for_each(|it| _ = folder.write(&format!("app/{}", it.0), &it.1));
        assert_eq!(listing(&folder.app("app").unwrap()), "a=1 b>a");
        let pinned = format!("other@{}", digest(&oci.0[5].1));
        assert!(folder.open("app").unwrap().image(&pinned, &|_, _, _| {}).unwrap().is_some());
    }
}

#[test]
fn names_and_the_configuration_are_read() {
    let folder = Folder::new();
    let config = folder.image(&saved(&[])).unwrap().config;
    assert_eq!(
        (config.ports, config.user, config.env),
        (vec![80, 443], None, vec![("A".into(), "b=c".into())])
    );
    assert_eq!([config.entrypoint, config.command, config.volumes].concat(), ["start", "/data"]);
    let health = config.health.unwrap();
    assert_eq!(health.command.unwrap(), ["/bin/sh", "-c", "true"]);
    assert_eq!((health.interval.unwrap().as_secs(), health.retries), (2, None));
    let archive = folder.open("app.tar").unwrap();
    assert_eq!(archive.tags(), ["app:latest", "built:1", "example.test:5000/team/db:2"]);
    let has = |name| archive.image(name, &|_, _, _| {}).unwrap().is_some();
    assert_eq!(["library/app", "built:1", "built:1@sha256:00"].map(has), [true; 3]);
    assert_eq!(["built", "team/db:2", "app@sha256:00", ""].map(has), [false; 4]);
}

#[test]
fn each_bad_archive_names_its_cause() {
    let plain = layer("a=1");
    let good = saved(std::slice::from_ref(&plain));
    let huge = |kind| header(kind, "a", "", 1 << 40).as_bytes().to_vec();
    let long_name = [huge(b'L'), vec![b'a'; 2 << 20]].concat();
    for (archive, cause) in [
        (vec![], "is empty"),
        (b"hello".to_vec(), "not a tar"),
        (b"\xFD7zXZ\0".to_vec(), "xz"),
        (good[..2000].to_vec(), "truncated"),
        (gzip(&good)[..300].to_vec(), "truncated"),
        (zstd(&good)[..300].to_vec(), "truncated"),
        (b"\x28\xB5\x2F\xFD\0\xA0".to_vec(), "100 MiB"),
        (layer(".dockerenv= etc/"), "as `docker export`"),
        (Oci::new(&plain, &plain, "arm64").tar(), "is for linux/arm64, but"),
        (
            Oci::new(&plain, &gzip(&layer("a=2")), "amd64").tar(),
            "content of the layer has the wrong digest",
        ),
        (saved(&[huge(b'0')]), "32 GiB"),
        (long_name.clone(), "1 MiB"),
        (saved(&[long_name]), "1 MiB"),
        (saved(&vec![vec![]; 257]), "256 layers"),
        (saved(&[layer("a>a a/b=")]), "loop"),
        (saved(&[layer("a&../../b")]), "hard link"),
    ] {
        fails(Folder::new().image(&archive), cause);
    }
    for blob in 0..6 {
        let mut oci = Oci::new(&plain, &gzip(&plain), "amd64");
        oci.0[blob].1[5] ^= 1;
        fails(Folder::new().image(&oci.tar()), "wrong digest");
    }
}

#[test]
fn a_manifest_cannot_name_a_file_outside() {
    let folder = Folder::new();
    let outside = folder.write("outside", config(&[], "amd64"));
    folder.write("app/manifest.json", "");
    #[cfg(unix)]
    std::os::unix::fs::symlink(&outside, folder.path("app/link")).unwrap();
    for name in ["../outside", outside.to_str().unwrap(), "link"] {
        folder.write(
            "app/manifest.json",
            serde_json::json!([{"Config": name, "RepoTags": ["app"]}]).to_string(),
        );
        fails(folder.app("app"), "is not inside");
    }
    let item =
        r#"{"digest":"sha256:../../../outside","annotations":{"io.containerd.image.name":"app"}}"#;
    folder.write("app/index.json", format!(r#"{{"manifests":[{item}]}}"#));
    fails(folder.app("app"), "not a SHA-256");
}

#[test]
fn commands_at_the_same_time_unpack_once() {
    let folder = Folder::new();
    let path = folder.write("app.tar", gzip(&saved(&[layer("a=1")])));
    let starts = AtomicU32::new(0);
    let count = |_: &str, done, _| _ = starts.fetch_add(u32::from(done == 0), Ordering::Relaxed);
    std::thread::scope(|scope| {
        let threads =
            [(); 6].map(|()| scope.spawn(|| folder.open("app.tar")?.image("app", &count)));
        for thread in threads {
            assert_eq!(listing(&thread.join().unwrap().unwrap().unwrap()), "a=1");
        }
    });
    assert_eq!(starts.into_inner(), 1);
    Archive::open(&path, &folder.path("cache"), &|_, _, _| panic!("decompressed again")).unwrap();
    assert_eq!(listing(&folder.image(&gzip(&saved(&[layer("a=2")]))).unwrap()), "a=2");
}

#[test]
fn the_cache_shares_layers_and_repairs_itself() {
    let folder = Folder::new();
    let leftover = folder.write("cache/v1/layers/old.partial/0", "");
    let first = folder.image(&saved(&[layer("a=1")])).unwrap();
    assert!(!leftover.exists());
    let second = folder.image(&saved(&[layer("a=1"), layer("b=2")])).unwrap();
    assert_eq!(first.entry("/a"), second.entry("/a"));
    folder.write(&format!("cache/v1/images/{}/index", &second.digest[7..]), [0; 100]);
    folder.write(&format!("cache/v1/layers/{}/index", &digest(&layer("a=1"))[7..]), [0; 4]);
    assert_eq!(listing(&folder.app("app.tar").unwrap()), "a=1 b=2");
    fs::remove_dir_all(folder.path("cache/v1/layers")).unwrap();
    assert_eq!(listing(&folder.app("app.tar").unwrap()), "a=1 b=2");
}

#[test]
fn a_mutated_archive_fails_or_gives_the_same_files() {
    let (plain, mut random) = (layer("a=1 b>a"), Random(1));
    let oci = |packed: Vec<u8>| Oci::new(&plain, &packed, "amd64").tar();
    let old = saved(std::slice::from_ref(&plain));
    for archive in [oci(gzip(&plain)), oci(zstd(&plain)), zstd(&old), old] {
        for _ in 0..100 {
            if let Ok(image) = Folder::new().image(&random.mutate(&archive)) {
                assert_eq!(listing(&image), "a=1 b>a");
            }
        }
    }
}

/// The files in `saved/` come from `docker save`, for the image of the Dockerfile beside them.
#[test]
fn the_archives_of_docker_20_and_26_have_the_same_image() {
    for name in ["docker-20", "docker-26-classic", "docker-26-containerd"] {
        let folder = Folder::new();
        let path = format!("{}/tests/saved/{name}.tar.gz", env!("CARGO_MANIFEST_DIR"));
        folder.write("saved", fs::read(path).unwrap());
        let image = folder.open("saved").unwrap().image("tiny:1", &|_, _, _| {}).unwrap().unwrap();

        assert_eq!(listing(&image), "srv/ srv/one=two\n srv/two=two\n", "{name}");
        assert_eq!(image.entry("/srv/one").unwrap().owner, [7, 8]);
        let config = image.config;
        assert_eq!([config.user.unwrap(), config.directory.unwrap()], ["7", "/srv"]);
        assert_eq!(config.command, ["./none"]);
        assert!(config.env.contains(&("MODE".into(), "test".into())));
    }
}
