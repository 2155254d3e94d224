// Shows keys and values. They arrive escaped, as `cairn scan` prints them in a terminal.
import {el} from './dom.js';

/** A key with more characters is shortened to its beginning, its end, and the places where it differs from others. */
const LONGEST = 120;
const [HEAD, TAIL, BEFORE_DIFFERENCE, AFTER_DIFFERENCE] = [48, 24, 8, 16];

const ellipsis = () => el('span.escape', '…');

/** Colours the escapes. In a block, an escaped line feed also ends the line. */
export function text(tag, escaped, isCut) {
  const element = el(tag);
  escaped.split(/((?:\\x..|\\u....|\\[^n])+|\\n)/).forEach((part, i) => {
    element.append(i % 2 === 0 ? part : el('span.escape', part, tag === 'pre' && part === '\\n' && el('br')));
  });
  if (isCut) element.append(ellipsis());
  return element;
}

/** Returns an element for each key of a list. No two of them read the same, however long the keys are. */
export function distinct(keys) {
  if (keys.every(key => key.length <= LONGEST)) return keys.map(key => text('code.key', key));
  // An escape counts as one character, so that none is cut.
  const all = keys.map(key => key.match(/\\x..|\\u....|\\.|./gsu) ?? []);
  return all.map((own, i) => (own.length <= LONGEST ? text('code.key', keys[i]) : shortened(own, all)));
}

function shortened(own, all) {
  const kept = [[0, HEAD], [own.length - TAIL, own.length]];
  for (const other of all.filter(characters => characters !== own)) {
    const difference = own.findIndex((character, i) => character !== other[i]);
    if (difference >= 0) kept.push([difference - BEFORE_DIFFERENCE, difference + AFTER_DIFFERENCE]);
  }
  const element = el('code.key');
  let shown = 0;
  for (const [start, end] of kept.sort(([a], [b]) => a - b)) {
    if (start > shown) element.append(el('span.escape', `…${start - shown}\u00a0more…`));
    element.append(...text('code', own.slice(Math.max(start, shown), end).join('')).childNodes);
    shown = Math.max(shown, end);
  }
  return element;
}
