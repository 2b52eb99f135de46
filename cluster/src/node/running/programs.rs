//! Kills, starts, pauses and resumes one program of a node.

use std::io;
use std::thread;
use std::time::Instant;

use faults::target::ProgramAction;
use histories::Value;

use super::Node;
use crate::error::ClusterError;
use crate::node::life::{KILL_LIMIT, Life, PROGRAM_POLL};
use crate::process::orders::Order;
use crate::process::scope::{Process, Scope, evidence, gone, is_alive};

impl Node {
    /// Acts on the program at this index, and returns the evidence.
    pub(crate) fn on_program(&self, at: u8, action: ProgramAction) -> Result<Value, ClusterError> {
        let current = self.current.lock();
        let Some(life) = current.as_ref().filter(|life| life.init.status().is_none()) else {
            return Ok(Value::Nil);
        };
        let evidence =
            act(life, at, action).map_err(|error| self.failed("act on a program of", error))?;
        // The program may need the steps that follow a start, such as an unsealing.
        if action == ProgramAction::Start {
            (self.on_start)();
        }
        Ok(evidence)
    }
}

fn act(life: &Life, at: u8, action: ProgramAction) -> io::Result<Value> {
    let order = match action {
        ProgramAction::Kill => Order::Release,
        ProgramAction::Start => Order::Start,
        ProgramAction::Pause | ProgramAction::Resume => Order::Find,
    };
    let pid = life.orders.give(&life.init, order, at)?;
    let Some(program) = pid
        .map(|it| life.scope.of_program(it))
        .transpose()?
        .flatten()
    else {
        return Ok(Value::Nil);
    };
    Ok(match action {
        ProgramAction::Kill => Value::Map(vec![gone(&kill(&program)?)]),
        ProgramAction::Start => evidence(&program.processes()?),
        ProgramAction::Pause => evidence(&life.gate.pause(&program)?),
        ProgramAction::Resume => evidence(&life.gate.resume(&program)?),
    })
}

/// Kills a program's processes, and waits until they are gone.
fn kill(program: &Scope) -> io::Result<Vec<Process>> {
    let (processes, begin) = (program.processes()?, Instant::now());
    program.kill_all()?;
    while let Some(survivor) = processes.iter().find(|it| is_alive(it.pid)) {
        if begin.elapsed() > KILL_LIMIT {
            let why = format!("process {} is still there after SIGKILL", survivor.pid);
            return Err(io::Error::other(why));
        }
        thread::sleep(PROGRAM_POLL);
    }
    Ok(processes)
}
