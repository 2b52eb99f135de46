// The tables and sentences. Data only ever becomes text nodes.

const ROWS = 60;
const LOG_ROWS = 300;
const FILTERS = ['key', 'process', 'node', 'outcome'];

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

const range = (first, shown, all) => `${first + Math.min(shown.length, 1)} to ${first + shown.length} of ${all.length}`;

const tint = (operation) => (state.violation.suspects.includes(operation) ? 'bad-row' : 'marked');

const isWrite = ({ text, outcome }) => outcome !== 'fail' && !/^(read|get)\b| → false$/.test(text);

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
    const cells = [link, ms(it.from), it.isOpen ? '?' : ms(it.to), it.process, it.node, it.key];
    cells.push(element('code', it.text), it.outcome, violation?.order.get(it.index) ?? '');
    cells.push(note ?? [it.kind === 'final' && 'final read', it.detail].filter(Boolean).join('; '));
    return row(cells, `${note ? tint(it) : ''} ${it === selected ? 'selected' : ''}`);
  });
  fill('#operations', rows, '.selected');
  const partial = ` (this page has ${operations.length} of the run's ${columns.total} operations)`;
  $('#count').value = `${range(state.first, shown, listed)}${operations.length < columns.total ? partial : ''}`;
}

function showSelected() {
  const it = state.selected;
  // A node has a lane for each Raft group, and nothing tells which of them has the key.
  const lanes = data.nodes.filter((node) => node.name === it.node);
  const role = lanes.length === 1 && lanes[0].roles.findLast(([at]) => at <= it.to);
  const faults = data.faults.filter((fault) => fault.from <= it.to && fault.to >= it.from);
  const facts = [
    `${it.text}${it.key && ` on key ${it.key}`}: ${it.outcome}`,
    it.detail,
    `process ${it.process}`,
    it.node && `node ${it.node}${role && role[1] !== 'unknown' ? ` (last seen as ${roleName(role)})` : ''}`,
    `invoked at ${ms(it.from)} ms, ${it.isOpen ? 'never completed' : `took ${duration(it.to - it.from)}`}`,
    ...faults.map((fault) => `during fault ${fault.label}`),
  ];
  const link = element('a', `Operation ${it.index}`, { href: `#op-${it.index}` });
  $('#selected').replaceChildren(link, `: ${facts.filter(Boolean).join('; ')}.`);
}

// Shows the log lines that pass the filters, from `first` on or else around the violation.
function showLogs(first) {
  if (!data.logs?.lines.length) return;
  const { files, lines, total } = data.logs;
  const [wanted, file] = [$('#log-search').value.toLowerCase(), $('#log-file').value];
  const passes = (line) => (!file || files[line[1]][0] === file) && line[3].toLowerCase().includes(wanted);
  const found = lines.filter(passes);
  const focus = state.violation?.story?.[1] ?? data.focus ?? END;
  const nearest = search(found, ([at]) => at <= focus);
  state.firstLine = Math.max(Math.min(first ?? nearest - (2 * LOG_ROWS) / 3, found.length - LOG_ROWS), 0);
  const shown = found.slice(state.firstLine, state.firstLine + LOG_ROWS);
  const ofLine = (line) => {
    const [at, place, number, text] = line;
    // Browsers scroll to such a text fragment. They take a hyphen for syntax.
    const fragment = encodeURIComponent(text.trim().toWellFormed?.() ?? '').replaceAll('-', '%2D');
    const link = element('a', `${files[place][0]}:${number}`, { href: `${files[place][1]}#:~:text=${fragment}` });
    return [at, row([at / 1000, link, element('code', text)], line === found[nearest - 1] ? 'nearest' : '')];
  };
  const ofOperation = (it) =>
    [it.to, row([ms(it.to), `process ${it.process} on ${it.node}`, `${it.text}: ${it.outcome}`], tint(it))];
  const [from, to] = [found[state.firstLine - 1]?.[0] ?? 0, found[state.firstLine + LOG_ROWS]?.[0] ?? END];
  const between = wanted ? [] : (state.violation?.operations ?? []).filter((it) => it.to >= from && it.to <= to);
  const rows = [...shown.map(ofLine), ...between.map(ofOperation)];
  $('#logs').hidden = false;
  fill('#logs', rows.sort(([a], [b]) => a - b).map(([, it]) => it), '.nearest');
  const partial = ` (this page has ${lines.length} of the logs' ${total} lines; the files have the others)`;
  $('#log-count').value = `${range(state.firstLine, shown, found)}${lines.length < total ? partial : ''}`;
}

function showView() {
  $('#view').value = `${ms(state.from)} to ${ms(state.to)} ms`;
  if (!data.capture) return;
  const [from, to] = [state.from, state.to].map((it) => ((data.capture.zero + it) / 1e6).toFixed(6));
  const filter = element('code', `frame.time_epoch >= ${from} && frame.time_epoch <= ${to}`);
  $('#capture').replaceChildren(`Wireshark's filter for this time in ${data.capture.file}: `, filter);
  $('#capture').hidden = false;
}
