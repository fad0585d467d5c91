//! Writes projects and archives for the tests.

use std::fs;
use std::io::Write;
use std::path::PathBuf;

use containers::compose::{self, Project};
use containers::image::{Archive, Image};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

pub struct Folder(tempfile::TempDir);

impl Folder {
    pub fn new() -> Folder {
        Folder(tempfile::tempdir().unwrap())
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join("My Shop").join(name)
    }

    pub fn write(&self, name: &str, bytes: impl AsRef<[u8]>) -> PathBuf {
        let path = self.path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, bytes).unwrap();
        path
    }

    pub fn project(&self, text: impl AsRef<[u8]>) -> Result<Project, String> {
        let variables = [("SET".into(), "v".into()), ("EMPTY".into(), String::new())];
        compose::read(&[self.write("compose.yaml", text)], &variables, &[], &[])
    }

    pub fn open(&self, name: &str) -> Result<Archive, String> {
        Archive::open(&self.path(name), &self.path("cache"), &|_, done, total| {
            assert!(done <= total)
        })
    }

    /// The image `app` of an archive in this folder.
    pub fn app(&self, name: &str) -> Result<Image, String> {
        self.open(name)?
            .image("app", &|_, done, total| assert!(done <= total))?
            .ok_or("none".into())
    }

    pub fn image(&self, archive: &[u8]) -> Result<Image, String> {
        self.write("app.tar", archive);
        self.app("app.tar")
    }
}

#[track_caller]
pub fn fails<T: std::fmt::Debug>(result: Result<T, String>, part: &str) {
    let error = result.expect_err(part);
    assert!(error.contains(part), "`{part}` is not in: {error}");
}

pub struct Random(pub u64);

impl Random {
    pub fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % end
    }

    /// Replaces a few bytes, other than padding, with others of the same input.
    pub fn mutate(&mut self, input: &[u8]) -> Vec<u8> {
        let (mut bytes, mut left) = (input.to_vec(), 1 + self.below(3));
        while left > 0 {
            let at = self.below(bytes.len());
            if input[at] != 0 && input[at] != b' ' {
                bytes[at] = input[self.below(input.len())];
                left -= 1;
            }
        }
        bytes
    }
}

pub fn header(kind: u8, name: &str, link: &str, size: u64) -> tar::Header {
    let mut header = tar::Header::new_gnu();
    header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
    header.set_link_name_literal(link).unwrap();
    header.set_entry_type(tar::EntryType::new(kind));
    header.set_mode(0o4750);
    header.set_uid(70);
    header.set_gid(71);
    header.set_mtime(1234);
    header.set_size(size);
    header.set_cksum();
    header
}

pub fn member(kind: u8, name: &str, link: &str, data: &[u8]) -> Vec<u8> {
    let mut bytes = [header(kind, name, link, data.len() as u64).as_bytes(), data].concat();
    bytes.resize(bytes.len().next_multiple_of(512), 0);
    bytes
}

pub fn file(name: &str, data: impl AsRef<[u8]>) -> Vec<u8> {
    member(b'0', name, "", data.as_ref())
}

/// A tar file from words: `directory/`, `file=content`, `link>target`, `hard&target`, `pipe|` and `device!`.
pub fn layer(words: &str) -> Vec<u8> {
    let entry = |word: &str| {
        for (sign, kind) in [('>', b'2'), ('&', b'1'), ('|', b'6'), ('!', b'3')] {
            if let Some((name, link)) = word.split_once(sign) {
                return member(kind, name, link, b"");
            }
        }
        word.split_once('=').map_or_else(|| member(b'5', word, "", b""), |it| file(it.0, it.1))
    };
    Vec::from_iter(words.split_whitespace().map(entry)).concat()
}

/// The entries of an image, in the words of [`layer`].
pub fn listing(image: &Image) -> String {
    let (mut words, mut open) = (Vec::new(), image.names("/"));
    while let Some(name) = open.pop() {
        let path = format!("/{name}");
        let entry = image.entry(&path).unwrap();
        open.extend(image.names(&path).iter().map(|it| format!("{name}/{it}")));
        words.push(match entry.mode >> 12 {
            4 => format!("{name}/"),
            8 => format!("{name}={}", String::from_utf8_lossy(&fs::read(entry.target).unwrap())),
            10 => format!("{name}>{}", entry.target),
            _ => format!("{name}|"),
        });
    }
    words.sort();
    words.join(" ")
}

