// Shows the shards: the map of the key space, the chosen shard and the table.
import {$, dot, el, fill, nodeHue, styled} from './dom.js';
import {browseBetween} from './keys.js';
import {distinct} from './text.js';
import {about, bytes, count, figure, several, sum} from './units.js';
import {go, onChange, view} from './view.js';

const LISTED = 8;
const TROUBLES = ['', 'degraded', 'not writable', 'not served'];
/** A bar is full at the load of the busiest shard, but not below this many operations a second. */
const LEAST_FULL_LOAD = 100;
const LABEL_PIXELS = 70;
/** With more shards the tiles are too small for text, so each row shows its first key. */
const MANY = 60;

let shards = [];
let pointedAt;
let listsAll = false;
/** The tiles by shard. They are kept, so that their bars move smoothly. */
const tiles = new Map();

const tone = shard => ['good', 'warn', 'bad', 'bad'][TROUBLES.indexOf(shard.trouble)];
const start = shard => shard.start || '(first key)';
const isLed = shard => shard.leader !== 0 && shard.trouble !== 'not served';
const leader = shard => dot(nodeHue(isLed(shard) ? shard.leader : 0),
  shard.leader ? `Node ${shard.leader}${isLed(shard) ? '' : '?'}` : 'none');
const state = shard => el(`span.pill.${tone(shard)}`,
  shard.trouble || (shard.replicas.every(id => shard.inSync.includes(id)) ? 'in sync' : 'served'));
const size = shard => figure(shard.bytes, bytes);
const load = shard => figure(shard.load, rate => `${count(rate)}/s`);
/** Names a figure that is unknown, where no column heading does. */
const named = (name, text) => (text === 'unknown' ? `${name} unknown` : text);
const shardAt = event => event.target.closest('[data-shard]')?.dataset.shard;
const indexOf = id => shards.findIndex(shard => `${shard.id}` === id);

function choose(id) {
  pointedAt = undefined;
  go({shard: `${id ?? ''}`}, {amends: true});
}

$('#map').onpointerover = event => { pointedAt = shardAt(event); drawChosen(); };
$('#map').onpointerleave = () => { pointedAt = undefined; drawChosen(); };
$('#map').onclick = event => choose(shardAt(event));
$('#map').onkeydown = event => {
  const at = indexOf(shardAt(event));
  const next = shards[{
    ArrowLeft: at - 1, ArrowUp: at - 1, ArrowRight: at + 1, ArrowDown: at + 1, Home: 0, End: shards.length - 1,
    Enter: at, ' ': at,
  }[event.key]];
  if (!next || event.altKey || event.metaKey) return; // with those, the arrows are Back and Forward
  event.preventDefault();
  choose(next.id);
  tiles.get(next.id).focus();
};
$('#shards').onclick = event => {
  choose(shardAt(event));
  if (event.target.closest('button')) $('#chosen button').focus();
};
$('#chosen').onclick = event => {
  const at = indexOf(shardAt(event));
  if (at >= 0) browseBetween(shards[at].start, shards[at + 1]?.start ?? '');
};
onChange(['shard'], () => showShards(shards));
$('#all-shards').onclick = () => { listsAll = !listsAll; drawTable(); };
new ResizeObserver(() => requestAnimationFrame(drawMap)).observe($('#map'));

export function showShards(inKeyOrder) {
  shards = inKeyOrder;
  drawMap();
  drawChosen();
  drawTable();
  fill($('#leaders'), [...new Set(shards.map(shard => shard.leader))].sort((a, b) => a - b).map(id =>
    dot(nodeHue(id), id ? `Node ${id}` : 'No leader')));
}

/** Breaks the shards into rows of about equal weight, like words into lines. A tiny shard stays visible. */
function layOut(width) {
  const leastBytes = Math.max(1, sum(shards.map(shard => shard.bytes ?? 0)) / shards.length / 3);
  const weights = shards.map(shard => Math.max(leastBytes, shard.bytes ?? 0));
  const rowCount = Math.max(1, Math.round(Math.sqrt(shards.length * 200 / width)));
  const rows = [[]];
  let left = sum(weights);
  let filled = 0;
  shards.forEach((shard, i) => {
    if (filled > 0 && rows.length < rowCount && filled + weights[i] / 2 > left / (rowCount - rows.length + 1)) {
      rows.push([]);
      left -= filled;
      filled = 0;
    }
    rows.at(-1).push({shard, weight: weights[i]});
    filled += weights[i];
  });
  return rows;
}

