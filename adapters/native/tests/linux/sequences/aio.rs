//! Sequences for Linux AIO.

use crate::probe::*;

/// Submits one request, and shows its event. `counter` is an `eventfd`.
fn request(context: i64, command: i64, fd: i64, [at, length]: [i64; 2], counter: i64) {
    let block = [77, 0, command | fd << 32, at, length, 1, 0, 1 | counter << 32];
    let mut event = [0i64; 4];
    if show!(SYS_io_submit, context, 1, &[block.as_ptr() as i64]) == 1 {
        get(counter, 8);
        show!(SYS_io_getevents, context, 1, 1, &mut event, NULL);
        observe!(event[0], event[1] == block.as_ptr() as i64, event[2]);
    }
}

sequences!(
    fn requests_and_events() {
        let (mut id, mut bytes, counter) = ([0i64], [0u8; 9], must!(SYS_eventfd2, 0, 0));
        let (fd, synced) = (file(c"f", "hello"), open(c"f", O_WRONLY | O_DSYNC));
        show!(SYS_io_setup, 0, &mut id);
        show!(SYS_io_setup, 4, &mut id);
        show!(SYS_io_setup, 4, &mut id);
        request(id[0], 1, synced, part(b"ab", 2), counter);
        request(id[0], 0, fd, part(&mut bytes, 9), counter);
        observe!(text(&bytes));
        request(id[0], 0, synced, part(&mut bytes, 9), counter);
        request(id[0], 99, fd, [0, 0], counter);
        request(id[0], 0, fd, [0, 0], fd);
        show!(SYS_io_getevents, id[0], 1, 1, &mut [0i64; 4], &span(1_000));
        show!(SYS_io_destroy, id[0]);
        show!(SYS_io_destroy, id[0]);
    }
);
