// The browser for keys. Keys and values arrive escaped, as `cairn scan` prints them.
import {$, ask, el, fact} from './dom.js';
import {bytes, dateAndTime, duration, moment} from './units.js';

let range = {};
/** For each page up to the one that is shown, the id of the key after which it begins. */
let pages = [''];
let lastId;
let newestRequest = 0;
let newestEntryRequest = 0;
let typing;
let countdown;

function browse(newRange) {
  clearTimeout(typing);
  range = newRange;
  pages = [''];
  showKeys();
}

export function browseBetween(from, before) {
  $('#prefix').value = '';
  browse({from, before});
  $('#browser').scrollIntoView({behavior: 'smooth'});
}

const search = () => browse({prefix: $('#prefix').value});
$('#prefix').oninput = () => { clearTimeout(typing); typing = setTimeout(search, 200); };
$('#browser form').onsubmit = event => { event.preventDefault(); search(); };
$('#next').onclick = () => { pages.push(lastId); showKeys(); };
$('#previous').onclick = () => { pages.pop(); showKeys(); };

export async function showKeys() {
  const request = ++newestRequest;
  $('#next').disabled = $('#previous').disabled = true;
  $('#keys-note').className = '';
  $('#keys-note').textContent = 'Reading…';
  $('#keys').classList.add('replaced');
  const {entries = [], more, isNarrowed, error} = await ask('keys', {...range, after: pages.at(-1)})
    .catch(failure => ({error: failure.message}));
  if (request !== newestRequest) return;
  lastId = entries.at(-1)?.id;
  $('#keys tbody').replaceChildren(...entries.map(row));
  $('#keys').classList.remove('replaced');
  $('#keys').hidden = entries.length === 0;
  $('#next').disabled = !more;
  $('#previous').disabled = pages.length === 1;
  $('#keys-note').className = error ? 'bad' : '';
  const [some, none] = isNarrowed
    ? ['Only the keys that you may read are shown.', 'There are no keys here that you may read.']
    : ['', 'There are no keys here.'];
  $('#keys-note').textContent = error ?? `${entries.length > 0 ? some : none} Read at ${dateAndTime(Date.now())}.`;
}

/** Removes all keys and values from the page, also those that are on their way. */
export function forgetKeys() {
  newestRequest++;
  newestEntryRequest++;
  clearTimeout(typing);
  range = {};
  pages = [''];
  lastId = undefined;
  $('#prefix').value = '';
  $('#keys tbody').replaceChildren();
  $('#entry > div').replaceChildren();
  $('#entry').close();
}

function row(entry) {
  const tr = el('tr',
    el('td', text('code', entry.key, entry.keyIsCut)), el('td.soft', text('code', entry.value, entry.valueIsCut)),
    el('td.number', bytes(entry.bytes)), el('td.number.soft', moment(entry.modifiedMillis)));
  tr.tabIndex = 0;
  tr.onclick = () => open(entry.id);
  tr.onkeydown = event => {
    if (event.key !== 'Enter') return;
    event.preventDefault(); // or it would also press the dialog's button
    open(entry.id);
  };
  return tr;
}

/** Colours the escapes. In a block, an escaped line feed also ends the line. */
export function text(tag, escaped, isCut) {
  const element = el(tag);
  escaped.split(/((?:\\x..|\\[^n])+|\\n)/).forEach((part, i) => {
    element.append(i % 2 === 0 ? part : el('span.escape', part, tag === 'pre' && part === '\\n' && el('br')));
  });
  if (isCut) element.append(el('span.escape', '…'));
  return element;
}

async function open(id) {
  const request = ++newestEntryRequest;
  const entry = await ask('value', {id}).catch(failure => ({error: failure.message}));
  if (request !== newestEntryRequest) return;
  $('#entry > div').replaceChildren(...entry.id === undefined ? [el('p', entry.error ?? 'The key no longer exists.')] : [
    text('pre', entry.key, entry.keyIsCut),
    el('dl',
      fact('Value', bytes(entry.bytes) + (entry.valueIsCut ? ', shown in part' : '')), fact('Version', entry.version),
      fact('Changed', dateAndTime(entry.modifiedMillis)),
      fact('Expires', entry.ttlMillis ? expiry(Date.now() + entry.ttlMillis) : 'never'),
      fact('Read', dateAndTime(Date.now()))),
    text('pre', entry.value, entry.valueIsCut),
  ]);
  if (!$('#entry').open) $('#entry').showModal();
}

/** Returns an element that counts down to a time. */
function expiry(time) {
  const element = el('span');
  const update = () => {
    const left = time - Date.now();
    element.textContent = `${left > 0 ? `in ${duration(left)},` : 'was due'} at ${dateAndTime(time)}`;
  };
  clearInterval(countdown);
  countdown = setInterval(update, 1000);
  update();
  return element;
}
