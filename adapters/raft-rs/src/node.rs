//! A `RawNode` whose steps are traced.

use std::ops::{Deref, DerefMut};

use raft::prelude::{ConfState, Message};
use raft::{LightReady, RawNode, Ready, Result, Storage};
use raft_proto::ConfChangeI;

use crate::Trace;
use crate::tracer::Tracer;

/// A `RawNode` that traces its role, vote, log and commit index, and the messages that it gets.
///
/// It has all methods and fields of a `RawNode`. Those that it does not define itself are reached
/// through `Deref`, and what they change is traced at the next step.
pub struct TracedNode<S: Storage> {
    node: RawNode<S>,
    trace: Trace,
}

/// Defines methods that call the library's, and trace what that has changed.
macro_rules! observed {
    ($(fn $name:ident($($argument:ident: $type:ty),*) $(-> $result:ty)?;)*) => {$(
        #[doc = concat!("Like [`RawNode::", stringify!($name), "`].")]
        pub fn $name(&mut self, $($argument: $type),*) $(-> $result)? {
            self.observed(|node| node.$name($($argument),*))
        }
    )*};
}

impl<S: Storage> TracedNode<S> {
    pub(crate) fn new(node: RawNode<S>, trace: Trace) -> Self {
        Self { node, trace }
    }

    observed! {
        fn campaign() -> Result<()>;
        fn propose(context: Vec<u8>, data: Vec<u8>) -> Result<()>;
        fn propose_conf_change(context: Vec<u8>, change: impl ConfChangeI) -> Result<()>;
        fn ready() -> Ready;
        fn on_persist_ready(number: u64);
        fn advance(ready: Ready) -> LightReady;
        fn advance_append(ready: Ready) -> LightReady;
        fn advance_append_async(ready: Ready);
        fn advance_apply();
        fn advance_apply_to(applied: u64);
    }

    /// Like [`RawNode::tick`].
    pub fn tick(&mut self) -> bool {
        let has_ready = self.observed(RawNode::tick);
        self.trace.record(Tracer::flush);
        has_ready
    }

    /// Like [`RawNode::step`].
    pub fn step(&mut self, message: Message) -> Result<()> {
        self.trace.record(|tracer| {
            tracer.observe(&self.node);
            tracer.message("receive", message.from, &message);
        });
        self.observed(|node| node.step(message))
    }

    /// Like [`RawNode::apply_conf_change`].
    pub fn apply_conf_change(&mut self, change: &impl ConfChangeI) -> Result<ConfState> {
        let trace = self.trace.clone();
        self.observed(|node| {
            let members = node.apply_conf_change(change)?;
            trace.record(|tracer| tracer.members(node));
            Ok(members)
        })
    }

    fn observed<T>(&mut self, step: impl FnOnce(&mut RawNode<S>) -> T) -> T {
        self.trace.record(|tracer| tracer.observe(&self.node));
        let result = step(&mut self.node);
        self.trace.record(|tracer| tracer.observe(&self.node));
        result
    }
}

impl<S: Storage> Deref for TracedNode<S> {
    type Target = RawNode<S>;

    fn deref(&self) -> &RawNode<S> {
        &self.node
    }
}

impl<S: Storage> DerefMut for TracedNode<S> {
    fn deref_mut(&mut self) -> &mut RawNode<S> {
        &mut self.node
    }
}

/// A panic unwinds through here, so the trace ends with the message that caused it.
impl<S: Storage> Drop for TracedNode<S> {
    fn drop(&mut self) {
        self.trace.record(Tracer::flush);
    }
}
