//! A node for `unique-ids` and `g-set` that needs only `rustc`. Its first argument selects a mistake.

use std::fs::{self, File};
use std::io::{Write as _, stdin};
use std::os::fd::AsRawFd as _;
use std::os::unix::process::CommandExt as _;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::SystemTime;

unsafe extern "C" {
    fn mmap(
        at: usize,
        length: usize,
        access: i32,
        flags: i32,
        fd: i32,
        offset: i64,
    ) -> *mut [i64; 4_096];
    fn msync(at: *const i64, length: usize, flags: i32) -> i32;
    fn prctl(option: i32, ...) -> i32;
}

/// The number or the text behind a key.
fn field<'a>(line: &'a str, key: &str) -> &'a str {
    let (_, rest) = line.split_once(&format!("\"{key}\":")).expect("the key");
    rest.trim_start_matches([' ', '"']).split(['"', ',', '}']).next().expect("a value")
}

fn reply(request: &str, fields: &str) {
    let [src, dest, kind, id] = ["src", "dest", "type", "msg_id"].map(|key| field(request, key));
    println!(
        r#"{{"src":"{dest}","dest":"{src}","body":{{"type":"{kind}_ok","in_reply_to":{id}{fields}}}}}"#
    );
}

fn generate(request: &str, mistake: &str) {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let seen = NEXT.load(SeqCst);
    eprintln!("{seen} ids so far");
    let fresh = NEXT.fetch_add(1, SeqCst);
    let id = if mistake == "race" { seen } else { fresh };
    reply(request, &format!(r#","id":"{}-{id}""#, std::process::id()));
}

/// It syncs everything, but the file is empty for a moment.
fn count_in_place() -> u64 {
    let count = fs::read_to_string("count").unwrap_or_default().parse().unwrap_or(0) + 1;
    fs::write("count", count.to_string()).expect("room");
    ["count", "."].iter().try_for_each(|path| File::open(path)?.sync_all()).expect("a sync");
    count
}

/// A set on the disk: as lines, or in a mapped file that starts with their number.
struct Set(File, Option<&'static mut [i64; 4_096]>);

impl Set {
    fn open(mistake: &str) -> Set {
        let file =
            File::options().create(true).read(true).append(true).open("set").expect("a file");
        if mistake != "no-directory-sync" {
            File::open(".").and_then(|directory| directory.sync_all()).expect("a sync");
        }
        let map = || {
            file.set_len(8 * 4_096).expect("room");
            // SAFETY: The file has this length, and nothing else uses it.
            unsafe { &mut *mmap(0, 8 * 4_096, 3, 1, file.as_raw_fd(), 0) }
        };
        let mapped = mistake.starts_with("mapped").then(map);
        Set(file, mapped)
    }

    fn add(&mut self, element: &str, syncs: bool) {
        let Some(words) = &mut self.1 else {
            self.0.write_all(format!("{element}\n").as_bytes()).expect("room");
            if syncs {
                self.0.sync_data().expect("a sync");
            }
            return;
        };
        words[0] += 1;
        words[words[0] as usize] = element.parse().expect("a number");
        // SAFETY: This is the whole mapping.
        assert!(!syncs || unsafe { msync(words.as_ptr(), 8 * 4_096, 4) } == 0);
    }

    fn elements(&self) -> String {
        match &self.1 {
            Some(words) => format!("{:?}", &words[1..=words[0] as usize]),
            None => format!(
                "[{}]",
                fs::read_to_string("set").expect("a file").trim().replace('\n', ",")
            ),
        }
    }
}

/// Runs a command for which `ptrace` fails, as in a strict container.
fn in_container(command: &[String]) {
    let instruction = |code: u64, skipped: u64, value: u64| code | skipped << 24 | value << 32;
    let filter = [(0x20, 0, 0), (0x15, 1, 101), (6, 0, 0x5_0001), (6, 0, 0x7fff_0000)];
    let filter = filter.map(|(code, skipped, value)| instruction(code, skipped, value));
    // SAFETY: The second call reads a `sock_fprog`.
    unsafe {
        assert!(prctl(38, 1_u64, 0_u64, 0_u64, 0_u64) == 0);
        assert!(prctl(22, 2_u64, [4, filter.as_ptr() as u64].as_ptr()) == 0);
    }
    panic!("{}", std::process::Command::new(&command[0]).args(&command[1..]).exec());
}

fn main() {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let mistake: &str = arguments.first().cloned().unwrap_or_default().leak();
    if mistake == "in-container" {
        in_container(&arguments[1..]);
    }
    let (mut set, mut last_time) = (None, SystemTime::now());
    for request in stdin().lines().map_while(Result::ok) {
        let before = std::mem::replace(&mut last_time, SystemTime::now());
        match (field(&request, "type"), mistake) {
            ("init", _) => reply(&request, ""),
            (_, "trusts-clock") if last_time < before => panic!("time ran backwards"),
            (_, "listens") => drop(std::net::TcpListener::bind("127.0.0.1:0").expect("a socket")),
            (_, "hangs") if field(&request, "dest") == "n1" && field(&request, "msg_id") == "5" => {
                loop {
                    std::thread::park();
                }
            }
            (_, "overwrites") => reply(&request, &format!(r#","id":{}"#, count_in_place())),
            (_, "aborts") => std::process::abort(),
            (_, "counts") => (0..u64::MAX).for_each(|count| _ = std::hint::black_box(count)),
            (_, "computes-and-calls") => loop {
                (0..1_000_000).for_each(|count| _ = std::hint::black_box(count));
                std::hint::black_box(std::process::id());
            },
            (_, "polls") => loop {
                std::hint::black_box(std::process::id());
            },
            ("generate", _) => drop(std::thread::spawn(move || generate(&request, mistake))),
            (kind, _) => {
                let set = set.get_or_insert_with(|| Set::open(mistake));
                let syncs = !mistake.ends_with("no-sync") && mistake != "late-sync";
                if kind == "add" {
                    set.add(field(&request, "element"), syncs);
                }
                reply(&request, &format!(r#","value":{}"#, set.elements()));
                if mistake == "late-sync" {
                    set.0.sync_data().expect("a sync");
                }
            }
        }
    }
}
