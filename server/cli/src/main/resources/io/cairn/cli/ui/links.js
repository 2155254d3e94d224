// Shows the round trips between the nodes as a matrix.
import {$, el, fill} from './dom.js';

/** With more nodes a cell has room only for a number. */
const FEW = 8;
const TONES = {UP: 'good', DOWN: 'soft', SLOW: 'warn', LOSSY: 'warn', BROKEN: 'bad'};

export function showLinks(nodes, links) {
  const isDense = nodes.length > FEW;
  const byEnds = new Map(links.map(link => [`${link.from} ${link.to}`, link]));
  const heading = (side, {id}) => el('th', isDense ? id : `${side} node ${id}`);
  const cell = (link, isOwn) => (!link ? el('td.soft', isOwn ? '' : isDense ? '?' : 'unknown') : Object.assign(
    el(`td.${link.quality === 'UP' && link.micros === 0 ? 'soft' : TONES[link.quality]}`,
      isDense ? brief(link) : link.text),
    {title: `From node ${link.from} to node ${link.to}: ${link.text}`}));
  $('#links').hidden = links.length === 0;
  $('#links').classList.toggle('dense', isDense);
  fill($('#links thead'), [el('tr', el('th'), ...nodes.map(to => heading('to', to)))]);
  fill($('#links tbody'), nodes.map(from =>
    el('tr', heading('from', from), ...nodes.map(to => cell(byEnds.get(`${from.id} ${to.id}`), from === to)))));
}

function brief({quality, micros}) {
  if (quality === 'BROKEN') return '×';
  return micros === 0 || quality === 'DOWN' ? '–' : (micros / 1000).toFixed(micros < 9950 ? 1 : 0);
}
