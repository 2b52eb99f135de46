// The tables and sentences. Data only ever becomes text nodes.

const OPERATIONS = { section: '#operations', prefix: '', field: 'row', size: 60 };
const LOGS = { section: '#logs', prefix: 'log-', field: 'line', size: 300 };
const FILTERS = ['key', 'process', 'operation', 'node', 'outcome', 'writes'];
const SUGGESTIONS_MAX = 50;
// A line without a time, or from after the history, counts as of its end.
const timeOfLine = (at) => clamp(at ?? END);
const lines = (data?.logs?.lines ?? []).map(([at, file, number, text]) => {
  return { at, from: timeOfLine(at), to: timeOfLine(at), file, number, text };
});

function element(name, content, properties) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...[content].flat());
  return made;
}

const row = (cells, className) => element('tr', cells.map((it) => element('td', it)), { className });
const remark = (content) => element('tr', element('td', content, { colSpan: 10 }), { className: 'missing' });
const tint = (it) => (it.wrong ? 'bad-row' : it.note ? 'marked' : '');

// Fills a table with a page of the items in the visible range. Unless the view has a `field` that
// says where it begins, the page is around the item `anchor`. `others` has further rows, with their times.
function showPage({ section, prefix, field, size }, items, anchor, rowOf, others) {
  const listed = items.filter(isVisible);
  const wanted = Number(state.view[field] ?? listed.indexOf(anchor) - (2 * size) / 3) || 0;
  const first = Math.max(Math.min(Math.floor(wanted), listed.length - size), 0);
  const shown = listed.slice(first, first + size);
  const [earlier, later] = [items.filter((it) => it.to < state.from), items.filter((it) => it.from > state.to)];
  const [from, to] = [listed[first - 1]?.from ?? 0, listed[first + size]?.from ?? END];
  const rows = [
    ...others.filter(([it]) => isVisible(it) && it.from <= to && it.to >= from),
    ...shown.map((it) => [it, rowOf(it, first)]),
  ].sort(([a], [b]) => a.from - b.from);
  const box = $(`${section} .scroll`);
  box.querySelector('tbody').replaceChildren(...rows.map(([, it]) => it));
  // Only the table scrolls, not the page.
  box.scrollTop = (rows.find(([it]) => it === anchor)?.[1].offsetTop ?? 0) - (2 * box.clientHeight) / 3;
  const outside = earlier.length || later.length ? `; ${earlier.length} before the visible range, ${later.length} after it` : '';
  $(`#${prefix}count`).value = `${shown.length ? `${first + 1} to ${first + shown.length} of ${listed.length}` : 'none'}${outside}`;
  // Beyond the first or last page, the range moves on.
  const moved = (next) => next.length && range(next[0].from, next.at(-1).from, TICK);
  for (const [name, changes] of [
    ['earlier', first > 0 ? { [field]: Math.max(first - size, 0) } : moved(earlier.slice(-size))],
    ['later', first + size < listed.length ? { [field]: first + size } : moved(later.slice(0, size))],
  ]) {
    Object.assign($(`#${prefix}${name}`), { disabled: !changes, onclick: () => go(changes) });
  }
}

// Returns the test of the filters. A whole key or process finds only itself, and other text all that contain it.
function filter() {
  const { key, process, operation, node, outcome, writes } = state.view;
  const finds = (name, wanted) => (known[name].has(wanted) ? (it) => it === wanted : (it) => it.includes(wanted));
  const [isKey, isProcess] = [finds('key', key), finds('process', process)];
  return (it) =>
    (!key || it.keys.some(isKey)) &&
    (!process || isProcess(it.process)) &&
    (!operation || it.text.includes(operation)) &&
    (!node || it.node === node) &&
    (!outcome || it.outcome === outcome) &&
    (!writes || it.writes);
}

function showOperations() {
  for (const [name, values] of Object.entries(known)) {
    const found = [...values].filter((it) => it.includes(state.view[name] ?? '')).slice(0, SUGGESTIONS_MAX);
    $(`datalist#${name}`).replaceChildren(...found.map((it) => new Option('', it)));
  }
  const rowOf = (it, first) => {
    const link = element('a', it.index, { href: addressOf({ ...state.view, ...selecting(it), row: first }) });
    const cells = [link, figure(it.from), it.isOpen ? '?' : figure(it.to), it.process, it.node];
    cells.push(element('code', [...new Set(it.keys)].join(', ')), element('code', it.text), it.outcome);
    cells.push(it.after ?? '', [it.note, it.kind === 'final' && 'final read', it.detail].filter(Boolean).join('\n'));
    return row(cells, `${tint(it)} ${it === state.selected ? 'selected' : ''}`);
  };
  const missing = table.missing.map((it) => [it, remark(leftOut(it))]);
  showPage(OPERATIONS, operations.filter(filter()), state.selected, rowOf, missing);
}