function drawMap() {
  $('#row-keys').hidden = shards.length <= MANY;
  const width = Math.max(1, $('#map').clientWidth);
  const rows = layOut(width);
  const height = Math.max(22, Math.min(130, 270 / rows.length));
  const fullLoad = Math.max(LEAST_FULL_LOAD, ...shards.map(shard => shard.load ?? 0));
  const hasLabels = height > LABEL_PIXELS + 15;
  const gone = new Set(tiles.keys());
  const tabStop = shards[Math.max(0, indexOf(view.shard))];
  rows.forEach((row, r) => {
    const pixelsPerWeight = width / sum(row.map(({weight}) => weight));
    let left = 0;
    for (const {shard, weight} of row) {
      if (!gone.delete(shard.id)) tiles.set(shard.id, $('#map').appendChild(el('div', el('i'), el('div'))));
      const tile = tiles.get(shard.id);
      const pixels = weight * pixelsPerWeight;
      const isLabelled = hasLabels && pixels > 64;
      tile.dataset.shard = shard.id;
      tile.className = `tile ${tone(shard)}${isLabelled ? ' labelled' : ''}`;
      Object.assign(tile, {
        role: 'radio', ariaChecked: `${shard.id}` === view.shard, tabIndex: shard === tabStop ? 0 : -1,
        title: `Shard ${shard.id}, from ${start(shard)}`,
      });
      styled(tile, {
        '--hue': nodeHue(shard.leader),
        left: `${Math.round(left)}px`, width: `${Math.round(left + pixels) - Math.round(left)}px`,
        top: `${r * Math.round(height)}px`, height: `${Math.round(height)}px`,
      });
      const share = Math.sqrt((shard.load ?? 0) / fullLoad); // or one very busy shard would flatten all others
      tile.firstChild.style.height = `${Math.ceil(share * (height - (hasLabels ? LABEL_PIXELS : 3)))}px`;
      fill(tile.lastChild, !isLabelled ? [] : [
        el('span', start(shard)),
        el('span', `Shard ${shard.id} · `,
          isLed(shard) ? `${pixels > 170 ? 'led by ' : ''}node ${shard.leader}` : 'not served'),
        el('span', `${named('size', size(shard))} · ${named('load', load(shard))}`),
      ]);
      left += pixels;
    }
  });
  gone.forEach(id => { tiles.get(id).remove(); tiles.delete(id); });
  fill($('#row-keys'), rows.map(([first]) => styled(el('code', first ? start(first.shard) : ''),
    {'line-height': `${Math.round(height)}px`})));
  $('#map').style.height = `${rows.length * Math.round(height)}px`;
}

function drawChosen() {
  const at = indexOf(pointedAt ?? view.shard);
  const shard = shards[at];
  if (!shard) return fill($('#chosen'), [el('span.soft', 'Choose a shard, by a click or the arrow keys, to reach its keys.')]);
  const browse = el('button', 'Browse its keys');
  browse.dataset.shard = shard.id;
  const [first, end] = distinct([start(shard), shards[at + 1]?.start ?? '(last key)']);
  fill($('#chosen'), [
    el('b', `Shard ${shard.id}`), el('span.bounds', first, el('span.soft', ' to '), end),
    leader(shard), el('span', ...replicas(shard)),
    el('span.soft', [
      named('size', size(shard)), named('keys', figure(shard.keys, keys => `${about(keys)} keys`)),
      named('load', load(shard)),
    ].join(' · ')),
    state(shard), browse,
  ]);
}

function replicas(shard) {
  const chip = (id, kind) => Object.assign(
    styled(el(`span.replica.${kind}`, id), {'--hue': nodeHue(id)}), {title: `Node ${id}: ${kind}`});
  const kindOf = id => (shard.inSync.includes(id) ? 'in-sync' : shard.unknown.includes(id) ? 'unknown' : 'behind');
  return [
    ...shard.replicas.toSorted((a, b) => a - b).map(id => chip(id, kindOf(id))),
    ...shard.adding ? [chip(shard.adding, 'copying')] : [],
  ];
}

function drawTable() {
  const sorted = shards.toSorted((a, b) =>
    TROUBLES.indexOf(b.trouble) - TROUBLES.indexOf(a.trouble) || (b.load ?? 0) - (a.load ?? 0));
  const listed = listsAll ? sorted : sorted.slice(0, LISTED);
  const starts = distinct(listed.map(start));
  fill($('#shards tbody'), listed.map((shard, i) => {
    const button = Object.assign(el('button.plain', shard.id), {name: shard.id, ariaLabel: `Choose shard ${shard.id}`});
    const row = el('tr',
      el('td', button), el('td.wide', starts[i]), el('td.leader', leader(shard)),
      el('td', ...replicas(shard)), el('td.number', size(shard)), el('td.number', load(shard)),
      el('td', state(shard)));
    row.dataset.shard = shard.id;
    return row;
  }));
  $('#all-shards').hidden = shards.length <= LISTED;
  $('#all-shards').textContent = listsAll ? `Only ${LISTED}` : `All ${several(shards.length, 'shard')}`;
}
