//! Log replication: sections 5.3 and 5.4.2; batching and pipelining (thesis, section 10.2).

use super::bugs::Bug;
use super::log::{Entry, Index, Payload, Term};
use super::message::{AppendEntries, AppendResult, Message, Timer};
use super::snapshot::Shipment;
use super::{Raft, Role, words};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, NodeSet, Service, Time, narrate};
use std::collections::VecDeque;
use std::sync::Arc;

/// What a leader knows of one server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Progress<S: Service> {
    /// The next entry to send. It advances as soon as entries are sent (pipelining).
    pub(super) next_index: Index,
    /// The index up to which the server's log is known to equal the leader's, durably.
    pub(super) match_index: Index,
    /// The leader's newest round when `match_index` last increased.
    matched_in: u64,
    /// Whether the leader still searches for the point where the logs differ. It then sends one append at a time.
    pub(super) probing: bool,
    /// The first index of the append that searches for that point.
    probed: Index,
    /// The last index of each append that is on the way.
    pub(super) in_flight: VecDeque<Index>,
    /// Number of heartbeats since `match_index` increased or the first append was sent.
    pub(super) idle: u32,
    /// When the server last answered.
    pub(super) heard: Time,
    /// The newest round that it has answered.
    pub(super) round: u64,
    /// The snapshot that the leader is sending to the server.
    pub(super) shipment: Option<Shipment<S>>,
}

/// Number of heartbeats without progress after which an append counts as lost.
const LOST_AFTER: u32 = 2;

/// A leader waits for at most this many syncs of its own disk. Further entries share the next one.
pub(super) const OWN_SYNCS: usize = 4;

impl<S: Service> Progress<S> {
    pub(super) fn new(next_index: Index, now: Time) -> Self {
        Progress {
            next_index,
            match_index: 0,
            matched_in: 0,
            probing: true,
            probed: next_index,
            in_flight: VecDeque::new(),
            idle: 0,
            heard: now,
            round: 0,
            shipment: None,
        }
    }

    fn has_room(&self, window: u32) -> bool {
        let max = if self.probing { 1 } else { window as usize };
        self.in_flight.len() < max
    }

    /// Records that the logs are equal up to this index. `round` is the leader's newest round.
    pub(super) fn matched(&mut self, index: Index, round: u64) {
        if index > self.match_index {
            self.match_index = index;
            self.matched_in = round;
            self.idle = 0;
            self.probing = false;
        }
        while self.in_flight.front().is_some_and(|last| *last <= index) {
            self.in_flight.pop_front();
        }
        self.next_index = self.next_index.max(index + 1);
    }

    /// Records that entries up to this index were sent.
    fn sent(&mut self, last: Index) {
        if self.in_flight.is_empty() {
            self.idle = 0;
        }
        if self.probing {
            self.probed = self.next_index;
        }
        self.in_flight.push_back(last);
        self.next_index = last + 1;
    }

    /// Whether a refusal in this round shows that the server has lost entries which it had stored. Earlier refusals can
    /// be older than these entries.
    fn has_lost(&self, prev: Index, round: u64) -> bool {
        prev <= self.match_index && round > self.matched_in
    }

    /// Treats all appends on the way as lost. A search for the point where the logs differ continues where it was. If
    /// it started again from the beginning, the follower would receive entries that it already has.
    fn send_again(&mut self) {
        let from = if self.probing { self.probed } else { self.match_index + 1 };
        self.probe(from);
    }

    /// Starts again from this index, with one append at a time.
    fn probe(&mut self, next_index: Index) {
        self.next_index = next_index.max(self.match_index + 1);
        self.probing = true;
        self.in_flight.clear();
        self.idle = 0;
    }
}

