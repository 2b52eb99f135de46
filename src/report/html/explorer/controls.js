// What mouse, keys and links do. Each changes the address, and the page shows what that holds.

let isDrawing = false;

function redraw() {
  if (isDrawing) return;
  isDrawing = true;
  requestAnimationFrame(() => {
    isDrawing = false;
    drawPlots();
  });
}

// Makes the controls, tables and plots agree with a view.
function show(view) {
  const [from, to] = [view.from * UNIT || 0, view.to * UNIT || END].map(clamp);
  Object.assign(state, from < to ? { from, to } : { from: START, to: END });
  Object.assign(state, { view, violation: violations[view.violation - 1], selected: view.op && byEvent(Number(view.op)) });
  for (const control of document.querySelectorAll('#explorer [name]')) {
    const value = view[control.name] ?? '';
    if (control.type === 'checkbox') control.checked = Boolean(value);
    else if (control.value !== value) control.value = value;
  }
  violations.forEach((it, at) => ($('#violations').children[at].ariaPressed = it === state.violation));
  violations.forEach((it, at) => ($('#violation').children[at].hidden = it !== state.violation));
  for (const part of [showRange, showSelected, showOperations, showLogs, redraw]) part();
}

// The fields whose change ends the paging of each table.
const RESETS = { row: ['from', 'op', ...FILTERS], line: ['from', 'search', 'file'] };
let lastGesture, delayed;

// Changes the view and its address. For the Back button, the changes of one gesture count as one.
function go(changes, gesture) {
  const resets = Object.keys(RESETS).filter((field) => RESETS[field].some((it) => it in changes));
  const address = addressOf({ from: 0, ...state.view, ...Object.fromEntries(resets.map((it) => [it, ''])), ...changes });
  const replace = () => history.replaceState('seen', '', address);
  clearTimeout(delayed);
  if (!gesture || gesture !== lastGesture) history.pushState('seen', '', address);
  // Browsers refuse to change the address as often as a wheel turns or a key repeats.
  else if (gesture === 'held') delayed = setTimeout(replace, 150);
  else replace();
  lastGesture = gesture;
  show(viewAt(address));
}

// Shows the view of the address. A link that was not followed before also scrolls to it.
function arrive(event) {
  clearTimeout(delayed);
  lastGesture = undefined;
  show(viewAt(location.hash));
  // The plots must have their height before the page scrolls.
  drawPlots();
  if (history.state || !/^#op-|=/.test(location.hash)) return;
  history.replaceState('seen', '');
  if (location.hash.startsWith('#op-')) $('#selected').scrollIntoView({ block: 'center' });
  // The links of the table leave the page where it is.
  else if (!event) $('#explorer').scrollIntoView();
}

// The functions from here on return changes of the view.
const UNFILTERED = Object.fromEntries(FILTERS.map((it) => [it, '']));

function zoom(factor, centre) {
  centre ??= state.selected && isVisible(state.selected) ? Math.min(state.selected.to, state.to) : (state.from + state.to) / 2;
  return range(centre - (centre - state.from) * factor, centre + (state.to - centre) * factor);
}

function move(share) {
  const step = (state.to - state.from) * share;
  return range(state.from + step, state.to + step);
}

function selecting(operation) {
  if (!operation) return;
  return {
    ...(filter()(operation) ? {} : UNFILTERED),
    ...(isVisible(operation) ? {} : range(operation.from, operation.from, (state.to - state.from) / 2)),
    ...(violations[operation.violation] && { violation: operation.violation + 1 }),
    op: operation.index,
  };
}

// Selects the neighbour of the selected operation. If that is out of sight, it starts in the visible range.
function stepOperation(step) {
  const { selected } = state;
  const listed = operations.filter(filter());
  const isNext = selected && isVisible(selected) ? (it) => step * (it.index - selected.index) > 0 : isVisible;
  return selecting(step > 0 ? listed.find(isNext) : listed.findLast(isNext));
}

const toViolation = (number) => ({ ...UNFILTERED, ...viewOfViolation(number) });

function stepViolation(step) {
  const [count, current] = [violations.length || 1, violations.indexOf(state.violation)];
  if (data.focus !== null) return toViolation(current < 0 ? 0 : (current + step + count) % count);
}

function closer() {
  const own = (state.violation ?? violations[0]).operations;
  const times = own.flatMap((it) => (it.outcome === 'ok' ? [it.from, it.to] : [it.from]));
  const [from, to] = [Math.min(...times), Math.max(...times)];
  if (times.length) return range(from, to, (to - from) / 2);
}

const attempt = (changes, gesture) => changes && go(changes, gesture);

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
    const { dragged } = plot;
    attempt(dragged ? range(dragged.from, dragged.to) : selecting(operationAt(plot, event.offsetX, event.offsetY)));
    release();
  };
  canvas.onwheel = (event) => {
    // Until a plot has the focus, the wheel scrolls the page.
    if (document.activeElement !== canvas && !event.ctrlKey) return;
    event.preventDefault();
    go(zoom(1.3 ** Math.sign(event.deltaY), plot.pen.time(event.offsetX)), 'held');
  };
}

const KEYS = {
  '+': () => zoom(0.5),
  '=': () => zoom(0.5),
  '-': () => zoom(2),
  0: () => range(START, END),
  ArrowLeft: () => move(-0.25),
  ArrowRight: () => move(0.25),
  n: () => stepViolation(1),
  p: () => stepViolation(-1),
  j: () => stepOperation(1),
  k: () => stepOperation(-1),
};

function onKey(event) {
  const fields = 'select, textarea, [type=search]';
  const isTaken = event.target.matches(event.key.startsWith('Arrow') ? `${fields}, .scroll, [type=radio]` : fields);
  if (isTaken || event.ctrlKey || event.metaKey || event.altKey || !KEYS[event.key]) return;
  event.preventDefault();
  attempt(KEYS[event.key](), event.repeat && 'held');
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
  closer,
};

function start() {
  $('#explorer').hidden = false;
  const choices = { node: distinct('node'), outcome: OUTCOMES, file: (data.logs?.files ?? []).map(([name]) => name) };
  for (const [name, values] of Object.entries(choices)) {
    const options = [...values].filter(Boolean).sort().map((it) => new Option(it, it));
    $(`select[name=${name}]`)?.append(new Option('all', ''), ...options);
  }
  $('#explorer').onsubmit = (event) => event.preventDefault();
  $('#explorer').oninput = ({ target: { name, type, value, checked } }) =>
    go({ [name]: type === 'checkbox' ? checked : value }, type === 'search' && name);
  $('#final').hidden = !data.ending;
  violations.forEach((it, at) => {
    $('#violations').append(element('button', it.key ?? at + 1, { onclick: () => go(toViolation(at)) }));
  });
  for (const [id, changes] of Object.entries(BUTTONS)) $(`#${id}`)?.addEventListener('click', () => attempt(changes()));
  if (data.gap) {
    const [from, to] = data.gap;
    const onclick = () => go({ ...UNFILTERED, search: '', file: '', op: '', ...range(from, to) });
    $('#gap').append(`The longest time without an acknowledgement is ${duration(to - from)}, from ${moment(from)} on. `);
    $('#gap').append(element('button', 'Show', { onclick }));
  }
  plots.forEach(listenTo);
  addEventListener('keydown', onKey);
  addEventListener('popstate', arrive);
  addEventListener('resize', redraw);
  for (const medium of ['print', '(prefers-color-scheme: dark)']) matchMedia(medium).onchange = drawPlots;
  arrive();
}

if ($('#copy')) Object.assign($('#copy'), { hidden: false, onclick: copyIssue });
if (data) start();
