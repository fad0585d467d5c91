//! Sequences that send, block, handle and wait for signals.

use crate::probe::*;

/// A real-time signal above those that the C library reserves.
const REAL_TIME: i32 = 40;

/// Passes a descriptor or an address between a sequence and its handler.
static SHARED: AtomicI64 = AtomicI64::new(0);

/// Allocates memory, so it suits only signals that arrive at a known point.
extern "C" fn describe(signal: i32, info: &Info) {
    observe!(signal, info[2], i64::from(info[4]) == pid(), blocked(SIGUSR1), blocked(SIGUSR2));
}

sequences!(
    fn handler_information() {
        handle(SIGUSR1, 0, &[], describe);
        show!(SYS_kill, pid(), SIGUSR1);
        show!(SYS_tgkill, pid(), raw!(SYS_gettid), SIGUSR1);
        observe!(blocked(SIGUSR1));
    }

    fn handler_masks() {
        handle(SIGUSR1, SA_NODEFER, &[SIGUSR2], describe);
        raise(SIGUSR1);
        observe!(blocked(SIGUSR2));
    }

    fn handler_is_reset() {
        catch(SIGUSR1, SA_RESETHAND);
        raise(SIGUSR1);
        observe!(caught(), disposition(SIGUSR1));
        in_child(|| raise(SIGUSR1));
    }

    fn alternate_stack() {
        extern "C" fn locate(signal: i32, _: &Info) {
            observe!((0..32 * PAGE).contains(&((&signal).register() - SHARED.load(SeqCst))));
        }
        let stack = map(32, READ_WRITE, MAP_PRIVATE, -1);
        SHARED.store(stack, SeqCst);
        show!(SYS_sigaltstack, &[stack, 0, 1], NULL);
        show!(SYS_sigaltstack, &[stack, 0, 32 * PAGE], NULL);
        for flags in [SA_ONSTACK, 0] {
            handle(SIGUSR1, flags, &[], locate);
            raise(SIGUSR1);
        }
    }

    fn action_errors() {
        for signal in [0, SIGKILL, SIGSTOP, 65] {
            show!(SYS_rt_sigaction, signal, &[0u64; 4], NULL, 8);
        }
        show!(SYS_rt_sigaction, SIGKILL, NULL, &mut [0u64; 4], 8);
        show!(SYS_rt_sigaction, SIGUSR1, NULL, NULL, 4);
        show!(SYS_rt_sigaction, SIGUSR1, UNMAPPED, NULL, 8);
        show!(SYS_rt_sigaction, SIGUSR1, NULL, read_only(), 8);
    }

    fn mask_errors() {
        show!(SYS_rt_sigprocmask, 99, &0u64, NULL, 8);
        show!(SYS_rt_sigprocmask, 99, NULL, NULL, 8);
        show!(SYS_rt_sigprocmask, SIG_BLOCK, &0u64, NULL, 4);
        show!(SYS_rt_sigprocmask, SIG_BLOCK, UNMAPPED, NULL, 8);
        show!(SYS_rt_sigpending, UNMAPPED, 8);
        show!(SYS_rt_sigprocmask, SIG_SETMASK, &u64::MAX, NULL, 8);
        observe!([SIGKILL, SIGSTOP, SIGTERM].map(blocked));
    }

    fn standard_signals_merge() {
        catch(SIGUSR1, 0);
        block(&[SIGUSR1]);
        raise(SIGUSR1);
        raise(SIGUSR1);
        observe!(caught(), pending());
        in_child(|| observe!(pending(), blocked(SIGUSR1)));
        unblock(&[SIGUSR1]);
        observe!(caught(), pending());
    }

    fn ignoring_discards() {
        block(&[SIGUSR1]);
        raise(SIGUSR1);
        ignore(SIGUSR1);
        observe!(pending());
        raise(SIGUSR1);
        observe!(pending());
        unblock(&[SIGUSR1]);
        for signal in [SIGCHLD, SIGURG, SIGWINCH] {
            raise(signal);
        }
        observe!(pending());
    }

    fn real_time_signals_queue() {
        catch(REAL_TIME, 0);
        block(&[REAL_TIME]);
        for _ in 0..3 {
            raise(REAL_TIME);
        }
        unblock(&[REAL_TIME]);
        observe!(caught());
    }

    fn queued_values_keep_their_order() {
        let signals = [REAL_TIME, REAL_TIME + 1];
        block(&signals);
        let mut info = Info::default();
        for (signal, value) in [(REAL_TIME + 1, 1), (REAL_TIME, 2), (REAL_TIME, 3)] {
            (info[2], info[6]) = (SI_QUEUE, value);
            show!(SYS_rt_sigqueueinfo, pid(), signal, &info);
        }
        for _ in 0..4 {
            show!(SYS_rt_sigtimedwait, &set(&signals), &mut info, &span(0), 8);
            observe!(info[6]);
        }
    }

    fn suspend() {
        catch(SIGUSR1, SA_RESTART);
        block(&[SIGUSR1]);
        later(|| raise(SIGUSR1));
        show!(SYS_rt_sigsuspend, &0u64, 8);
        observe!(caught(), blocked(SIGUSR1));
        show!(SYS_rt_sigsuspend, UNMAPPED, 8);
        show!(SYS_rt_sigsuspend, &0u64, 4);
    }

    fn timed_wait() {
        block(&[SIGUSR1]);
        let wanted = set(&[SIGUSR1]);
        takes(10, || show!(SYS_rt_sigtimedwait, &wanted, NULL, &span(10 * MS), 8));
        show!(SYS_rt_sigtimedwait, &wanted, NULL, &[0i64, -1], 8);
        interrupted(SA_RESTART, || show!(SYS_rt_sigtimedwait, &wanted, NULL, NULL, 8));
        later(|| raise(SIGUSR1));
        show!(SYS_rt_sigtimedwait, &wanted, NULL, NULL, 8);
    }

    fn pause_and_read_are_interrupted() {
        interrupted(SA_RESTART, || show!(SYS_pause));
        interrupted(0, || get(0, 1));
    }

    fn read_is_restarted() {
        extern "C" fn feed(_: i32, _: &Info) {
            poke(SHARED.load(SeqCst));
        }
        let (reader, writer) = pipe(0);
        SHARED.store(writer, SeqCst);
        handle(SIGALRM, SA_RESTART, &[], feed);
        must!(SYS_setitimer, ITIMER_REAL, &[0i64, 0, 0, 10_000], NULL);
        get(reader, 9);
    }

    fn ignored_signal_does_not_interrupt() {
        ignore(SIGALRM);
        must!(SYS_setitimer, ITIMER_REAL, &[0i64, 0, 0, 5000], NULL);
        takes(20, || show!(SYS_nanosleep, &span(20 * MS), NULL));
    }

    fn send_errors() {
        show!(SYS_kill, pid(), 0);
        show!(SYS_kill, pid(), 65);
        show!(SYS_kill, pid(), -1);
        show!(SYS_tgkill, pid(), 0, 0);
        show!(SYS_tgkill, pid(), pid(), 65);
        let child = fork(|| ());
        show!(SYS_tgkill, pid(), child, 0);
        reap(child);
    }

    fn sent_to_one_thread() {
        block(&[SIGUSR1]);
        show!(SYS_tgkill, pid(), raw!(SYS_gettid), SIGUSR1);
        observe!(pending(), thread(pending).join().unwrap());
    }

    fn handled_by_the_unblocked_thread() {
        catch(SIGUSR1, 0);
        block(&[SIGUSR1]);
        raise(SIGUSR1);
        observe!(caught());
        thread(|| unblock(&[SIGUSR1])).join().unwrap();
        observe!(caught(), blocked(SIGUSR1));
    }

    fn interrupts_a_computation() {
        interrupted(0, || {
            while caught() == 0 {
                std::hint::spin_loop();
            }
        });
        say("the handler ran");
    }

    fn handled_fault() {
        extern "C" fn repair(signal: i32, info: &Info) {
            let page = SHARED.load(SeqCst);
            observe!(signal, info[2], info[4] == page as i32);
            show!(SYS_mprotect, page, PAGE, READ_WRITE);
        }
        let page = read_only();
        SHARED.store(page, SeqCst);
        handle(SIGSEGV, 0, &[], repair);
        store(page, "ab");
        observe!(load(page, 2));
    }
);