impl<S: Service> Raft<S> {
    /// Becomes leader, and announces this at once with a heartbeat to all others (Fig. 2). It then appends an entry
    /// of its own term, because older entries cannot be committed without one (sections 5.4.2 and 8).
    pub(super) fn lead(&mut self, ctx: &mut Context<Self>) {
        self.role = Role::Leader;
        self.set_leader(Some(self.id), ctx);

        // The leader knows nothing about the other logs. It guesses that they equal its own, and probes from there.
        let next = self.log.last_index() + 1;
        self.progress.fill(Progress::new(next, ctx.now()));
        self.take_over_change();
        self.peers = self.all_peers();

        self.forget_sessions();
        self.front.leads();

        // A leader sends heartbeats instead of waiting for them.
        ctx.cancel_timer(Timer::Election);
        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
        ctx.claim(Fact::Leads { epoch: self.term });

        // The first heartbeats stop other elections. The empty entry commits the entries of earlier terms.
        self.begin_round(ctx);
        self.propose(Payload::Nothing, ctx);
    }

    /// Adds a client's command to the leader's log. The client gets its reply only when the entry has been applied
    /// (Fig. 2). The leader writes to its disk while the followers write to theirs (thesis, section 10.2.1).
    pub(super) fn propose(&mut self, payload: Payload<S>, ctx: &mut Context<Self>) {
        if let Payload::Request(request) = &payload
            && self.bugs.on(Bug::AckClientBeforeCommit)
        {
            ctx.reply(request.id, self.service.clone().apply(&request.op));
        }

        // Append the entry. A configuration takes effect at once, so new servers get this entry too.
        narrate!(
            ctx,
            Routine,
            "appends {} as entry {}",
            words::payload(&payload),
            self.log.last_index() + 1
        );
        let is_change = matches!(payload, Payload::Members(_));
        self.append(Entry::new(self.term, payload), ctx);
        if is_change {
            self.renew_peers(ctx);
        }

        // Send the entry before the sync, so that the followers need not wait for the leader's disk.
        self.replicate(ctx);
        self.sync_own_log(ctx);
    }

    /// Syncs the leader's new entries. It may count itself only after the sync, so it sends itself a message, which
    /// waits for the sync. A busy leader syncs in batches, just as it sends to a follower. Entries that
    /// still wait when it is deposed are synced with its next term, before it answers another leader.
    fn sync_own_log(&mut self, ctx: &mut Context<Self>) {
        let index = self.log.last_index();
        let own = &mut self.progress[self.id.index()];
        if own.next_index > index || own.in_flight.len() >= OWN_SYNCS {
            return;
        }

        own.sent(index);
        if !self.bugs.on(Bug::LeaderSelfCountUnsynced) {
            ctx.sync();
        }
        ctx.send(self.id, Message::OwnSync { term: self.term, index });
    }

    /// The leader's own disk has the log up to this index.
    pub(super) fn on_own_sync(&mut self, term: Term, index: Index, ctx: &mut Context<Self>) {
        if self.role != Role::Leader || term != self.term {
            return;
        }
        narrate!(ctx, Routine, "counts its own copy of entry {index}");
        self.progress[self.id.index()].matched(index, self.reads.round);
        self.advance_commit(ctx);

        // A committed change of the members may have ended its leadership.
        if self.role == Role::Leader {
            self.sync_own_log(ctx);
        }
    }

    /// Sends each follower the entries that it needs, as far as its window allows.
    pub(super) fn replicate(&mut self, ctx: &mut Context<Self>) {
        let mut shared = None;
        for server in (0..self.progress.len()).map(|server| NodeId(server as u32)) {
            if server != self.id && self.peers.contains(server) {
                self.replicate_to(server, &mut shared, ctx);
            }
        }
    }

    /// Sends one follower the entries that it needs, in batches, until its window is full. Followers that need the same
    /// entries share one copy of them (`shared`).
    fn replicate_to(
        &mut self,
        to: NodeId,
        shared: &mut Option<(Index, Arc<[Entry<S>]>)>,
        ctx: &mut Context<Self>,
    ) {
        let last = self.log.last_index();
        loop {
            // Stop if the follower has been sent everything, or must first answer what is on the way.
            let progress = &mut self.progress[to.index()];
            let next = progress.next_index;
            let gets_snapshot = progress.shipment.is_some();
            if next > last || gets_snapshot || !progress.has_room(self.config.window) {
                return;
            }

            // The log no longer has these entries, so the follower needs the snapshot (section 7).
            if next <= self.log.base() {
                if self.bugs.on(Bug::NextIndexUnderflow) {
                    progress.probe(self.log.base() + 1);
                    continue;
                }
                return self.ship_snapshot(to, ctx);
            }

            // Send the next batch without waiting for the answer to the previous one.
            let entries = match shared {
                Some((from, entries)) if *from == next => entries.clone(),
                _ if ctx.rarely("small batch") => self.log.batch(next, 1),
                _ => self.log.batch(next, self.config.batch),
            };
            progress.sent(next + entries.len() as u64 - 1);
            *shared = Some((next, entries.clone()));
            self.send_append(to, next - 1, entries, ctx);
        }
    }

