//! Answers the first program's requests.

use basics::{Context, Error, Result};
use nix::errno::Errno;
use serde_json::{Value, json};

use super::calls::{Call, Handled, Outcome};
use super::kernel::Tracee;
use super::threads::Stage;
use super::{NS_PER_MS, World};
use crate::{Held, Request};

/// A fault that holds one thread back.
#[derive(Debug)]
pub(super) enum Hold {
    /// It waits for so many more steps of its host.
    After(u64),
    /// It holds this thread since this time.
    Since(Tracee, u64, Held),
}

impl World {
    pub(super) fn request(&mut self, call: &Call) -> Handled {
        let [request, length, answer, room, ..] = call.args;
        if call.process != self.first {
            return Err(Errno::ENOSYS);
        }
        let request = serde_json::from_slice(&call.thread.read(request, length as usize)?);
        let request = request.or_failed("the supervisor cannot read a request");
        let answered = request.and_then(|it| self.answer(call, it));
        let answered = json!(answered.map_err(String::from)).to_string();
        if answered.len() as u64 > room {
            return Err(Errno::EMSGSIZE);
        }
        call.thread.write(answer, answered.as_bytes())?;
        Ok(Outcome::Return(answered.len() as i64))
    }

    fn answer(&mut self, call: &Call, request: Request) -> Result<Value> {
        let now_ns = self.now_ns;
        Ok(match request {
            Request::Plug(plug) => json!(self.net.set_plug(call.host, plug)),
            Request::Switch(request) => self.net.switch.answer(request, now_ns)?,
            Request::Begin => json!(self.journal.zero_ns = Some(now_ns)),
            Request::Reset(name, peers, ports) => {
                json!(
                    self.net
                        .reset(self.host_named(&name)?, &peers, &ports, now_ns)
                )
            }
            Request::Distort(name, clock, distortions) => {
                let host = self.host_named(&name)?;
                // Their deadlines have moved.
                let threads = self.threads.values_mut().filter(|it| it.host == host);
                threads.for_each(|it| it.wake());
                json!(self.hosts[host].clocks.distort(clock, &distortions, now_ns))
            }
            Request::Boot(name, uptime_ms) => {
                let host = self.host_named(&name)?;
                json!(self.hosts[host].clocks.boot(uptime_ms, now_ns))
            }
            Request::Hold(name, fault, steps) => {
                let host = self.host_named(&name)?;
                self.hosts[host].holds.insert(fault, Hold::After(steps));
                Value::Null
            }
            Request::Release(name, fault) => {
                let host = self.host_named(&name)?;
                let Some(Hold::Since(id, since_ns, held)) = self.hosts[host].holds.remove(&fault)
                else {
                    return Ok(Value::Null);
                };
                self.threads.entry(id).and_modify(|it| it.holds -= 1);
                let held_ms = (now_ns - since_ns) / NS_PER_MS;
                json!(Held { held_ms, ..held })
            }
            Request::IsAskedToStop(file) => json!(self.journal.is_asked_to_stop(&file)),
            Request::Shortfalls => json!(self.journal.record.shortfalls),
        })
    }

    fn host_named(&self, name: &str) -> Result<usize> {
        let is_it = |host: &usize| self.net.plug(*host).is_some_and(|it| it.name == name);
        let found = (0..self.hosts.len()).find(is_it);
        found.ok_or_else(|| Error::failed(format!("there is no host {name}")))
    }

    /// Holds a thread back at the end of its step, if a fault waits for that step.
    pub(super) fn check_holds(&mut self, id: Tracee) {
        let Some(thread) = self.threads.get_mut(&id) else {
            return;
        };
        if !thread.is_of_program(self.first) || !matches!(thread.progress.stage, Stage::Before) {
            return;
        }
        for hold in self.hosts[thread.host].holds.values_mut() {
            match hold {
                Hold::After(steps @ 2..) => *steps -= 1,
                Hold::After(_) => {
                    thread.holds += 1;
                    let held = Held {
                        thread: id.name(),
                        call: thread.call.name(),
                        held_ms: 0,
                    };
                    *hold = Hold::Since(id, self.now_ns, held);
                }
                Hold::Since(..) => {}
            }
        }
    }
}
