// The tables and sentences. Data only ever becomes text nodes.

const ROWS = 60;
const LOG_MARGIN = 500000;
const FILTERS = ['key', 'client', 'node', 'outcome'];

function element(name, content, properties) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...[content].flat());
  return made;
}

const row = (cells, className) => element('tr', cells.map((it) => element('td', it)), { className });

// Fills a table, and scrolls it, not the page, to its first row of this class.
function fill(section, rows, className) {
  const box = $(`${section} .scroll`);
  box.querySelector('tbody').replaceChildren(...rows);
  box.scrollTop = (box.querySelector(className)?.offsetTop ?? 0) - (2 * box.clientHeight) / 3;
}

const isWrite = ({ text, outcome }) => outcome !== 'fail' && !/^(read|get)\b| → false$/.test(text);

function valueAfter({ text, outcome }) {
  const match = /^(?:write|put|read →|get →) (.*)$|^cas .* to (.*) → true$/.exec(text);
  return outcome === 'ok' && match ? (match[1] ?? match[2]) : '';
}

function applyFilters() {
  const chosen = FILTERS.map((name) => [name, $(`#filter-${name}`).value]).filter(([, it]) => it);
  const onlyWrites = $('#filter-writes').checked;
  const passes = (it) => chosen.every(([name, value]) => String(it[name]) === value);
  const isWanted = (it) => !onlyWrites || isWrite(it) || state.violation?.notes.has(it.index);
  state.listed = operations.filter((it) => passes(it) && isWanted(it));
  showOperations();
}

const selectedPosition = () => search(state.listed, (it) => it.index < state.selected?.index);

function showOperations(first = selectedPosition() - ROWS + 10) {
  const { listed, selected, violation } = state;
  state.first = Math.max(Math.min(first, listed.length - ROWS), 0);
  const shown = listed.slice(state.first, state.first + ROWS);
  const rows = shown.map((it) => {
    const note = violation?.notes.get(it.index);
    const link = element('a', it.index, { href: `#op-${it.index}` });
    const cells = [link, ms(it.from), it.isOpen ? '?' : ms(it.to), it.client, it.node, it.key];
    cells.push(element('code', it.text), it.outcome, valueAfter(it), note ?? it.detail);
    return row(cells, `${note ? 'bad-row' : ''} ${it === selected ? 'selected' : ''}`);
  });
  fill('#operations', rows, '.selected');
  const range = `${state.first + Math.min(shown.length, 1)} to ${state.first + shown.length}`;
  const partial = ` (this page has ${operations.length} of the run's ${columns.total} operations)`;
  $('#count').value = `${range} of ${listed.length}${operations.length < columns.total ? partial : ''}`;
}

function showSelected() {
  const it = state.selected;
  const role = data.nodes.find((node) => node.name === it.node)?.roles.findLast(([at]) => at <= it.to);
  const faults = data.faults.filter((fault) => fault.from <= it.to && fault.to >= it.from);
  const facts = [
    `${it.text}${it.key && ` on key ${it.key}`}: ${it.outcome}`,
    it.detail,
    `client ${it.client}, process ${it.process}`,
    it.node && `node ${it.node}${role ? ` (last seen as ${roleName(role)})` : ''}`,
    `invoked at ${ms(it.from)} ms, ${it.isOpen ? 'never completed' : `took ${duration(it.to - it.from)}`}`,
    ...faults.map((fault) => `during fault ${fault.label}`),
  ];
  const link = element('a', `Operation ${it.index}`, { href: `#op-${it.index}` });
  $('#selected').replaceChildren(link, `: ${facts.filter(Boolean).join('; ')}.`);
}

// Shows the log lines around these times, with the violation's operations between them.
function showLogs(times) {
  const lines = data.logs ?? [];
  const isNear = ([at]) => times.some((time) => Math.abs(at - time) <= LOG_MARGIN);
  const before = new Map();
  for (const line of lines.filter((it) => !isNear(it) && it[0] < Math.max(...times))) {
    before.set(line[1], [...(before.get(line[1]) ?? []).slice(-1), line]);
  }
  const ofLine = (className) => ([at, file, number, text]) =>
    [at, row([at / 1000, `${file}:${number}`, element('code', text)], className)];
  const ofOperation = (it) =>
    [it.to, row([ms(it.to), `client ${it.client} on ${it.node}`, `${it.text}: ${it.outcome}`], 'bad-row')];
  const rows = [...[...before.values()].flat().map(ofLine('muted')), ...lines.filter(isNear).map(ofLine(''))];
  $('#logs').hidden = rows.length === 0;
  rows.push(...(state.violation?.operations ?? []).map(ofOperation));
  fill('#logs', rows.sort(([a], [b]) => a - b).map(([, it]) => it), '.bad-row');
}

function showView() {
  $('#view').value = `${ms(state.from)} to ${ms(state.to)} ms`;
  if (!data.capture) return;
  const [from, to] = [state.from, state.to].map((it) => ((data.capture.zero + it) / 1e6).toFixed(6));
  const filter = element('code', `frame.time_epoch >= ${from} && frame.time_epoch <= ${to}`);
  $('#capture').replaceChildren(`Wireshark's filter for this time in ${data.capture.file}: `, filter);
  $('#capture').hidden = false;
}
