// The busiest keys, prefixes and callers, as `cairn top -o json` reports them. The nodes sample only on request.
import {$, ask, el, enable, onPress} from './dom.js';
import {text} from './text.js';
import {bytes, dateAndTime, several, short} from './units.js';

let isForgotten = false;

onPress($('#sample'), async () => {
  enable($('#sample'), false);
  isForgotten = false;
  $('#busiest').replaceChildren();
  note('', 'Sampling…');
  try {
    const {nodes, missing, reads, writes} = await ask('top');
    if (isForgotten) return;
    $('#busiest').replaceChildren(table('Reads', reads), table('Writes', writes));
    note(missing.length > 0 ? 'warn' : '',
      [`Sampled ${several(nodes.length, 'node')} at ${dateAndTime(Date.now())}.`, ...missing.map(node => node.reason)]
        .join(' '));
  } catch (failure) {
    note('bad', failure.message);
  } finally {
    enable($('#sample'), true);
  }
});

/** Removes the sample from the page, also one that is on its way. */
export function forgetSample() {
  isForgotten = true;
  $('#busiest').replaceChildren();
  note('', '');
}

function note(tone, sentences) {
  $('#top-note').className = tone;
  $('#top-note').textContent = sentences;
}

function table(title, all) {
  const share = (part, whole) => el('span.soft', `${whole > 0 ? Math.round(100 * part / whole) : 0} %`);
  const row = ({kind, name, isCut, callsPerSecond, bytesPerSecond}) => el('tr',
    el('td.soft', kind), el('td', name === '' ? '(from the first key)' : text('code', name, isCut)),
    el('td.number', short(callsPerSecond), ' ', share(callsPerSecond, all.callsPerSecond)),
    el('td.number', bytes(bytesPerSecond), ' ', share(bytesPerSecond, all.bytesPerSecond)));
  return el('table',
    el('thead', el('tr', el('th', el('h3', title)), el('th'),
      el('th.number', `${short(all.callsPerSecond)} calls/s`), el('th.number', `${bytes(all.bytesPerSecond)}/s`))),
    el('tbody', ...all.busiest.map(row)));
}
