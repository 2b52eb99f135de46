// The tracks of what the nodes used: one for each measure, with a line for each node.
/* global data, state, LEFT */

// Red, green and yellow have their meanings, so further nodes repeat these with dashes.
const LINE_COLOURS = ['ok', 'fail', 'info', 'text', 'axis'];

// eslint-disable-next-line no-unused-vars -- plots.js calls it.
function usageTracks() {
  const measures = data.usage?.measures ?? [];
  const names = [...new Set(measures.flatMap((it) => it.lines.map(([node]) => node)))];
  return measures.length ? [legendTrack(names), ...measures.map((it) => usageTrack(it, names))] : [];
}

function stroke(pen, number, points) {
  const { context } = pen;
  pen.use(LINE_COLOURS[number % LINE_COLOURS.length]);
  [context.strokeStyle, context.lineWidth] = [context.fillStyle, 1.5];
  context.setLineDash(number < LINE_COLOURS.length ? [] : [4, 3]);
  context.beginPath();
  points.forEach((point, at) => {
    if (!point) return;
    // A sample between two gaps is a dot.
    if (!points[at - 1]) context.moveTo(point.x - 1, point.ys[0]);
    for (const y of point.ys) context.lineTo(point.x, y);
  });
  context.stroke();
}

function legendTrack(names) {
  return {
    label: 'samples',
    height: 26,
    draw(pen, y) {
      pen.box('axis', 0, y, pen.width, 1);
      let x = LEFT;
      names.forEach((name, number) => {
        stroke(pen, number, [x, x + 12].map((it) => ({ x: it, ys: [y + 12] })));
        pen.text('text', name, x + 15, y + 12);
        x += 23 + pen.context.measureText(name).width;
      });
    },
  };
}

function quantity(value, isSize) {
  const power = isSize ? Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), 4) : 0;
  return isSize ? `${Number((value / 1024 ** power).toPrecision(3))} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}` : `${value}`;
}

function usageTrack({ name, isSize, bound, lines }, names) {
  const values = lines.flatMap(([, points]) => points.filter(Boolean).flat());
  const [least, peak] = [Math.min(...values), Math.max(...values)];
  // A distant bound would flatten the lines, and so would a distant zero.
  const showsBound = bound !== null && bound <= 2 * peak;
  const low = !showsBound && least > 0.8 * peak && least < peak ? least : Math.min(0, least);
  const high = Math.max(peak, showsBound ? bound : 0, low + 1);
  const labels = [
    ['muted', `up to ${quantity(peak, isSize)}`],
    ...(low ? [['muted', `range ${quantity(peak - low, isSize)}`]] : []),
    ...(bound === null ? [] : [[peak > bound ? 'bad' : 'muted', `bound ${quantity(bound, isSize)}`]]),
  ];
  return {
    label: name,
    height: 72,
    draw(pen, y) {
      const place = (value) => y + 66 - (54 * (value - low)) / (high - low);
      const across = (time) => LEFT + ((pen.width - LEFT) * (time - state.from)) / (state.to - state.from);
      labels.forEach(([colour, text], at) => pen.text(colour, text, 6, y + 26 + 15 * at, LEFT - 8));
      pen.box('axis', 0, y + 71, pen.width, 0.5);
      if (showsBound) pen.box(peak > bound ? 'bad' : 'axis', LEFT, place(bound), pen.width, 1);
      pen.context.save();
      pen.context.beginPath();
      pen.context.rect(LEFT, y, pen.width, 72);
      pen.context.clip();
      for (const [node, points] of lines) {
        const placed = points.map((point, at) => point && { x: across(data.usage.times[at]), ys: point.map(place) });
        stroke(pen, names.indexOf(node), placed);
      }
      pen.context.restore();
      // Restoring has changed the colour.
      pen.colour = undefined;
    },
  };
}
