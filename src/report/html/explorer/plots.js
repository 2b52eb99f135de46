// Two canvases of tracks over one shared range of time. A track has a label, a height and `draw`.

// The labels on the left grow with the names of clients and nodes, up to a third of the window.
const longestName = [...known.process, ...distinct('node')].reduce((most, it) => Math.max(most, it.length), 0);
const LEFT = Math.max(112, Math.min(64 + 7.7 * longestName, innerWidth / 3));
const LANES_MAX = 64;
const clients = [...distinct('lane')].sort((a, b) => a - b);
const kinds = [...new Set(data?.faults.map((fault) => fault.kind))];
const plots = [
  { canvas: $('#cluster'), tracks: clusterTracks },
  { canvas: $('#clients'), tracks: clientTracks },
];

// Draws in CSS pixels, with the style sheet's colours.
class Pen {
  constructor(canvas, height) {
    this.width = canvas.clientWidth;
    canvas.width = this.width * devicePixelRatio;
    canvas.height = height * devicePixelRatio;
    this.context = canvas.getContext('2d');
    this.context.scale(devicePixelRatio, devicePixelRatio);
    this.context.font = '12px system-ui, sans-serif';
    this.context.textBaseline = 'middle';
    this.style = getComputedStyle(canvas);
    this.colours = {};
  }

  x(time) {
    const share = (time - state.from) / (state.to - state.from);
    return LEFT + (this.width - LEFT) * Math.min(Math.max(share, 0), 1);
  }

  time(x) {
    return state.from + ((state.to - state.from) * (x - LEFT)) / (this.width - LEFT);
  }

  use(colour) {
    if (colour === this.colour) return;
    this.colour = colour;
    this.context.fillStyle = this.colours[colour] ??= this.style.getPropertyValue(`--${colour}`);
  }

  box(colour, x, y, width, height) {
    this.use(colour);
    this.context.fillRect(x, y, width, height);
  }

  // Writes text that stays legible on top of data.
  label(colour, text, x, y) {
    this.box('panel', x - 2, y - 7, this.context.measureText(text).width + 4, 13);
    this.text(colour, text, x, y);
  }

  // Writes as much of a text as fits.
  text(colour, text, x, y, room = this.width - x) {
    if (room < 24) return;
    const share = room / this.context.measureText(text).width;
    this.use(colour);
    this.context.fillText(share >= 1 ? text : `${text.slice(0, text.length * share - 2)}…`, x, y);
  }

  // A pixel stays free, so that neighbours do not merge.
  bar(colour, { from, to }, y, height, label, ink = 'on-bar') {
    if (!isVisible({ from, to })) return;
    const [x, width] = [this.x(from), this.x(to) - this.x(from)];
    this.box(colour, x, y, Math.max(width - 1, 1), height);
    if (label) this.text(ink, label, x + 4, y + height / 2 + 1, width - 8);
  }

  // A value is written whole or not at all, since its start may be that of another.
  operation(colour, operation, y) {
    const { from, to, text } = operation;
    const room = this.x(to) - this.x(from) - 8;
    const fits = room > 3 * text.length && this.context.measureText(text).width <= room;
    this.bar(colour, operation, y, 15, fits ? text : text.split(' ', 1)[0]);
  }
}

const colourOf = (operation) => (operation.wrong ? 'bad' : operation.kind);

// The colours of a node's state, and of its name.
const ROLES = {
  leader: ['good', 'on-bar'],
  candidate: ['muted', 'on-bar'],
  follower: ['grid', 'text'],
  'not leading': ['grid', 'text'],
  silent: ['page', 'muted'],
  down: ['fault', 'on-fault'],
  paused: ['fault', 'on-fault'],
};

