// The report's data, and the view that the address holds. Times are microseconds since the run's start.

const $ = (selector) => document.querySelector(selector);
// The page of a Raft trace has no data.
const [data, table] = ['#data', '#rows'].map((it) => JSON.parse($(it)?.textContent ?? null));
const OUTCOMES = ['ok', 'fail', 'info'];
// The harness's own last reads are drawn apart from the workload's outcomes.
const KINDS = [...OUTCOMES, 'final'];
const START = data?.start;
const END = data?.end > START ? data.end : START + 1;
const clamp = (time) => Math.min(Math.max(time, START), END);
const isTimed = data?.clock !== 'events';
// The unit in which times are shown: a millisecond, or else an event.
const UNIT = isTimed ? 1000 : 0.001;
// The shortest time that is shown.
const TICK = data?.clock === 'microseconds' ? 1 : 0.001;

const operations = data ? decode() : [];
const violations = (data?.violations ?? []).map((it) => ({ ...it, operations: it.operations.map(byIndex).filter(Boolean) }));
for (const [index, violation, note, wrong] of data?.marks ?? []) Object.assign(byIndex(index) ?? {}, { violation, note, wrong });
for (const [index, after] of data?.states ?? []) Object.assign(byIndex(index) ?? {}, { after });

// `view` has the fields of the address, as text. The rest follows from it.
const state = { view: {}, from: START, to: END, violation: undefined, selected: undefined };

function decode() {
  const time = (ticks) => clamp(ticks * TICK);
  let [index, from] = [0, 0];
  return table.rows.map(([begin, end, outcome, writes, text, keys, names]) => {
    index += begin[0];
    from += begin[1];
    const [process, lane, node, detail] = names.map((it) => table.names[it]);
    return {
      index,
      endIndex: end && index + end[0],
      from: time(from),
      to: end ? time(from + end[1]) : END,
      isOpen: !end,
      outcome: OUTCOMES[outcome],
      kind: index >= data.ending?.index ? 'final' : OUTCOMES[outcome],
      keys: keys.map((it) => table.names[it]),
      writes,
      text,
      process,
      lane,
      node,
      detail,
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

// Returns the operation that begins or ends with this event.
const byEvent = (index) => byIndex(index) ?? operations.find((it) => it.endIndex === index);

const distinct = (field) => new Set(operations.flatMap((it) => it[field]));
const known = { key: distinct('keys'), process: distinct('process') };
const isVisible = ({ from, to }) => from <= state.to && to >= state.from;

const figure = (time) => (time / UNIT).toFixed(Math.round(Math.log10(UNIT / TICK)));
const moment = (time) => (isTimed ? `${figure(time)} ms` : `event ${figure(time)}`);

function duration(time) {
  const [unit, name] = time >= 1e6 ? [1e6, 's'] : time >= 1e3 ? [1e3, 'ms'] : [1, 'µs'];
  return `${Number((time / unit).toPrecision(3))} ${name}`;
}

const roleName = ([, role, term]) => (term === null ? role : `${role}, term ${term}`);

// Returns the fields of a view for a range of time, which it moves into the run.
function range(from, to, margin = 0) {
  const span = Math.min(Math.max(to - from + 2 * margin, 10 * TICK), END - START);
  const start = Math.min(Math.max((from + to - span) / 2, START), END - span);
  return { from: figure(start), to: span < END - start ? figure(start + span) : '' };
}

// A violation with its key's history. One without operations opens on the time in which it came about.
function viewOfViolation(number) {
  const { story, key, culprit, operations: own = [] } = violations[number] ?? {};
  const [from, to] = story ?? data.onset;
  return {
    ...range(from, to, story ? (to - from) / 8 : 1e6),
    violation: violations[number] && number + 1,
    op: culprit ?? (own.findLast((it) => it.wrong) ?? own.at(-1))?.index,
    key: own.every((it) => it.keys.includes(key)) && own.length ? key : '',
  };
}

const missingAt = (index) => table.missing.find(({ first, last }) => first <= index && index <= last);

// An operation within its violation, or else among its neighbours.
function viewOfOperation(index) {
  const it = byEvent(index);
  const { from = START, to = END } = it?.isOpen ? { from: it.from, to: it.from } : (it ?? missingAt(index) ?? {});
  const near = { ...range(from, to, it ? 4 * (to - from) : 0), op: index };
  if (!violations[it?.violation]) return near;
  const whole = viewOfViolation(it.violation);
  const isInside = from >= whole.from * UNIT && from <= (whole.to * UNIT || END);
  return { ...whole, ...(isInside ? { op: index } : near) };
}

function addressOf(view) {
  const fields = Object.entries(view).filter(([, value]) => value || value === 0);
  return `#${new URLSearchParams(fields)}`;
}

// Returns the view at an address. It depends on nothing else, so that a link shows the same to everyone.
function viewAt(address) {
  const fields = (text) => Object.fromEntries(new URLSearchParams(text.slice(1)));
  const linked = /^#op-(\d+)$/.exec(address);
  if (linked) return fields(addressOf(viewOfOperation(Number(linked[1]))));
  if (address.includes('=')) return fields(address);
  return fields(addressOf(data.focus === null ? range(START, END) : viewOfViolation(0)));
}