    /// Sends entries with the index and the term of the entry before them, which the follower must have.
    fn send_append(
        &mut self,
        to: NodeId,
        prev_index: Index,
        entries: Arc<[Entry<S>]>,
        ctx: &mut Context<Self>,
    ) {
        let prev_term = self.log.term_at(prev_index).unwrap_or(0);
        let term = self.term;
        let round = self.reads.round;
        let commit = self.commit_index;
        let append = AppendEntries { term, round, prev_index, prev_term, entries, commit };
        ctx.send(to, Message::AppendEntries(append));
    }

    /// Sends an AppendEntries message without entries. Its previous index is one up to which the logs are known to be
    /// equal, so the follower cannot refuse it and learns the commit index.
    pub(super) fn send_heartbeat(&mut self, to: NodeId, ctx: &mut Context<Self>) {
        let matched = self.progress[to.index()].match_index;
        let prev = if self.log.term_at(matched).is_some() { matched } else { 0 };
        self.send_append(to, prev, Arc::default(), ctx);
    }

    /// Sends heartbeats, repeats messages that seem lost, and steps down if no majority answers.
    pub(super) fn on_heartbeat_due(&mut self, ctx: &mut Context<Self>) {
        // A leader that is cut off steps down, so that its clients try another server (thesis, section 6.2).
        let heard = self.recently_heard(ctx);
        if self.fails_quorum_check(heard) {
            narrate!(
                ctx,
                Refusal,
                "steps down, because it has heard from {} in time",
                heard.without(NodeSet::of(self.id)).in_words()
            );
            return self.follow(None, ctx);
        }

        // Handle what has timed out: learners that do not catch up, and the timeouts of the service.
        self.look_after_learners(ctx);
        for request in self.front.due(&self.service, self.term, ctx) {
            self.propose(Payload::Request(request), ctx);
        }

        // Heartbeats keep the followers from starting elections.
        narrate!(ctx, Routine, "sends heartbeats");
        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
        self.begin_round(ctx);

        self.retry_lost_messages(ctx);
        self.replicate(ctx);
    }

    /// This server, and those that have answered it within an election timeout.
    #[inline]
    fn recently_heard(&self, ctx: &Context<Self>) -> NodeSet {
        let patience = self.config.election_timeout.to;
        let servers = (0..).map(NodeId).zip(&self.progress);
        let is_heard = |(server, progress): &(NodeId, &Progress<S>)| {
            *server == self.id || ctx.now() - progress.heard <= patience
        };
        servers.filter(is_heard).map(|(server, _)| server).collect()
    }

    /// Whether `check-quorum` is on, and no quorum has answered within the longest election timeout.
    #[inline]
    fn fails_quorum_check(&self, heard: NodeSet) -> bool {
        let needs_all = self.bugs.on(Bug::CheckQuorumNeedsAll);
        let misses_a_voter = !self.membership().everybody().without(heard).is_empty();
        self.config.check_quorum && (!self.can_commit(heard) || needs_all && misses_a_voter)
    }

    /// Counts a heartbeat for each follower. If one has made no progress for too long, its piece of the snapshot is
    /// sent again, or its entries are marked for `replicate` to send again.
    #[inline]
    fn retry_lost_messages(&mut self, ctx: &mut Context<Self>) {
        let me = self.id.index();
        for server in (0..self.progress.len()).filter(|server| *server != me) {
            let progress = &mut self.progress[server];
            progress.idle += 1;

            let is_late = progress.idle >= LOST_AFTER;
            if progress.shipment.is_some() && is_late {
                progress.idle = 0;
                self.ship_piece(NodeId(server as u32), ctx);
            } else if !progress.in_flight.is_empty() && is_late {
                progress.send_again();
            }
        }
    }

