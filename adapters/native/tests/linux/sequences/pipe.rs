//! Sequences that use pipes.

use crate::probe::*;

sequences!(
    fn bytes_in_order() {
        let (reader, writer) = pipe(0);
        put(writer, "abc");
        put(writer, "");
        put(writer, "de");
        for length in [0, 2, 9, 0] {
            get(reader, length);
        }
    }

    fn creation() {
        show!(SYS_pipe, &mut [0i32; 2]);
        show!(SYS_pipe, NULL);
        show!(SYS_pipe2, read_only(), 0);
        show!(SYS_pipe2, &mut [0i32; 2], BAD_FLAG);
        show!(SYS_fcntl, pipe(O_CLOEXEC).1, F_GETFD);
    }

    fn wrong_use() {
        let (reader, writer) = pipe(0);
        get(writer, 1);
        put(reader, "x");
        show!(SYS_lseek, reader, 0, SEEK_SET);
        show!(SYS_pread64, reader, &mut [0u8], 1, 0);
        show!(SYS_pwrite64, writer, b"x", 1, 0);
        show!(SYS_fcntl, file(c"f", ""), F_GETPIPE_SZ);
    }

    fn end_after_last_writer() {
        let (reader, writer) = pipe(O_NONBLOCK);
        let copy = must!(SYS_dup, writer);
        close(writer);
        get(reader, 1);
        put(copy, "ab");
        close(copy);
        ready(reader);
        get(reader, 9);
        get(reader, 9);
        ready(reader);
    }

    fn write_without_reader() {
        let (reader, writer) = pipe(0);
        close(reader);
        ready(writer);
        ignore(SIGPIPE);
        put(writer, "x");
        catch(SIGPIPE, 0);
        put(writer, "");
        put(writer, "x");
        observe!(caught());
        reset(SIGPIPE);
        in_child(|| put(writer, "x"));
    }

    fn capacity() {
        let (reader, writer) = pipe(O_NONBLOCK);
        let mut bytes = vec![0u8; 100_000];
        show!(SYS_fcntl, writer, F_GETPIPE_SZ);
        show!(SYS_write, writer, &bytes[..], 100_000);
        put(writer, "x");
        ready(writer);
        show!(SYS_read, reader, &mut bytes[..], PAGE);
        ready(writer);
        show!(SYS_write, writer, &bytes[..], 100_000);
    }

    fn small_writes_are_atomic() {
        let (_, writer) = pipe(O_NONBLOCK);
        let bytes = vec![0u8; 65536];
        show!(SYS_write, writer, &bytes[..], 65536 - 100);
        show!(SYS_write, writer, &bytes[..], 101);
        show!(SYS_write, writer, &bytes[..], 100);
    }

    fn read_waits() {
        let (reader, writer) = pipe(0);
        later(move || poke(writer));
        get(reader, 9);
        later(move || close(writer));
        get(reader, 9);
    }

    fn large_write_waits() {
        let (reader, writer) = pipe(0);
        let counter = thread(move || {
            let reads = std::iter::repeat_with(|| must!(SYS_read, reader, &mut [0u8; 5000], 5000));
            reads.take_while(|length| *length > 0).sum::<i64>()
        });
        show!(SYS_write, writer, &vec![1u8; 300_000][..], 300_000);
        close(writer);
        observe!(counter.join().unwrap());
    }

    fn reader_leaves_waiting_writer() {
        let (reader, writer) = pipe(0);
        ignore(SIGPIPE);
        show!(SYS_write, writer, &vec![0u8; 65536][..], 65536);
        later(move || close(reader));
        put(writer, "x");
    }

    fn interrupted_write_is_partial() {
        let (_, writer) = pipe(0);
        let bytes = vec![0u8; 100_000];
        interrupted(SA_RESTART, || show!(SYS_write, writer, &bytes[..], 100_000));
        interrupted(0, || put(writer, "x"));
    }

    fn bad_buffers() {
        let (reader, writer) = pipe(O_NONBLOCK);
        put(writer, "abc");
        show!(SYS_read, reader, read_only(), 3);
        show!(SYS_write, writer, UNMAPPED, 3);
        get(reader, 9);
    }
);