function drawPlots() {
  for (const plot of plots) {
    plot.drawn = plot.tracks();
    let height = 4;
    for (const track of plot.drawn) [track.y, height] = [height, height + track.height];
    plot.pen = new Pen(plot.canvas, height + 22);
    drawAxis(plot.pen, height);
    // From the bottom, so that the lines from operations cross the nodes' lanes.
    for (const track of [...plot.drawn].reverse()) {
      plot.pen.text('text', track.label, 6, track.y + Math.min(track.height, 22) / 2, LEFT - 8);
      track.draw(plot.pen, track.y);
    }
    for (const track of plot.drawn) track.drawOver?.(plot.pen, track.y);
    if (plot.dragged) {
      plot.pen.context.globalAlpha = 0.25;
      plot.pen.bar('ok', plot.dragged, 0, height);
    }
  }
}

function drawAxis(pen, height) {
  const least = Math.max(pen.time(LEFT + 30 + 8 * figure(state.to).length) - state.from, 0.001);
  if (pen.width <= LEFT) return;
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * [1, 2, 5, 10].find((factor) => factor * power >= least);
  const digits = Math.max(0, 6 - Math.floor(Math.log10(step)));
  for (let tick = 0; tick * step <= state.to - state.from; tick++) {
    const time = (Math.ceil(state.from / step) + tick) * step;
    pen.box('grid', pen.x(time), 0, 1, height + 16);
    pen.text('muted', isTimed ? `${(time / 1e6).toFixed(digits)} s` : moment(time), pen.x(time) + 3, height + 12);
  }
}

function clusterTracks() {
  const faults = data.faults.filter(isVisible);
  const core = state.violation?.operations.slice(-16) ?? [];
  const shown = data.nodes.filter(({ name }, at) => at < 32 || core.some((it) => it.node === name));
  const nodes = shown.map((node) => nodeTrack(node, faults));
  const lanes = shown.flatMap(({ group }, at) => {
    const above = group && group !== shown[at - 1]?.group ? [headingTrack(`group ${group}`)] : [];
    return [...above, nodes[at]];
  });
  const grouped = lanes.length > nodes.length && kinds.length ? [headingTrack('faults')] : [];
  const more = (count, what) => (count > 0 ? [headingTrack(`${count} ${what} not drawn`)] : []);
  return [
    ...more(state.violation?.operations.length - core.length, 'earlier operations of the violation are'),
    ...core.map((it) => coreTrack(it, nodes)),
    ...lanes,
    ...more(data.nodes.length - shown.length, 'more nodes are'),
    ...grouped,
    ...kinds.map(faultTrack),
    ...usageTracks(),
  ];
}

function headingTrack(text) {
  return {
    label: '',
    height: 26,
    draw(pen, y) {
      pen.box('axis', 0, y + 4, pen.width, 1);
      pen.text('muted', text, 6, y + 16);
    },
  };
}

function faultTrack(kind) {
  return {
    label: kind,
    height: 20,
    draw(pen, y) {
      for (const fault of data.faults.filter((it) => it.kind === kind)) {
        pen.bar('fault', fault, y + 1, 17, fault.label, 'on-fault');
      }
    },
  };
}

// An operation of the counterexample, joined to the node that answered it.
function coreTrack(operation, nodes) {
  const colour = colourOf(operation);
  const label = [operation.text, operation.node].filter(Boolean).join(' on ');
  // Nothing tells which of a node's Raft groups answered.
  const lanes = nodes.filter((track) => track.label === operation.node);
  const node = lanes.length === 1 && lanes[0];
  return {
    label: `process ${operation.process}`,
    height: 30,
    operations: [operation],
    drawOver(pen, y) {
      const last = pen.width - pen.context.measureText(label).width - 4;
      const x = Math.max(LEFT, Math.min(pen.x(operation.from), last));
      pen.label(isVisible(operation) ? colour : 'muted', label, x, y + 8);
    },
    draw(pen, y) {
      pen.bar(colour, operation, y + 16, 9);
      if (!node || operation.to < state.from || operation.to > state.to) return;
      pen.box(colour, pen.x(operation.to) - 1, y + 16, 1, node.y - y - 16);
      pen.box(colour, pen.x(operation.to) - 4, node.y - 2, 7, 7);
    },
  };
}

