//! An echo returns what it was sent. The value of a finished one is `[sent received]`.

use super::{Finding, Task};
use crate::Error;

pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    for (index, operation) in
        task.history.operations.iter().enumerate().filter(|(_, operation)| operation.is_ok())
    {
        if !task.spend(0) {
            return Ok(Finding::undecided(""));
        }
        let [sent, received] = operation.value.items() else {
            return Err(operation.expected("[sent received]"));
        };
        // Maelstrom records the whole body of the reply.
        if sent != received && (sent != received.get("echo") || sent.is_nil()) {
            let why =
                format!("the echo on line {} sent {sent}, and received {received}", operation.line);
            return Ok(Finding::anomaly("wrong-echo", vec![index], why));
        }
    }
    Ok(Finding::default())
}
