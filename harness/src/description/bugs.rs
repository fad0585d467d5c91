//! The methods of a description that plant bugs.

use super::Description;
use crate::protocol::{BugAbout, Protocol};

/// An enum of bugs that can be planted. [`planted_bugs!`](crate::planted_bugs) declares one.
pub trait PlantedBug: Copy + 'static {
    /// All bugs.
    const ALL: &'static [Self];

    /// The description of a bug.
    fn about(self) -> BugAbout;
}

fn named<B: PlantedBug>(id: &str) -> Option<B> {
    B::ALL.iter().copied().find(|bug| bug.about().id == id)
}

type Plant<C> = Box<dyn Fn(&mut C, &str) -> bool>;
type Unmask<C> = Box<dyn Fn(&mut C, &str)>;
type IsPlanted<C> = Box<dyn Fn(&C) -> bool>;
type ServiceBugs<C> = fn(&mut C) -> Option<&mut Vec<String>>;

/// How bugs get into options of the type `C`.
pub(crate) struct Planting<C> {
    pub(super) plant: Option<Plant<C>>,
    pub(super) unmask: Option<Unmask<C>>,
    pub(super) is_planted: Option<IsPlanted<C>>,
    pub(super) of_service: Option<ServiceBugs<C>>,
}

impl<C> Planting<C> {
    pub(super) fn new() -> Self {
        Planting { plant: None, unmask: None, is_planted: None, of_service: None }
    }

    /// Returns false if there is no such bug.
    pub(crate) fn plant(&self, config: &mut C, bug: &str) -> bool {
        self.plant.as_ref().is_some_and(|plant| plant(config, bug))
    }

    pub(crate) fn unmask(&self, config: &mut C, bug: &str) {
        self.unmask.iter().for_each(|unmask| unmask(config, bug));
    }

    pub(crate) fn is_planted(&self, config: &C) -> bool {
        self.is_planted.as_ref().is_some_and(|is_planted| is_planted(config))
    }

    pub(crate) fn of_service<'c>(&self, config: &'c mut C) -> Option<&'c mut Vec<String>> {
        self.of_service.and_then(|bugs| bugs(config))
    }
}

impl<P: Protocol> Description<'_, P> {
    /// The bugs that `--bug` and `splitbrain mutants` can plant, by adding them to this list in the options:
    /// `.bugs(|config| &mut config.bugs)`.
    pub fn bugs<B: PlantedBug>(self, list: fn(&mut P::Config) -> &mut Vec<B>) -> Self {
        self.bugs_where(list, |_| true)
    }

    /// Changes the options that would hide a planted bug, such as a second check.
    pub fn unmask<B: PlantedBug>(mut self, unmask: fn(B, &mut P::Config)) -> Self {
        self.planting.unmask = Some(Box::new(move |config, id| {
            named(id).into_iter().for_each(|bug| unmask(bug, config));
        }));
        self
    }
}

#[doc(hidden)]
impl<P: Protocol> Description<'_, P> {
    /// Like [`bugs`](Self::bugs), if the protocol has only some bugs of the enum.
    pub fn bugs_where<B: PlantedBug>(
        self,
        list: fn(&mut P::Config) -> &mut Vec<B>,
        has: fn(B) -> bool,
    ) -> Self {
        self.bugs_by_hand(
            B::ALL.iter().filter(|bug| has(**bug)).map(|bug| bug.about()).collect(),
            move |config, id| {
                let bug = named(id).filter(|bug| has(*bug));
                list(config).extend(bug);
                bug.is_some()
            },
            move |config| !list(&mut config.clone()).is_empty(),
        )
    }

    /// Like [`bugs`](Self::bugs), if the options have no such list. `plant` returns false if there is no such bug.
    pub fn bugs_by_hand(
        mut self,
        all: Vec<BugAbout>,
        plant: impl Fn(&mut P::Config, &str) -> bool + 'static,
        is_planted: impl Fn(&P::Config) -> bool + 'static,
    ) -> Self {
        self.info.bugs = all;
        self.planting.plant = Some(Box::new(plant));
        self.planting.is_planted = Some(Box::new(is_planted));
        self
    }

    /// The list in the options that takes the planted bugs of the service and its clients, if the protocol can run
    /// such services.
    pub fn service_bugs(mut self, list: ServiceBugs<P::Config>) -> Self {
        self.planting.of_service = Some(list);
        self
    }
}
