// Shows the shards: the map of the key space, the chosen shard and the table.
import {$, dot, el, fill, nodeHue, styled} from './dom.js';
import {browseBetween} from './keys.js';
import {about, bytes, count, figure, several, sum} from './units.js';

const LISTED = 8;
const TROUBLES = ['', 'degraded', 'not writable', 'not served'];
/** A bar is full at the load of the busiest shard, but not below this many operations a second. */
const LEAST_FULL_LOAD = 100;
const LABEL_PIXELS = 70;
/** With more shards the tiles are too small for text, so each row shows its first key. */
const MANY = 60;

let shards = [];
let chosen;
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

$('#map').onpointerover = event => { pointedAt = shardAt(event); drawChosen(); };
$('#map').onpointerleave = () => { pointedAt = undefined; drawChosen(); };
$('#map').onclick = $('#shards').onclick = event => { chosen = shardAt(event); showShards(shards); };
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
  rows.forEach((row, r) => {
    const pixelsPerWeight = width / sum(row.map(({weight}) => weight));
    let left = 0;
    for (const {shard, weight} of row) {
      if (!gone.delete(shard.id)) tiles.set(shard.id, $('#map').appendChild(el('div', el('i'), el('div'))));
      const tile = tiles.get(shard.id);
      const pixels = weight * pixelsPerWeight;
      const isLabelled = hasLabels && pixels > 64;
      tile.dataset.shard = shard.id;
      tile.className = `tile ${tone(shard)}${isLabelled ? ' labelled' : ''}${`${shard.id}` === chosen ? ' chosen' : ''}`;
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
  const at = shards.findIndex(({id}) => `${id}` === (pointedAt ?? chosen));
  const shard = shards[at];
  if (!shard) return fill($('#chosen'), [el('span.soft', 'Point at a shard to see more. Click it to reach its keys.')]);
  const browse = el('button', 'Browse its keys');
  browse.dataset.shard = shard.id;
  browse.onclick = () => browseBetween(shard.start, shards[at + 1]?.start ?? '');
  fill($('#chosen'), [
    el('b', `Shard ${shard.id}`), el('code', start(shard), el('span.soft', ' to '), shards[at + 1]?.start ?? '(last key)'),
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
  fill($('#shards tbody'), (listsAll ? sorted : sorted.slice(0, LISTED)).map(shard => {
    const row = el('tr',
      el('td', shard.id), el('td.wide', el('code', start(shard))), el('td.leader', leader(shard)),
      el('td', ...replicas(shard)), el('td.number', size(shard)), el('td.number', load(shard)),
      el('td', state(shard)));
    row.dataset.shard = shard.id;
    return row;
  }));
  $('#all-shards').hidden = shards.length <= LISTED;
  $('#all-shards').textContent = listsAll ? `Only ${LISTED}` : `All ${several(shards.length, 'shard')}`;
}