function nodeTrack({ name, roles, events, failures }, faults) {
  const hits = faults.filter((it) => it.nodes.split(' ').includes(name));
  const marks = hits.filter((it) => it.mark);
  // Events stay close to their node, unless marks lie between.
  const below = marks.length || failures.length ? 36 : 22;
  return {
    label: name,
    height: below + (events.length ? 22 : 6),
    draw(pen, y) {
      pen.box('grid', LEFT, y + 10, pen.width, 1);
      roles.forEach((role, at) => {
        const span = { from: role[0], to: roles[at + 1]?.[0] ?? END };
        const [colour, ink] = ROLES[role[1]] ?? [];
        if (colour) pen.bar(colour, span, y + 2, 18, roleName(role), ink);
      });
      for (const fault of marks) pen.bar('fault', fault, y + 21, 13, fault.mark, 'on-fault');
      for (const [time, label] of failures.filter(([it]) => isVisible({ from: it, to: it }))) {
        pen.text('bad', `× ${label}`, pen.x(time) - 4, y + 28);
      }
      events.forEach(([time, label], at) => {
        if (!isVisible({ from: time, to: time })) return;
        const x = pen.x(time);
        pen.box('text', x, y + below, 1, 12);
        pen.text('muted', label, x + 3, y + below + 7, pen.x(events[at + 1]?.[0] ?? END) - x - 6);
      });
    },
  };
}

function clientTracks() {
  const visible = operations.filter(isVisible);
  const lanes = clients.slice(0, LANES_MAX).map(() => []);
  const laneOf = new Map(clients.map((client, at) => [client, lanes[at % LANES_MAX]]));
  for (const operation of visible) laneOf.get(operation.lane).push(operation);
  const buckets = summarise(visible);
  const gap = { from: data.gap?.[0], to: data.gap?.[1] };
  const missing = table.missing.filter(isVisible);
  const timed = [
    { label: 'per second', height: 110, draw: (pen, y) => drawRates(pen, y, buckets) },
    { label: 'latency', height: 110, draw: (pen, y) => drawLatencies(pen, y, buckets) },
    { label: 'longest gap', height: 24, draw: (pen, y) => pen.bar('grid', gap, y + 2, 17, 'nothing acknowledged', 'text') },
  ];
  const drawMissing = (pen, y) => missing.forEach((it) => pen.bar('final', it, y + 2, 17, `${it.count} operations are not on this page`));
  return [
    ...(isTimed ? timed : []),
    ...(data.ending ? [{ label: 'ending', height: 24, draw: drawEnding }] : []),
    ...kinds.map(faultTrack),
    ...(missing.length ? [{ label: 'left out', height: 24, draw: drawMissing }] : []),
    ...lanes.filter((lane) => lane.length).map((lane) => laneTrack(lane, missing)),
  ];
}

function drawEnding(pen, y) {
  pen.bar('grid', { from: data.ending.rest, to: data.ending.reads }, y + 2, 17, 'clients rest', 'text');
  pen.bar('final', { from: data.ending.reads, to: END }, y + 2, 17, 'final reads');
}

// Buckets of the visible time: from single operations where the page has all, else from the overview.
function summarise(visible) {
  if (table.missing.some(isVisible) || visible.length > 20000) {
    const width = (END - START) / data.overview.length;
    const bucket = ([ok, fail, info, final, median, highest], at) =>
      ({ from: START + at * width, to: START + (at + 1) * width, ok, fail, info, final, median, highest });
    return data.overview.map(bucket).filter(isVisible);
  }
  const length = Math.min(Math.max(visible.length >> 3, 20), 200);
  const width = (state.to - state.from) / length;
  const buckets = Array.from({ length }, (_, at) => {
    const from = state.from + at * width;
    return { from, to: from + width, ok: 0, fail: 0, info: 0, final: 0, latencies: [] };
  });
  for (const { from, to, outcome, kind } of visible) {
    const bucket = buckets[Math.floor((to - state.from) / width)];
    if (bucket) bucket[kind]++;
    if (outcome === 'ok') bucket?.latencies.push(to - from);
  }
  for (const bucket of buckets) {
    const sorted = bucket.latencies.sort((a, b) => a - b);
    [bucket.median, bucket.highest] = [sorted[(sorted.length - 1) >> 1], sorted.at(-1)];
  }
  return buckets;
}

