// The browser for keys: one page of the list, and the key that is open.
import {$, ask, el, enable, fact, onPress} from './dom.js';
import {distinct, text} from './text.js';
import {bytes, dateAndTime, duration, moment} from './units.js';
import {go, onChange, view} from './view.js';

const FIRST_PAGE = {after: '', upTo: ''};

let shown = [];
let newestRequest = 0;
let newestEntryRequest = 0;
let typing;
/** The address that typing has led to. Further typing amends it, so that Back does not stop at each letter. */
let typedAddress;
let countdown;

export function browseBetween(from, before) {
  go({prefix: '', from, before, ...FIRST_PAGE});
  $('#prefix').focus({preventScroll: true});
  $('#browser').scrollIntoView({behavior: 'smooth'});
}

function search() {
  clearTimeout(typing);
  const prefix = $('#prefix').value;
  if (prefix === view.prefix) return showKeys();
  go({prefix, ...FIRST_PAGE}, {amends: location.href === typedAddress});
  typedAddress = location.href;
}

$('#prefix').oninput = () => { clearTimeout(typing); typing = setTimeout(search, 200); };
$('#browser form').onsubmit = event => { event.preventDefault(); search(); };
$('#all-keys').onclick = () => { go({from: '', before: '', ...FIRST_PAGE}); $('#prefix').focus(); };
onPress($('#next'), () => go({...FIRST_PAGE, after: shown.at(-1)?.id ?? ''}));
onPress($('#previous'), () => go({...FIRST_PAGE, upTo: shown[0]?.id ?? ''}));
$('#entry').onclose = () => { if (!$('#entry').open) go({key: ''}); };
onChange(['prefix'], showPrefix);
onChange(['prefix', 'from', 'before', 'after', 'upTo'], showKeys);
onChange(['key'], showEntry);
showPrefix();
showKeys();
showEntry();

function showPrefix() {
  clearTimeout(typing);
  if ($('#prefix').value !== view.prefix) $('#prefix').value = view.prefix;
}

export async function showKeys() {
  const request = ++newestRequest;
  const {prefix, from, before, after, upTo} = view;
  showRange();
  enable($('#next'), false);
  enable($('#previous'), false);
  note('', 'Reading…');
  $('#keys').classList.add('replaced');
  const {entries = [], more, hasPrevious, isNarrowed, hint, error} = await ask('keys', {prefix, from, before, after, upTo})
    .catch(failure => ({error: failure.message}));
  if (request !== newestRequest) return;
  shown = entries;
  const keys = distinct(entries.map(entry => entry.key));
  $('#keys tbody').replaceChildren(...entries.map((entry, i) => row(entry, keys[i])));
  $('#keys').classList.remove('replaced');
  $('#keys').hidden = entries.length === 0;
  enable($('#next'), more);
  enable($('#previous'), error ? after !== '' || upTo !== '' : hasPrevious);
  const [some, none] = isNarrowed
    ? ['Only the keys that you may read are shown.', 'There are no keys here that you may read.']
    : ['', 'There are no keys here.'];
  if (error) note('bad', error);
  else note('', `${entries.length > 0 ? some : `${none} ${hint ?? ''}`} Read at ${dateAndTime(Date.now())}.`);
}

function note(tone, sentences) {
  $('#keys-note').className = tone;
  $('#keys-note').textContent = sentences;
}

function showRange() {
  const [from, before] = distinct([view.from, view.before]);
  $('#range').hidden = view.from === '' && view.before === '';
  $('#range p').replaceChildren(
    'Only keys', ...view.from ? [' from ', from] : [], ...view.before ? [' up to ', before] : []);
}

/** Removes all keys and values from the page, also those that are on their way. The view must be empty. */
export function forgetKeys() {
  newestRequest++;
  shown = [];
  showPrefix();
  $('#keys tbody').replaceChildren();
}

function row(entry, key) {
  const tr = el('tr',
    el('td', el('button.plain', key)), el('td.soft', text('code', entry.value, entry.valueIsCut)),
    el('td.number', bytes(entry.bytes)), el('td.number.soft', moment(entry.modifiedMillis)));
  tr.onclick = () => go({key: entry.id});
  return tr;
}

async function showEntry() {
  const request = ++newestEntryRequest;
  const content = $('#entry > div');
  clearInterval(countdown);
  if (view.key === '') {
    content.replaceChildren();
    return $('#entry').close();
  }
  content.replaceChildren(el('p.soft', 'Reading…'));
  if (!$('#entry').open) $('#entry').showModal();
  const entry = await ask('value', {id: view.key}).catch(failure => ({error: failure.message}));
  if (request !== newestEntryRequest) return;
  const block = (escaped, isCut) => Object.assign(text('pre', escaped, isCut), {tabIndex: 0});
  content.replaceChildren(...entry.id === undefined ? [el('p', entry.error ?? 'The key no longer exists.')] : [
    block(entry.key),
    el('dl',
      fact('Value', bytes(entry.bytes) + (entry.valueIsCut ? ', shown in part' : '')), fact('Version', entry.version),
      fact('Changed', dateAndTime(entry.modifiedMillis)),
      fact('Expires', entry.ttlMillis ? expiry(Date.now() + entry.ttlMillis) : 'never'),
      fact('Read', dateAndTime(Date.now()))),
    block(entry.value, entry.valueIsCut),
  ]);
}

/** Returns an element that counts down to a time. */
function expiry(time) {
  const element = el('span');
  const update = () => {
    const left = time - Date.now();
    element.textContent = `${left > 0 ? `in ${duration(left)},` : 'was due'} at ${dateAndTime(time)}`;
  };
  countdown = setInterval(update, 1000);
  update();
  return element;
}