const leftOut = ({ count, from, to }) =>
  `${count} operations from ${moment(from)} to ${moment(to)} are not on this page. The history has them.`;

function showSelected() {
  const [it, { op }] = [state.selected, state.view];
  if (!it) {
    const stretch = missingAt(Number(op));
    const why = stretch ? `This page lacks operation ${op}: ${leftOut(stretch)}` : `The history has no operation ${op}.`;
    return $('#selected').replaceChildren(op ? element('strong', why) : '');
  }
  // A node has a lane for each Raft group, and nothing tells which of them has the key.
  const lanes = data.nodes.filter((node) => node.name === it.node);
  const role = lanes.length === 1 && lanes[0].roles.findLast(([at]) => at <= it.to);
  const faults = data.faults.filter((fault) => fault.from <= it.to && fault.to >= it.from);
  const end = it.isOpen ? 'never completed' : isTimed ? `took ${duration(it.to - it.from)}` : `completed at ${moment(it.to)}`;
  const facts = [
    `${it.text}${it.keys.length === 1 ? ` on key ${it.keys[0]}` : ''}: ${it.outcome}`,
    it.note,
    it.detail,
    `process ${it.process}`,
    it.node && `node ${it.node}${role && role[1] !== 'unknown' ? ` (last seen as ${roleName(role)})` : ''}`,
    `invoked at ${moment(it.from)}, ${end}`,
    ...faults.map((fault) => `during fault ${fault.label}`),
  ];
  const link = element('a', `Operation ${it.index}`, { href: `#op-${it.index}` });
  $('#selected').replaceChildren(link, `: ${facts.filter(Boolean).join('; ')}.`);
}

// Shows the log lines that pass the filters, with the violation's operations between them.
function showLogs() {
  if (!lines.length) return;
  const { files, missing } = data.logs;
  // The page has spaces where a file has tabs.
  const wanted = (state.view.search ?? '').trim().replaceAll('\t', '    ').toLowerCase();
  const isChosen = (file) => !state.view.file || files[file][0] === state.view.file;
  const found = lines.filter((it) => isChosen(it.file) && (!wanted || it.text.toLowerCase().includes(wanted)));
  const rowOf = ({ at, file, number, text }) => {
    // Browsers scroll to such a text fragment. They take a hyphen for syntax.
    const fragment = encodeURIComponent(text.trim().toWellFormed?.() ?? '').replaceAll('-', '%2D');
    const link = element('a', `${files[file][0]}:${number}`, { href: `${files[file][1]}#:~:text=${fragment}` });
    return row([at === null ? 'after the run' : at / 1000, link, element('code', text)]);
  };
  const ofOperation = (it) => {
    const who = `process ${it.process}${it.node && ` on ${it.node}`}`;
    return [{ from: it.to, to: it.to }, row([figure(it.to), who, `${it.text}: ${it.outcome}`], tint(it))];
  };
  const ofMissing = ([from, to, file, first, last]) => {
    const link = element('a', files[file][0], { href: files[file][1] });
    return [{ from: timeOfLine(from), to: timeOfLine(to) }, remark([`Lines ${first} to ${last} are only in `, link, '.'])];
  };
  const others = missing.filter((it) => isChosen(it[2])).map(ofMissing);
  if (!wanted) others.push(...(state.violation?.operations ?? []).map(ofOperation));
  const focus = [state.selected?.to, data.focus ?? undefined].find((it) => isVisible({ from: it, to: it }));
  $('#logs').hidden = false;
  showPage(LOGS, found, found.findLast((it) => it.from <= focus), rowOf, others);
}

function showRange() {
  const [from, to] = [state.from, state.to].map(figure);
  $('#view').value = isTimed ? `${from} to ${to} ms` : `events ${from} to ${to}`;
  if (!data.capture) return;
  const [start, end] = [state.from, state.to].map((it) => ((data.capture.zero + it) / 1e6).toFixed(6));
  const filter = element('code', `frame.time_epoch >= ${start} && frame.time_epoch <= ${end}`);
  $('#capture').replaceChildren(`Wireshark's filter for this time in ${data.capture.file}: `, filter);
  $('#capture').hidden = false;
}
