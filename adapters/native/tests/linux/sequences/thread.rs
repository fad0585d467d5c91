//! Sequences that start threads and use futexes.

use crate::probe::*;

use std::sync::{Arc, Barrier, Condvar, Mutex, mpsc};
use std::thread::JoinHandle;
use std::time::Duration;

static WORD: AtomicU32 = AtomicU32::new(0);
static PARKED: AtomicU32 = AtomicU32::new(0);

/// Starts a thread and returns when it waits on `PARKED`.
/// The thread first waits on `WORD`, because only a requeue shows that it sleeps without waking it.
fn waiter(bits: u32) -> JoinHandle<i64> {
    let waiter = thread(move || raw!(SYS_futex, &WORD, FUTEX_WAIT_BITSET, 0, NULL, NULL, bits));
    while must!(SYS_futex, &WORD, FUTEX_CMP_REQUEUE, 0, 1, &PARKED, 0) == 0 {
        nap(1);
    }
    waiter
}

sequences!(
    fn identifiers() {
        observe!(raw!(SYS_gettid) == pid());
        let (process, id) = thread(|| (pid(), raw!(SYS_gettid))).join().unwrap();
        observe!(process == pid(), id == pid());
        show!(SYS_sched_yield);
    }

    fn mutex() {
        let (total, barrier) = (Mutex::new(0), Barrier::new(4));
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    barrier.wait();
                    for _ in 0..50 {
                        let mut total = total.lock().unwrap();
                        must!(SYS_sched_yield);
                        *total += 1;
                    }
                });
            }
        });
        observe!(total.into_inner().unwrap());
    }

    fn robust_mutex() {
        let [of_thread, of_child] = [new_robust_mutex(), new_robust_mutex()];
        observe!(thread(move || lock_mutex(of_thread)).join().unwrap(), lock_mutex(of_thread));
        let (reader, writer) = pipe(0);
        let child = fork(|| (lock_mutex(of_child), poke(writer), nap(20_000)));
        await_byte(reader);
        later(move || must!(SYS_kill, child, SIGKILL));
        observe!(lock_mutex(of_child));
        show!(SYS_set_robust_list, NULL, 1);
    }

    fn priority_inheritance() {
        static LOCK: AtomicU32 = AtomicU32::new(0);
        let call = |command: c_int| raw!(SYS_futex, &LOCK, command, 0, NULL, NULL, 0);
        let owner = || i64::from(LOCK.load(std::sync::atomic::Ordering::SeqCst) & FUTEX_TID_MASK);
        observe!(call(FUTEX_UNLOCK_PI), call(FUTEX_LOCK_PI), owner() == raw!(SYS_gettid));
        observe!(call(FUTEX_LOCK_PI), call(FUTEX_TRYLOCK_PI));
        observe!(thread(move || [call(FUTEX_TRYLOCK_PI), call(FUTEX_UNLOCK_PI)]).join().unwrap());

        let waiter = thread(move || {
            (call(FUTEX_LOCK_PI), owner() == raw!(SYS_gettid), call(FUTEX_UNLOCK_PI))
        });
        nap(10);
        observe!(call(FUTEX_UNLOCK_PI), waiter.join().unwrap(), owner());
    }

    fn channel() {
        let (sender, receiver) = mpsc::sync_channel(0);
        takes(10, || observe!(receiver.recv_timeout(Duration::from_millis(10))));
        thread(move || (0..20).try_for_each(|i| sender.send(i)));
        observe!(receiver.iter().collect::<Vec<_>>());
    }

    fn condition() {
        let shared = Arc::new((Mutex::new(false), Condvar::new()));
        let other = shared.clone();
        later(move || {
            *other.0.lock().unwrap() = true;
            other.1.notify_all();
        });
        observe!(*shared.1.wait_while(shared.0.lock().unwrap(), |done| !*done).unwrap());
    }

    fn spinning() {
        later(|| WORD.store(1, SeqCst));
        while WORD.load(SeqCst) == 0 {
            std::hint::spin_loop();
        }
        observe!(WORD);
    }

    fn names() {
        let name = || {
            let mut bytes = [0u8; 16];
            must!(SYS_prctl, PR_GET_NAME, &mut bytes);
            text(&bytes)
        };
        show!(SYS_prctl, PR_SET_NAME, c"a name of more than 15 bytes");
        observe!(thread(name).join().unwrap());
        thread(|| must!(SYS_prctl, PR_SET_NAME, c"other")).join().unwrap();
        observe!(name());
        show!(SYS_prctl, PR_SET_NAME, UNMAPPED);
        show!(SYS_prctl, PR_GET_NAME, NULL);
    }

    fn futex_timeouts() {
        takes(10, || show!(SYS_futex, &WORD, FUTEX_WAIT | FUTEX_PRIVATE_FLAG, 0, &span(10 * MS)));
        for (clock, flag) in [(CLOCK_MONOTONIC, 0), (CLOCK_REALTIME, FUTEX_CLOCK_REALTIME)] {
            let end = now(clock) + 10 * MS;
            show!(SYS_futex, &WORD, FUTEX_WAIT_BITSET | flag, 0, &span(end), NULL, -1);
            observe!(now(clock) >= end);
        }
    }

    fn futex_errors() {
        show!(SYS_futex, &WORD, FUTEX_WAIT, 1, NULL);
        show!(SYS_futex, UNMAPPED, FUTEX_WAIT, 0, NULL);
        show!(SYS_futex, edge(8) + 1, FUTEX_WAIT, 0, NULL);
        show!(SYS_futex, &WORD, FUTEX_WAIT, 0, &[0i64, -1]);
        show!(SYS_futex, &WORD, FUTEX_WAIT, 0, UNMAPPED);
        show!(SYS_futex, &WORD, FUTEX_WAKE_BITSET, 1, NULL, NULL, 0);
        show!(SYS_futex, &WORD, FUTEX_CMP_REQUEUE, 1, 1, &PARKED, 1);
        show!(SYS_futex, &WORD, FUTEX_REQUEUE, 1, -1, &PARKED);
        show!(SYS_futex, &WORD, 99);
        interrupted(0, || show!(SYS_futex, &WORD, FUTEX_WAIT, 0, NULL));
    }

    fn futex_wake_counts() {
        let waiters = [1, 1, 1].map(waiter);
        for count in [1, i32::MAX, 1] {
            show!(SYS_futex, &PARKED, FUTEX_WAKE, count);
        }
        observe!(waiters.map(|waiter| waiter.join().unwrap()));
    }

    fn futex_bit_sets() {
        let waiters = [1, 6].map(waiter);
        for bits in [8, 2, 6, 1] {
            show!(SYS_futex, &PARKED, FUTEX_WAKE_BITSET, 9, NULL, NULL, bits);
        }
        observe!(waiters.map(|waiter| waiter.join().unwrap()));
    }

    fn futex_requeue() {
        let waiters = [1, 1, 1].map(waiter);
        show!(SYS_futex, &PARKED, FUTEX_REQUEUE, 1, 1, &WORD);
        show!(SYS_futex, &WORD, FUTEX_WAKE, 9);
        show!(SYS_futex, &PARKED, FUTEX_WAKE, 9);
        observe!(waiters.map(|waiter| waiter.join().unwrap()));
    }

    fn futex_wake_with_operation() {
        let waiter = waiter(1);
        let add = FUTEX_OP(FUTEX_OP_ADD, 5, FUTEX_OP_CMP_EQ, 5);
        for _ in 0..2 {
            show!(SYS_futex, &WORD, FUTEX_WAKE_OP, 1, 1, &PARKED, add);
        }
        observe!(PARKED, waiter.join().unwrap());
    }

    fn futex_across_processes() {
        let word = map(1, READ_WRITE, MAP_SHARED, -1);
        let child = fork(|| quit(raw!(SYS_futex, word, FUTEX_WAIT, 0, NULL) as i32));
        while must!(SYS_futex, word, FUTEX_WAKE, 1) == 0 {
            nap(1);
        }
        reap(child);
    }
);