    /// AppendEntries, receiver implementation (Fig. 2).
    pub(super) fn on_append_entries(
        &mut self,
        from: NodeId,
        append: &AppendEntries<S>,
        ctx: &mut Context<Self>,
    ) {
        let round = append.round;
        let prev = append.prev_index;

        // 1. Reply false if term < currentTerm.
        if append.term < self.term {
            narrate!(ctx, Refusal, "refuses {from}, because its own term {} is higher", self.term);
            let outcome = AppendResult::OldTerm;
            return ctx.send(from, Message::Appended { term: self.term, round, outcome });
        }
        self.hear(from, ctx);

        // 2. Reply false if log doesn't contain an entry at prevLogIndex whose term matches
        //    prevLogTerm.
        let outcome = if self.has_entry(prev, append.prev_term) {
            AppendResult::Matched(self.take_entries(append, ctx))
        } else {
            narrate!(
                ctx,
                Refusal,
                "refuses, because it lacks entry {prev} of term {}",
                append.prev_term
            );
            self.conflict(prev)
        };
        ctx.send(from, Message::Appended { term: self.term, round, outcome });
    }

    /// Whether the log has this entry. Committed entries are the same everywhere, so their terms need no comparison.
    fn has_entry(&self, index: Index, term: Term) -> bool {
        if self.bugs.on(Bug::AeSkipPrevCheck) && index <= self.log.last_index() {
            return true;
        }
        index <= self.commit_index || self.log.term_at(index) == Some(term)
    }

    /// Steps 3 to 5 of AppendEntries. Returns the index up to which the log now equals the leader's.
    fn take_entries(&mut self, append: &AppendEntries<S>, ctx: &mut Context<Self>) -> Index {
        let mut first_new = None;
        for (index, entry) in (append.prev_index + 1..).zip(append.entries.iter()) {
            // Skip entries that the server already has. A late or repeated message must not shorten the log.
            if index <= self.log.base() || self.log.term_at(index) == Some(entry.term) {
                continue;
            }

            // 3. If an existing entry conflicts with a new one (same index but different terms), delete the
            //    existing entry and all that follow it.
            // `stale_tail` is empty unless a planted bug keeps the old entries.
            let stale_tail = self.bugs.stale_tail(&self.log, index);
            if index <= self.log.last_index() {
                self.truncate_from(index);
                ctx.claim(Fact::Truncates { slot: index });
            }

            // 4. Append any new entries not already in the log.
            self.append(entry.clone(), ctx);
            for stale in stale_tail {
                self.append(stale, ctx);
            }
            first_new.get_or_insert(index);
        }
        let last_new = append.prev_index + append.entries.len() as u64;
        if let Some(first) = first_new {
            narrate!(ctx, Routine, "appends {}", words::entries(first, last_new));
        }

        // The leader counts the answer as a durable copy, so the entries must reach the disk first.
        if first_new.is_some() && !self.bugs.on(Bug::ReplyBeforeFsync) {
            ctx.sync();
        }

        // 5. If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry).
        let commit_limit =
            if self.bugs.on(Bug::CommitMinOwnLast) { self.log.last_index() } else { last_new };
        let commit = append.commit.min(commit_limit);
        if commit > self.commit_index {
            self.commit_index = commit;
            self.apply_committed(ctx);
        }

        // Entries after the last new one may be left from another leader, so the answer must not cover them.
        if self.bugs.on(Bug::MatchFromFollowerLast) { self.log.last_index() } else { last_new }
    }

    /// Refuses an append. The answer lets the leader skip the whole conflicting term at once (section 5.3, end).
    fn conflict(&self, prev: Index) -> AppendResult {
        match self.log.term_at(prev) {
            Some(term) => AppendResult::Conflict { prev, term, first: self.log.term_begins(prev) },
            None => AppendResult::Conflict { prev, term: 0, first: self.log.last_index() + 1 },
        }
    }

