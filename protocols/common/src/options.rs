//! Helps to declare and check the options of protocols and loads.

/// The text of the first condition that is true.
pub fn first_complaint(conditions: &[(bool, &str)]) -> Option<String> {
    conditions.iter().find(|(is_so, _)| *is_so).map(|(_, why)| (*why).to_owned())
}