function drawRates(pen, y, buckets) {
  const most = Math.max(1, ...buckets.map((it) => it.ok + it.fail + it.info + it.final));
  for (const bucket of buckets) {
    let top = y + 104;
    for (const kind of KINDS) {
      const height = (84 * bucket[kind]) / most;
      pen.bar(kind, bucket, (top -= height), height);
    }
  }
  const rate = (most * 1e6) / (buckets[0].to - buckets[0].from);
  pen.box('axis', LEFT, y + 20, pen.width, 0.5);
  pen.text('muted', `${Number(rate.toPrecision(3))}/s`, LEFT + 4, y + 11);
  (data.ending ? KINDS : OUTCOMES).forEach((kind, at) => {
    pen.text(kind, `■ ${kind === 'final' ? 'final reads' : kind}`, 6, y + 34 + 16 * at);
  });
}

function drawLatencies(pen, y, buckets) {
  const timed = buckets.filter((it) => it.median > 0);
  const low = Math.floor(Math.log10(Math.min(...timed.map((it) => it.median))));
  const high = Math.floor(Math.log10(Math.max(...timed.map((it) => it.highest)))) + 1;
  const place = (time) => y + 104 - (88 * (Math.log10(time) - low)) / (high - low);
  for (const [at, name, colour] of [[0, 'highest', 'text'], [1, 'median', 'ok']]) {
    for (const bucket of timed) pen.bar(colour, bucket, place(bucket[name]) - 1, 3);
    pen.text(colour, `■ ${name}`, 6, y + 34 + 16 * at);
  }
  for (let power = low; power <= high; power++) {
    pen.box('axis', LEFT, place(10 ** power), pen.width, 0.5);
    pen.label('text', duration(10 ** power), LEFT + 4, place(10 ** power) - 7);
  }
}

// The operations of one client. It goes on as a new process after each unknown outcome.
function laneTrack(lane, missing) {
  const isMarked = (it) => it === state.selected || it.note;
  const processes = new Set([...lane.filter(isMarked), ...lane].map((it) => it.process));
  return {
    label: `process ${[...processes].slice(0, 8).join(', ')}`,
    height: 20,
    operations: lane,
    draw(pen, y) {
      for (const stretch of missing) pen.bar('grid', stretch, y + 2, 15);
      // Of operations closer than two pixels, one of each outcome is drawn.
      const free = { ok: 0, fail: 0, info: 0, final: 0 };
      for (const operation of lane) {
        const end = pen.x(operation.to);
        if (end < free[operation.kind]) continue;
        free[operation.kind] = end + 2;
        pen.operation(operation.kind, operation, y + 2);
      }
      for (const it of lane.filter(isMarked)) {
        const x = pen.x(it.from);
        pen.box('text', x - 2, y, Math.max(pen.x(it.to) - x - 1, 1) + 4, 19);
        pen.operation(colourOf(it), it, y + 2);
      }
    },
  };
}

// Returns the operation within a few pixels of a point of a plot.
function operationAt({ drawn, pen }, x, y) {
  const lane = drawn.find((track) => y < track.y + track.height)?.operations ?? [];
  const distance = (it) => Math.max(pen.x(it.from) - x, x - pen.x(it.to), 0);
  return lane.filter((it) => distance(it) < 5).sort((a, b) => distance(a) - distance(b))[0];
}