    /// Handles a follower's reply to AppendEntries. An acknowledgement advances what the leader knows of that
    /// follower's log. After a mismatch, the leader sends again from an earlier index (Fig. 2).
    pub(super) fn on_appended(
        &mut self,
        from: NodeId,
        term: Term,
        round: u64,
        outcome: AppendResult,
        ctx: &mut Context<Self>,
    ) {
        // Ignore all but the answers of a peer to this leader in this term. `OldTerm` refuses a message that the leader
        // sent in an earlier term.
        let is_refusal =
            outcome == AppendResult::OldTerm && !self.bugs.on(Bug::RefusalConfirmsRound);
        let is_peer = self.peers.contains(from);
        if self.role != Role::Leader || term != self.term || is_refusal || !is_peer {
            return;
        }
        self.on_answer(from, round, ctx);

        let progress = &mut self.progress[from.index()];
        match outcome {
            AppendResult::OldTerm => {}

            // The follower has stored the entries. A commit, a transfer or a change may have waited for that.
            AppendResult::Matched(index) => {
                // Only planted bugs produce a match index beyond the leader's own log.
                progress.matched(index.min(self.log.last_index()), self.reads.round);
                self.advance_commit(ctx);
                self.continue_transfer(from, ctx);
                self.continue_change(ctx);
            }

            // The follower lacks the entry at `prev`, so the leader must go further back.
            AppendResult::Conflict { prev, term, first } => {
                let is_outdated = prev <= progress.match_index || prev >= progress.next_index;
                if progress.has_lost(prev, round) {
                    // The follower's disk has lost synced entries. It needs them again, and no longer counts for them.
                    progress.match_index = 0;
                    progress.shipment = None;
                } else if is_outdated || progress.shipment.is_some() {
                    return;
                }
                let next = self.next_after_conflict(prev, term, first);
                self.progress[from.index()].probe(next);
            }
        }

        // The answer has made room in the window. But a committed change may have removed either server by now.
        if self.role == Role::Leader && self.peers.contains(from) {
            self.replicate_to(from, &mut None, ctx);
        }
    }

    /// The index from which to send after a conflict at `prev`. The follower has an entry of `term` there, and its
    /// entries of that term start at `first`. `term` is 0 if its log ends before `prev`.
    #[inline]
    fn next_after_conflict(&self, prev: Index, term: Term, first: Index) -> Index {
        // If the leader has entries of the follower's term, the logs may be equal up to the last of them.
        if term > 0
            && let Some(last) = self.log.last_of_term(term, prev)
            && self.log.term_at(last) == Some(term)
        {
            return (last + 1).clamp(1, prev);
        }

        // Otherwise they may be equal up to the entry before the first one of that term.
        first.clamp(1, prev)
    }

    /// Records an answer in the current term. It shows that the follower still followed this leader after the start
    /// of the round.
    pub(super) fn on_answer(&mut self, from: NodeId, round: u64, ctx: &mut Context<Self>) {
        let progress = &mut self.progress[from.index()];
        progress.heard = ctx.now();
        if round > progress.round {
            progress.round = round;
            self.confirm_rounds(ctx);
        }
    }

    /// Commits up to the highest index that a quorum has stored, provided that the entry there is of the leader's
    /// term (Fig. 2; Fig. 8 shows why the term must be the current one).
    pub(super) fn advance_commit(&mut self, ctx: &mut Context<Self>) {
        let matched = self.agreed_beyond(self.commit_index, |progress| progress.match_index);
        let Some(n) = matched else { return };
        narrate!(
            ctx,
            Routine,
            "finds entry {n} of term {} on {}",
            self.log.term_at(n).unwrap_or(0),
            self.holders(n).in_words()
        );

        // A later leader can still replace an entry of an older term, even if a majority has it (section 5.4.2).
        let is_of_this_term =
            self.log.term_at(n) == Some(self.term) || self.bugs.on(Bug::CommitOldTermEntries);
        if is_of_this_term {
            self.commit_index = n;
            self.apply_committed(ctx);
            self.begin_early_reads(ctx);
            self.continue_change(ctx);
        }
    }

    /// The servers that have this entry, as far as the leader knows.
    fn holders(&self, index: Index) -> NodeSet {
        let servers = (0..self.progress.len() as u32).map(NodeId);
        servers.filter(|server| self.match_index(*server) >= index).collect()
    }
}
