//! The measures of what clients build on coordination services, and of database locks.

measures! {
    "takeover-time" Time true "time from the crash or pause of a lock's holder until the lock is taken again";
    "read-lag" Time true "for a read at a replica: how long a newer state had been known to a client";
    "completed" Count false "pieces of work that clients of a recipe completed, such as turns, tasks or items";
    "last-completion" Time false "time from the start of the run until the last such piece of work";
    "done-twice" Count false "tasks, orders or items that were done a second time";
    "most-holders" Count false "the most clients that held a shared lock or a semaphore at the same time";
    "throttled" Count false "requests that a rate limit refused";
    "rollout-time" Time true "time from the request to publish a configuration until a client uses it";
    "versions-together" Count false "the most versions of a configuration that were in use at the same time";
    "harmed-clients" Count false "times that a client started to use a harmful configuration";
    "removal-time" Time true "time from the pause of a service's instance until discovery no longer lists it";
    "call-time" Time true "time that a call to a discovered instance took";
    "failed-calls" Count false "calls to a discovered instance that got no answer";
    "view-changes" Count false "changes of a group's membership that its members delivered";
    "deadlock-time" Time true "time from the start of a deadlock in a database until no deadlock is left";
    "locks-per-commit" Ratio false "locks that a database granted per committed transaction";
}
