//! Lists the sequences of system calls that must print the same on Linux and in the simulation.
//!
//! Each sequence follows the manual pages of its calls. It starts in an empty directory, in its own
//! process. It prints nothing that depends on the run, the user, the file system or the load.

mod aio;
mod descriptor;
mod directory;
mod epoll;
mod event;
mod file;
mod inotify;
mod ipv6;
mod link;
mod lock;
mod mapping;
mod metadata;
mod named_pipe;
mod pipe;
mod poll;
mod proc;
mod process;
mod segment;
mod signal;
mod socket;
mod tcp;
mod thread;
mod time;
mod udp;
mod unix;

pub use process::as_child;

/// Returns every sequence with its name, such as `pipe::write_without_reader`.
pub fn all() -> Vec<(&'static str, fn())> {
    let groups = [
        aio::ALL,
        descriptor::ALL,
        directory::ALL,
        epoll::ALL,
        event::ALL,
        file::ALL,
        inotify::ALL,
        ipv6::ALL,
        link::ALL,
        lock::ALL,
        mapping::ALL,
        metadata::ALL,
        named_pipe::ALL,
        pipe::ALL,
        poll::ALL,
        proc::ALL,
        process::ALL,
        segment::ALL,
        signal::ALL,
        socket::ALL,
        tcp::ALL,
        thread::ALL,
        time::ALL,
        udp::ALL,
        unix::ALL,
    ];
    let prefix = concat!(module_path!(), "::");
    groups.concat().into_iter().map(|(path, run)| (&path[prefix.len()..], run)).collect()
}
