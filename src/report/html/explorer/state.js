// The report's data, and what the reader has chosen. Times are microseconds since the run's start.

const $ = (selector) => document.querySelector(selector);
const data = JSON.parse($('#data').textContent);
const columns = JSON.parse($('#columns').textContent);
const OUTCOMES = ['ok', 'fail', 'info'];
// The harness's own last reads are drawn apart from the workload's outcomes.
const KINDS = [...OUTCOMES, 'final'];
const END = data.end || 1;

const operations = decode();
const violations = data.violations.map((violation) => ({
  ...violation,
  operations: violation.operations.map(byIndex).filter(Boolean),
  suspects: violation.suspects.map((place) => byIndex(violation.operations[place])),
  notes: new Map(violation.notes),
  order: new Map(violation.order),
}));

const state = {
  from: 0,
  to: END,
  violation: undefined,
  selected: undefined,
  // The operations that pass the filters, and the first of them in the table.
  listed: operations,
  first: 0,
  // The first log line in its table, among those that pass the filters.
  firstLine: 0,
};

function decode() {
  const unit = columns.unit_ns / 1000;
  let index = 0;
  let from = 0;
  return columns.text.map((text, at) => {
    index += columns.index[at];
    from += columns.from[at];
    const took = columns.took[at];
    const process = columns.process[at];
    return {
      index,
      text,
      process,
      from: from * unit,
      to: took === null ? END : (from + took) * unit,
      isOpen: took === null,
      client: data.clients ? process % data.clients : process,
      outcome: OUTCOMES[columns.outcome[at]],
      kind: index >= data.ending?.index ? 'final' : OUTCOMES[columns.outcome[at]],
      key: columns.names[columns.key[at]],
      node: columns.names[columns.node[at]],
      detail: columns.names[columns.detail[at]],
    };
  });
}

// Returns the first position in a sorted list at which `isBefore` is false.
function search(list, isBefore) {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(list[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

function byIndex(index) {
  const found = operations[search(operations, (it) => it.index < index)];
  return found?.index === index ? found : undefined;
}

function distinct(field) {
  const values = new Set();
  for (const operation of operations) values.add(operation[field]);
  values.delete('');
  return field === 'key' ? [...values] : [...values].sort((a, b) => (a < b ? -1 : 1));
}

const ms = (time) => (time / 1000).toFixed(columns.unit_ns === 1 ? 6 : 3);

function duration(time) {
  const [unit, name] = time >= 1e6 ? [1e6, 's'] : time >= 1e3 ? [1e3, 'ms'] : [1, 'µs'];
  return `${Number((time / unit).toPrecision(3))} ${name}`;
}

const roleName = ([, role, term]) => (term === null ? role : `${role}, term ${term}`);
