// Draws the three charts of the last minutes.
import {$, dot, el, fill} from './dom.js';
import {clock, count, latency, short} from './units.js';

const SHORTEST_MILLIS = 30_000;
const LONGEST_MILLIS = 300_000;
/** Points that are further apart are not joined: the page was hidden, or no node answered. */
const GAP_MILLIS = 15_000;
/** How far an arrow key moves the pointer. */
const KEY_PIXELS = 10;
const [LEFT, TOP, BOTTOM] = [46, 12, 102];

const CHARTS = [
  {
    figure: $('#rates'), least: 10, axis: short, format: rate => count(Math.ceil(rate)),
    lines: [['writes', 'writes', 'var(--c0)'], ['reads', 'reads', 'var(--c1)'], ['refused', 'refused', 'var(--bad)']],
  },
  {
    figure: $('#latency'), least: 1, axis: latency, format: latency,
    lines: [['writeMillis', 'writes', 'var(--c0)'], ['readMillis', 'reads', 'var(--c1)']],
  },
  {
    figure: $('#lag'), least: 100, axis: latency, format: latency, isOfShards: true,
    lines: [['lag', 'slowest follower', 'var(--c2)']],
  },
];

let points = [];

for (const chart of CHARTS) {
  chart.note = chart.figure.querySelector('h2').appendChild(el('small'));
  chart.legend = chart.figure.firstElementChild.appendChild(el('div.legend'));
  chart.plot = chart.figure.appendChild(svg('svg', {'aria-hidden': true}));
  chart.plot.onpointermove = event => draw(Object.assign(chart, {pointer: event.offsetX}));
  chart.plot.onpointerleave = () => draw(Object.assign(chart, {pointer: undefined}));
  chart.figure.tabIndex = 0;
  chart.figure.onkeydown = ({key}) => {
    const step = {ArrowLeft: -KEY_PIXELS, ArrowRight: KEY_PIXELS}[key];
    const right = chart.plot.clientWidth;
    if (step) draw(Object.assign(chart, {pointer: Math.min(right, Math.max(LEFT, (chart.pointer ?? right) + step))}));
  };
  chart.figure.onblur = chart.plot.onpointerleave;
  new ResizeObserver(() => draw(chart)).observe(chart.figure);
}

export function addPoint(point) {
  const time = Date.now();
  points = [...points.filter(old => old.time >= time - LONGEST_MILLIS), {...point, time}];
  CHARTS.forEach(draw);
}

function draw({plot, legend, note, lines, least, axis, format, isOfShards, pointer}) {
  if (points.length === 0) return;
  const right = plot.clientWidth - 2;
  const end = points.at(-1).time;
  const span = Math.max(SHORTEST_MILLIS, end - points[0].time);
  const top = roundUp(Math.max(least, ...points.flatMap(point => lines.map(([field]) => point[field] ?? 0))));
  const x = point => right - (end - point.time) / span * (right - LEFT);
  const y = value => BOTTOM - value / top * (BOTTOM - TOP);
  const shown = points.find(point => x(point) >= pointer) ?? points.at(-1);

  const parts = [0, top / 2, top].flatMap(value => [
    svg('line', {x1: LEFT, x2: right, y1: y(value), y2: y(value)}),
    svg('text', {x: LEFT - 7, y: y(value) + 3.5, 'text-anchor': 'end'}, value === 0 ? '0' : axis(value)),
  ]);
  parts.push(
    svg('text', {x: LEFT, y: BOTTOM + 16}, clock(end - span)),
    svg('text', {x: right, y: BOTTOM + 16, 'text-anchor': 'end'}, clock(shown.time)));
  for (const [field, , hue] of lines) {
    if (field === 'refused' && !points.some(point => point.refused > 0)) continue;
    const group = svg('g', {});
    group.style.setProperty('--hue', hue);
    for (const run of runs(field)) {
      const path = `M${run.map(point => `${x(point).toFixed(1)},${y(point[field]).toFixed(1)}`).join('L')}h0`;
      group.append(
        svg('path', {class: 'area', d: `${path}V${BOTTOM}H${x(run[0])}Z`}), svg('path', {class: 'curve', d: path}));
    }
    parts.push(group);
  }
  if (pointer !== undefined) parts.push(svg('line', {class: 'pointer', x1: x(shown), x2: x(shown), y1: TOP, y2: BOTTOM}));
  plot.replaceChildren(...parts);
  const answers = shown.ofNode.size;
  const none = isOfShards || answers === 0 ? 'unknown' : '–';
  const value = field =>
    (shown[field] === undefined ? none : `${shown.lowerBounds.has(field) ? 'over ' : ''}${format(shown[field])}`);
  fill(legend, lines.map(([field, name, hue]) => dot(hue, name, el('b', value(field)))));
  const isPartial = !isOfShards && answers > 0 && answers < shown.nodes;
  note.textContent = isPartial ? `on ${answers} of ${shown.nodes} nodes` : '';
}

/** Returns the stretches of points in which a value is known. */
function runs(field) {
  const all = [];
  points.forEach((point, i) => {
    if (point[field] === undefined) return;
    if (points[i - 1]?.[field] === undefined || point.time - points[i - 1].time > GAP_MILLIS) all.push([]);
    all.at(-1).push(point);
  });
  return all;
}

/** Returns a round number whose half is round too. */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 3, 4, 6, 8, 10].find(step => step * power >= value);
}

function svg(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}
