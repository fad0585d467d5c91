//! Where and why the code of a run has panicked.

use sim_core::environment::Environment;
use sim_core::foreign::Aborted;
use std::any::Any;
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, Location, catch_unwind};
use std::sync::Once;

thread_local! {
    static IS_WATCHED: Cell<bool> = const { Cell::new(false) };
    static PLACE: Cell<Option<String>> = const { Cell::new(None) };
}

/// A panic that has ended a run.
pub(super) struct Panic {
    payload: Box<dyn Any + Send>,
    place: String,
}

/// Runs code, and returns its panic. It is not printed: shrinking repeats it hundreds of times.
pub(super) fn catch(code: &mut dyn FnMut()) -> Option<Panic> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let earlier = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| match IS_WATCHED.get() {
            true => PLACE.set(Some(location_of_panic(panic.location()))),
            false => earlier(panic),
        }));
    });
    let was_watched = IS_WATCHED.replace(true);
    let payload = catch_unwind(AssertUnwindSafe(code)).err();
    IS_WATCHED.set(was_watched);
    let place = PLACE.take().unwrap_or_default();
    payload.map(|payload| Panic { payload, place })
}

/// Runs code, and returns whether it has panicked. Nothing is printed.
pub fn does_panic(code: &mut dyn FnMut()) -> bool {
    catch(code).is_some()
}

impl Panic {
    pub(crate) fn sentence(&self, env: &Environment) -> String {
        if let Some(Aborted(why)) = self.payload.downcast_ref() {
            return why.clone();
        }
        let place = &self.place;
        let text = text_of_panic(&*self.payload);
        match env.panicked() {
            Some((node, doing)) => format!("{node} panicked{place} while it {doing}: {text}"),
            None => format!("a check or a client panicked{place}: {text}"),
        }
    }
}

/// The message of a panic, on one line.
pub fn text_of_panic(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<String>().map(String::as_str);
    text.or(payload.downcast_ref::<&str>().copied())
        .unwrap_or("without a message")
        .replace('\n', " ")
}

/// ` at FILE:LINE`.
pub fn location_of_panic(location: Option<&Location<'_>>) -> String {
    location.map_or(String::new(), |location| {
        format!(" at {}:{}", path_in_crate(location), location.line())
    })
}

/// The path of a source file from the folder of its crate, because the rest differs between computers.
pub(super) fn path_in_crate(location: &Location<'_>) -> String {
    let path = location.file().replace('\\', "/");
    let is_absolute = path.starts_with('/') || path.contains(':');
    let folder = path.rfind("/src/").and_then(|src| path[..src].rfind('/')).filter(|_| is_absolute);
    folder.map_or(&*path, |slash| &path[slash + 1..]).to_owned()
}
