//! The settings that a run of Consul changes or ignores.

use super::Agent;
use super::clients::load::{Edits, Watch};
use harness::Setup;
use sim_core::{Chance, SettingWarning};

/// All warnings for this setup.
pub(super) fn all(setup: &Setup<'_, Agent>) -> Vec<SettingWarning> {
    let config = setup.config;
    let nodes = setup.settings.nodes;

    let smallest = nodes / config.datacenters;
    let mut all = config.swim.warnings("consul.swim", smallest);
    if config.servers > smallest {
        all.push(SettingWarning::changed(
            "consul.servers",
            smallest,
            "a data center has only that many nodes",
        ));
    }

    add_ignored(setup, &mut all);

    // The last client is the database, so a rule can name only the clients before it.
    let applications = setup.settings.clients.saturating_sub(1).max(1);
    if setup.clients.is_some()
        && let Some(rule) = config.rules.iter().find(|rule| rule.client > applications)
    {
        let used = format!("no rule for c{}", rule.client);
        let why = format!("the last application is c{applications}");
        all.push(SettingWarning::changed("consul.rules", used, &why));
    }
    all
}

/// Adds a warning for each setting that has no effect with this load.
fn add_ignored(setup: &Setup<'_, Agent>, all: &mut Vec<SettingWarning>) {
    let config = setup.config;
    let mut ignore = |is_ignored: bool, keys: &[&str], why: &str| {
        if is_ignored {
            all.extend(keys.iter().map(|key| SettingWarning::ignored(key, why)));
        }
    };
    let load = setup.clients.map(|clients| &clients.load);
    let locks = load.is_some_and(|load| load.locks);
    let lookups = load.is_some_and(|load| load.lookups);
    let usage = &setup.config.load;

    // Sessions and the lock.
    let session_options = [
        "consul.session-checks",
        "consul.session-ttl",
        "consul.lock-delay",
        "consul.lock-delay-restarts",
    ];
    let lock_options = ["consul.renew", "consul.holder-timeout", "clients.work"];
    ignore(!locks && usage.edits != Edits::Random, &session_options, "no client takes the lock");
    ignore(!locks, &lock_options, "no client takes the lock");
    ignore(
        config.session_ttl.is_none(),
        &["consul.session-ttl-min"],
        "sessions have no time to live",
    );

    // Lookups, keys and blocking queries.
    let remote_options = ["clients.remote", "clients.failover"];
    ignore(!lookups && !usage.makes_calls(), &["consul.reads"], "no client looks up instances");
    ignore(!lookups, &remote_options, "no client looks up instances");
    ignore(
        !lookups && usage.watch != Watch::Service,
        &["consul.services"],
        "no client looks up instances",
    );
    ignore(usage.edits == Edits::None, &["clients.keys"], "no client edits keys");
    ignore(usage.watch == Watch::None, &["clients.wait"], "no client sends blocking queries");

    // The other data center.
    ignore(
        config.datacenters == 1,
        &["consul.wan", "consul.wan-gossip-interval", "consul.wan-gossip-to-the-dead"],
        "there is only one data center",
    );
    ignore(lookups && config.datacenters == 1, &remote_options, "there is only one data center");
    let are_all_remote = lookups && load.is_some_and(|load| load.remote == Chance::percent(100));
    ignore(
        are_all_remote && config.datacenters > 1,
        &["clients.failover"],
        "all lookups ask the other data center",
    );

    // The clients and their turns.
    ignore(
        load.is_none(),
        &["consul.check", "consul.check-interval", "consul.rules"],
        "there are no clients",
    );
    let turn_options = ["clients.think", "clients.interval", "clients.operations"];
    let has_turns = locks || lookups || usage.makes_calls();
    ignore(!has_turns, &turn_options, "clients neither look up instances nor take the lock");
    let has_interval = setup.clients.is_some_and(|clients| clients.interval.is_some());
    ignore(
        has_interval && has_turns,
        &["clients.think"],
        "`clients.interval` sets the time between requests",
    );
    ignore(true, &[".operations"], "the applications of Consul choose their own calls");
}
