//! The warnings that come before the runs, in `run`, `replay` and `fuzz`.

use crate::cli::app::App;
use runner::run::{Case, Extras, Runner};
use sim_core::settings::Delay;

/// A storm of retries can take minutes, so the note in its report would come too late.
pub(crate) fn of_retries(app: &App, runner: &Runner<'_>, case: &Case<'_>) {
    let job = case.job(Extras::default());
    let network = &job.settings.network;
    if let (Some(clients), Delay::Uniform(delay)) = (&job.clients, network.delay.of_others())
        && !network.has_sites()
        && job.settings.clients > 0
        && runner.external().is_none()
        && clients.timeout < delay.from * 2
    {
        let timeout = clients.timeout;
        let trip = delay.from * 2;
        app.warn(&format!(
            "`clients.timeout` ({timeout}) is shorter than the shortest round trip ({trip}). \
             Retries can make the runs very slow; raise the timeout"
        ));
    }
}
