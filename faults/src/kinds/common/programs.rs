//! Kills and pauses that hit one program of a node, and leave its others alone.

use histories::Value;

use super::processes::KEPT_DOWN;
use super::{Effect, Site};
use crate::target::{Name, ProgramAction};

impl Site<'_> {
    /// Returns the one program that the fault hits, if it does not hit whole nodes.
    pub(crate) fn program(&self) -> Option<Name> {
        self.prepared.choices.program.clone()
    }

    /// Acts on that program of each node, unless another fault holds it or its node as it is.
    pub(crate) fn on_program(&mut self, program: &Name, action: ProgramAction) -> Effect {
        Effect::on_each(self.nodes(), |node| {
            let (holds, own) = (&mut *self.holds, (node.clone(), program.clone()));
            let is_free = match action {
                ProgramAction::Kill => {
                    holds.programs_down.hold(&own, self.id);
                    holds.programs_stopped.release_all(&own);
                    true
                }
                ProgramAction::Pause => {
                    holds.programs_stopped.hold(&own, self.id);
                    true
                }
                ProgramAction::Start => holds.programs_down.release(&own, self.id),
                ProgramAction::Resume => {
                    holds.programs_stopped.release(&own, self.id) && !holds.stopped.is_held(node)
                }
            };
            // The node's start brings all its programs back.
            if holds.down.is_held(node) {
                return Ok(Value::Nil);
            }
            if !is_free {
                return Ok(KEPT_DOWN.into());
            }
            let evidence = self.target.on_program(node, program, action)?;
            if action == ProgramAction::Start && holds.stopped.is_held(node) {
                self.target.pause(node)?;
            }
            Ok(evidence)
        })
    }
}