pub fn digest(bytes: &[u8]) -> String {
    format!("sha256:{:x}", Sha256::digest(bytes))
}

/// Two gzip members.
pub fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = Vec::new();
    for half in [&bytes[..100], &bytes[100..]] {
        flate2::write::GzEncoder::new(&mut packed, Default::default()).write_all(half).unwrap();
    }
    packed
}

/// Two zstd frames, each after a skippable one.
pub fn zstd(bytes: &[u8]) -> Vec<u8> {
    let mut packed = Vec::new();
    for half in [&bytes[..100], &bytes[100..]] {
        packed.extend(b"\x50\x2A\x4D\x18\x02\0\0\0ab");
        ruzstd::encoding::compress(half, &mut packed, ruzstd::encoding::CompressionLevel::Fastest);
    }
    packed
}

pub fn config(layers: &[Vec<u8>], architecture: &str) -> String {
    let digests = Vec::from_iter(layers.iter().map(|it| digest(it)));
    let config = json!({
        "Entrypoint": ["start"], "Cmd": null, "Env": ["A=b=c"], "User": "", "Volumes": {"/data/": {}},
        "ExposedPorts": {"80/tcp": {}, "53/udp": {}, "443": {}},
        "Healthcheck": {"Test": ["CMD-SHELL", "true"], "Interval": 2_000_000_000, "Retries": 0},
    });
    json!({"architecture": architecture, "config": config, "rootfs": {"diff_ids": digests}})
        .to_string()
}

/// The old layout of `docker save`, in which a repeated layer is a link.
pub fn saved(layers: &[Vec<u8>]) -> Vec<u8> {
    let config = config(layers, "amd64");
    let name = format!("{}.json", &digest(config.as_bytes())[7..]);
    let names = Vec::from_iter((0..layers.len()).map(|it| format!("{it}/layer.tar")));
    let mut members = vec![file(&name, config)];
    for (at, layer) in layers.iter().enumerate() {
        members.push(match layers[..at].iter().position(|it| it == layer) {
            Some(first) => member(b'2', &names[at], &format!("../{}", names[first]), b""),
            None => file(&names[at], layer),
        });
    }
    let tags = ["app:latest", "localhost/built:1", "example.test:5000/team/db:2"];
    members.push(file(
        "manifest.json",
        json!([{"Config": name, "RepoTags": tags, "Layers": names}]).to_string(),
    ));
    members.concat()
}

/// The files of an OCI layout.
#[derive(Default)]
pub struct Oci(pub Vec<(String, Vec<u8>)>);

impl Oci {
    pub fn blob(&mut self, bytes: impl AsRef<[u8]>) -> Value {
        let digest = digest(bytes.as_ref());
        self.0.push((format!("blobs/sha256/{}", &digest[7..]), bytes.as_ref().to_vec()));
        json!({"digest": digest})
    }

    /// A nested index with a missing platform, an attestation and one image. The layer is the first file.
    pub fn new(plain: &[u8], packed: &[u8], architecture: &str) -> Oci {
        let mut oci = Oci::default();
        let layer = oci.blob(packed);
        let mut list = vec![json!({"digest": digest(b""), "platform": {"architecture": "s390x"}})];
        for config in [
            r#"{"os":"unknown","architecture":"unknown"}"#,
            &config(&[plain.to_vec()], architecture),
        ] {
            let manifest = json!({"config": oci.blob(config), "layers": [layer]});
            list.push(oci.blob(manifest.to_string()));
        }
        let mut item = oci.blob(json!({"manifests": list}).to_string());
        item["annotations"] = json!({"org.opencontainers.image.ref.name": "latest"});
        oci.0.push(("index.json".into(), json!({"manifests": [item]}).to_string().into()));
        oci
    }

    pub fn tar(&self) -> Vec<u8> {
        Vec::from_iter(self.0.iter().map(|it| file(&it.0, &it.1))).concat()
    }
}
