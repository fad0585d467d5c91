//! Sequences for fifo(7).

use crate::probe::*;

fn make() {
    show!(SYS_mknod, c"p", S_IFIFO as i32 | 0o600, 0);
}

sequences!(
    fn ends_come_and_go() {
        make();
        make();
        show!(SYS_open, c"p", O_WRONLY | O_NONBLOCK);
        let reader = open(c"p", O_RDONLY | O_NONBLOCK);
        for _ in 0..2 {
            ready(reader);
            get(reader, 9);
            let writer = open(c"p", O_WRONLY | O_TRUNC);
            ready(reader);
            get(reader, 9);
            put(writer, "ab");
            close(writer);
            get(reader, 9);
        }
    }

    fn bytes_stay_until_the_last_end_closes() {
        make();
        let (both, writer) = (open(c"p", O_RDWR | O_NONBLOCK), open(c"p", O_WRONLY));
        get(both, 1);
        put(both, "abc");
        ready(both);
        close(both);
        ignore(SIGPIPE);
        put(writer, "x");
        let reader = open(c"p", O_RDONLY);
        get(reader, 1);
        [reader, writer].into_iter().for_each(close);
        get(open(c"p", O_RDWR | O_NONBLOCK), 9);
    }

    fn open_waits_for_the_other_end() {
        make();
        interrupted(0, || show!(SYS_open, c"p", O_RDONLY));
        show!(SYS_open, c"p", O_WRONLY | O_NONBLOCK);
        later(|| std::fs::write("p", "late"));
        observe!(std::fs::read_to_string("p"));
    }
);
