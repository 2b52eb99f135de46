//! Copies chosen events from one history to another, column by column.

use super::{Events, Packed, Symbol};

impl Events {
    /// Appends the events at these positions of `other`, with only the values that they use.
    pub(crate) fn copy_from(&mut self, other: &Events, positions: impl IntoIterator<Item = usize>) {
        let mut positions = positions.into_iter().peekable();
        if positions.peek().is_none() {
            return;
        }
        let names = other.symbols.names().iter();
        let names: Vec<Symbol> = names.map(|name| self.symbols.intern_shared(name)).collect();
        let mut table = vec![None; other.table.len()];
        for at in positions {
            let position = self.next_position();
            let mut pack = |packed: Packed| match packed.table_number() {
                Some(number) => {
                    *table[number].get_or_insert_with(|| self.table.pack(&other.value_of(packed)))
                }
                None => packed,
            };
            let (key, value) = (pack(other.key(at)), pack(other.values[at]));
            let slot = self.processes.slot(other.process(at));
            self.positions.push(position, other.annotation(at));
            self.push_row(
                slot,
                other.kinds[at],
                names[other.fs[at].number()],
                key,
                value,
            );
            self.stamp(
                other.index(at),
                other.times[at],
                other.line(at).unwrap_or(0),
            );
            if let Some(node) = other.node(at) {
                self.set_node(position, names[node.number()]);
            }
            self.errors.extend(
                other
                    .error(at)
                    .map(|error| (position, names[error.number()])),
            );
            if let path @ [_, ..] = other.path(at) {
                self.path_nodes
                    .extend(path.iter().map(|node| names[node.number()]));
                self.end_path(position);
            }
        }
    }
}
