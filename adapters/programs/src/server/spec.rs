//! What a scenario describes. Nothing here knows a run.
//!
//! | module | its job |
//! |---|---|
//! | `options` `groups` `placeholders` | the section `[server]`; the nodes of its services; the names in its texts |
//! | `installed` `roles` `steps` | its programs on the host; what each machine runs; the commands of its tests |
//! | `compose` `images` `containers` | the services of a compose file; their images; what runs in them |
//! | `mounts` `networks` | their volumes and folders; their names and addresses |
//! | `actions` | what the fault `command` runs |
//! | `policy` | when a service is ready, and what follows its exit |
//! | `first_scenario` | what `new --from` writes |

pub mod actions;
pub mod compose;
pub mod containers;
pub mod first_scenario;
pub mod groups;
pub mod http_store;
pub mod images;
pub mod installed;
mod mounts;
pub mod networks;
pub mod options;
pub mod patterns;
pub mod placeholders;
pub mod policy;
pub mod roles;
mod search_path;
pub mod secrets;
pub mod steps;
pub mod terminals;
mod twins;
