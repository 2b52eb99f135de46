// What mouse, keys and links do, and the first view.

let isDrawing = false;

function redraw() {
  if (isDrawing) return;
  isDrawing = true;
  requestAnimationFrame(() => {
    isDrawing = false;
    drawPlots();
  });
}

function view(from, to) {
  const span = Math.min(Math.max(to - from, columns.unit_ns / 100), END);
  state.from = Math.min(Math.max(from, 0), END - span);
  state.to = state.from + span;
  showView();
  redraw();
}

function zoom(factor, centre) {
  centre ??= state.selected && isVisible(state.selected) ? state.selected.to : (state.from + state.to) / 2;
  view(centre - (centre - state.from) * factor, centre + (state.to - centre) * factor);
}

function move(share) {
  const step = (state.to - state.from) * share;
  view(state.from + step, state.to + step);
}

const viewAround = (from, to, margin) => view(from - margin, to + margin);

function select(operation) {
  if (!operation) return;
  state.selected = operation;
  if (state.listed[selectedPosition()] !== operation) {
    for (const name of FILTERS) $(`#filter-${name}`).value = name === 'key' ? operation.key : '';
    $('#filter-writes').checked = false;
  }
  if (!isVisible(operation)) viewAround(operation.from, operation.from, (state.to - state.from) / 2);
  applyFilters();
  showSelected();
  redraw();
}

// Shows a violation with its key's history. One without operations opens on the time in which it came about.
function showViolation(number) {
  const violation = violations.at(number % violations.length);
  state.violation = violation;
  violations.forEach((it, at) => ($('#violations').children[at].ariaPressed = it === violation));
  violations.forEach((it, at) => ($('#violation').children[at].hidden = it !== violation));
  const [from, to] = violation?.story ?? data.onset;
  viewAround(from, to, violation?.story ? (to - from) / 8 : 1e6);
  showLogs();
  const shown = violation?.suspects[0] ?? violation?.operations.at(-1);
  for (const name of FILTERS) $(`#filter-${name}`).value = name === 'key' ? (shown?.key ?? '') : '';
  select(shown);
}

function viewOperations() {
  const times = state.violation.operations.flatMap((it) => (it.outcome === 'ok' ? [it.from, it.to] : [it.from]));
  const [from, to] = [Math.min(...times), Math.max(...times)];
  if (times.length) viewAround(from, to, (to - from) / 2);
}

function stepViolation(step) {
  if (data.focus !== null) showViolation(violations.indexOf(state.violation) + step);
}

function followLink() {
  const operation = byIndex(Number(/^#op-(\d+)$/.exec(location.hash)?.[1]));
  if (!operation) return;
  select(operation);
  viewAround(operation.from, operation.to, 4 * (operation.to - operation.from));
  $('#selected').scrollIntoView({ block: 'center' });
}

function listenTo(plot) {
  const { canvas } = plot;
  let pressedAt;
  const release = () => ([pressedAt, plot.dragged] = []);
  canvas.onpointerdown = (event) => {
    pressedAt = event.offsetX;
    canvas.setPointerCapture(event.pointerId);
  };
  canvas.onpointermove = ({ offsetX: x, offsetY: y }) => {
    if (pressedAt === undefined) canvas.title = (plot.pen && operationAt(plot, x, y)?.text) ?? '';
    else if (Math.abs(x - pressedAt) > 4) {
      plot.dragged = { from: plot.pen.time(Math.min(x, pressedAt)), to: plot.pen.time(Math.max(x, pressedAt)) };
      redraw();
    }
  };
  canvas.onpointercancel = release;
  canvas.onpointerup = (event) => {
    if (plot.dragged) view(plot.dragged.from, plot.dragged.to);
    else select(operationAt(plot, event.offsetX, event.offsetY));
    release();
  };
  canvas.onwheel = (event) => {
    // Until a plot has the focus, the wheel scrolls the page.
    if (document.activeElement !== canvas && !event.ctrlKey) return;
    event.preventDefault();
    zoom(1.3 ** Math.sign(event.deltaY), plot.pen.time(event.offsetX));
  };
}

const KEYS = {
  '+': () => zoom(0.5),
  '=': () => zoom(0.5),
  '-': () => zoom(2),
  0: () => view(0, END),
  ArrowLeft: () => move(-0.25),
  ArrowRight: () => move(0.25),
  n: () => stepViolation(1),
  p: () => stepViolation(-1),
  j: () => select(state.listed[selectedPosition() + (state.selected ? 1 : 0)]),
  k: () => select(state.listed[selectedPosition() - 1]),
};

function onKey(event) {
  const fields = 'select, textarea, [type=search]';
  const isTaken = event.target.matches(event.key.startsWith('Arrow') ? `${fields}, .scroll, [type=radio]` : fields);
  if (isTaken || event.ctrlKey || event.metaKey || event.altKey || !KEYS[event.key]) return;
  event.preventDefault();
  KEYS[event.key]();
}

async function copyIssue() {
  try {
    await navigator.clipboard.writeText($('#issue textarea').value);
    $('#copied').value = 'Copied.';
  } catch {
    $('#issue').open = true;
    $('#issue textarea').select();
    $('#copied').value = 'The browser refused. Copy the selected text.';
  }
}

const BUTTONS = {
  'zoom-in': KEYS['+'],
  'zoom-out': KEYS['-'],
  'zoom-all': KEYS[0],
  jump: () => stepViolation(0),
  closer: viewOperations,
  'log-earlier': () => showLogs(state.firstLine - LOG_ROWS),
  'log-later': () => showLogs(state.firstLine + LOG_ROWS),
  earlier: () => showOperations(state.first - ROWS),
  later: () => showOperations(state.first + ROWS),
  copy: copyIssue,
};

function start() {
  $('#explorer').hidden = false;
  for (const name of FILTERS) {
    $(`#filter-${name}`).append(new Option('all', ''));
    for (const value of distinct(name)) $(`#filter-${name}`).append(new Option(value, value));
  }
  $('#operations .controls').onchange = applyFilters;
  const files = (data.logs?.files ?? []).map(([name]) => name).sort();
  $('#log-file').append(new Option('all', ''), ...files.map((name) => new Option(name)));
  $('#logs .controls').oninput = () => showLogs();
  $('#final').hidden = !data.ending;
  violations.forEach((it, at) => {
    $('#violations').append(element('button', it.key ?? at + 1, { onclick: () => showViolation(at) }));
  });
  for (const [id, act] of Object.entries(BUTTONS)) $(`#${id}`)?.addEventListener('click', act);
  if (data.gap) {
    const [from, to] = data.gap;
    const show = element('button', 'Show', { onclick: () => viewAround(from, to, (to - from) / 2) });
    $('#gap').append(`The longest time without an acknowledgement is ${duration(to - from)}, from ${duration(from)} on. `, show);
  }
  plots.forEach(listenTo);
  addEventListener('keydown', onKey);
  addEventListener('hashchange', followLink);
  addEventListener('resize', redraw);
  for (const medium of ['print', '(prefers-color-scheme: dark)']) matchMedia(medium).onchange = drawPlots;
  view(0, END);
  if (data.focus === null) showLogs();
  else showViolation(0);
  if (!state.selected) showOperations();
  drawPlots();
  followLink();
}

start();
