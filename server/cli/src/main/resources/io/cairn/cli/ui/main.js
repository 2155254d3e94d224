// Asks for the cluster's report once a second, and shows its verdict, problems, nodes and events.
import {addPoint} from './charts.js';
import {$, ask, dot, el, fact, fill, nodeHue, styled} from './dom.js';
import {changes, measure} from './history.js';
import {forgetKeys, showKeys} from './keys.js';
import {showLinks} from './links.js';
import {showShards} from './shards.js';
import {forgetSample} from './top.js';
import {about, bytes, clock, count, duration, moment, short, sum, total} from './units.js';
import {forgetView} from './view.js';

const PAUSE_MILLIS = 1000;
/** Each refusal is a line in the audit log of every node. */
const DENIED_PAUSE_MILLIS = 60_000;
/** Longer than a report takes that waits for one silent node, with the default timeout of 5 s. */
const OLD_MILLIS = 7000;
const TONES = {WELL: 'good', DEGRADED: 'warn', UNAVAILABLE: 'bad'};
const FEW = 3;
const MOST_EVENTS = 200;

let report;
let reportTime;
/** The last report that had metadata. Events are the differences from it. */
let baseline;
let baselineTime;
/** When the command last answered with a report or a refusal. */
let answerTime = Date.now();
let deniedTime = -Infinity;
let showsAllProblems = false;

$('#theme').onclick = () => {
  const {dataset} = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  dataset.theme = isDark ? 'light' : 'dark';
};

const is = state => document.body.classList.contains(state);

async function poll() {
  try {
    // A user who may not see the cluster must still learn that the page has ended.
    if (Date.now() - deniedTime < DENIED_PAUSE_MILLIS) await ask('ping').then(showDenied);
    else show(await ask('cluster'));
  } catch (failure) {
    if (failure.isDenied) {
      deniedTime = Date.now();
      showDenied();
    } else {
      if (failure.isGone) forget();
      showOld(failure.isEnded ? 'This address has ended.' : 'No answer.', failure.message);
      if (failure.isEnded) return;
    }
  }
  setTimeout(poll, PAUSE_MILLIS);
}

/** Does not wait for a request to fail: a command that is suspended accepts it, and never answers. */
function checkAge() {
  if (!is('stale') && Date.now() - answerTime > OLD_MILLIS) {
    showOld('No answer.', 'Check that the nodes run, and that `cairn ui` is not suspended. The page keeps asking.');
  }
}

function showOld(headline, reason) {
  showVerdict('bad', headline, reason);
  fill($('#problems'), []);
  if (is('stale')) return;
  document.body.classList.add('stale');
  addEvent(`${headline} ${reason}`);
  const words = report ? `Out of date: as of ${moment(reportTime)}` : 'Out of date';
  $('#live').textContent = words;
  document.querySelectorAll('.card').forEach(card => card.append(el('span.pill.warn.as-of', words)));
}

/** Leaves no key or value on the page. The bounds of shards are keys too. */
function forget() {
  document.body.classList.add('gone');
  forgetView();
  forgetKeys();
  forgetSample();
  showShards([]);
  [report, baseline] = [undefined, undefined];
}

function onAnswer() {
  answerTime = Date.now();
  if (is('stale')) showKeys();
  document.body.classList.remove('stale', 'gone', 'denied');
  document.querySelectorAll('.as-of').forEach(label => label.remove());
}

function showDenied() {
  onAnswer();
  document.body.classList.add('denied');
  $('#live').textContent = '';
  showVerdict('', 'Your keys.', 'To see the nodes and shards too, you need the role monitor.');
  fill($('#problems'), []);
}

function show(newer) {
  const point = measure(report, newer);
  addEvents(newer);
  [report, reportTime] = [newer, Date.now()];
  onAnswer();
  $('#name').textContent = report.name;
  $('#live').textContent = `Updated ${clock(reportTime)}`;
  const [first, ...rest] = report.headline.split(/(?<=\.) /);
  const isInSync = report.shards.every(shard => shard.inSync.length >= shard.replicas.length);
  const well = `Every shard has a leader${isInSync ? ', and all replicas are in sync' : ''}.`;
  showVerdict(TONES[report.verdict], first, rest.join(' ') || (report.verdict === 'WELL' ? well : ''));
  showProblems();
  fill($('#totals'), [
    fact('Nodes', `${report.nodes.filter(node => node.status).length} of ${report.nodes.length}`),
    fact('Shards', report.metadata ? count(report.shards.length) : 'unknown'),
    fact('Keys', total(report.shards.map(shard => shard.keys), about)),
    fact('Data', total(report.shards.map(shard => shard.bytes), bytes)),
    ...(report.backupAgeMillis === undefined ? [] : [fact('Last backup', `${duration(report.backupAgeMillis)} ago`)]),
  ]);
  addPoint(point);
  showShards(report.shards);
  showLinks(report.nodes, report.links);
  fill($('#nodes'), report.nodes.map(node => nodeCard(node, point.ofNode.get(node.id))));
}

function addEvents(newer) {
  if (newer.metadata) {
    const when = Date.now() - baselineTime > OLD_MILLIS ? ` (At some time since ${moment(baselineTime)}.)` : '';
    if (baseline) changes(baseline, newer).forEach(sentence => addEvent(sentence + when));
    [baseline, baselineTime] = [newer, Date.now()];
  }
  if (is('stale') || (report && report.verdict !== newer.verdict)) addEvent(newer.headline);
}

function showVerdict(tone, headline, more) {
  $('#verdict').className = tone;
  fill($('#verdict'), [el('h1', headline), el('p', more)]);
  document.title = `${headline} Cairn ${report?.name ?? ''}`;
}

function showProblems() {
  const some = items => (showsAllProblems ? items : items.slice(0, FEW));
  const cards = some(report.problems).map(({cause, effects, remedy}) => el(`div.card.${TONES[report.verdict]}`,
    el('h3', cause), el('ul', ...some(effects).map(effect => el('li', effect))),
    remedy !== '' && el('p.remedy', el('span.pill', 'What to do'), remedy)));
  if (report.advice.length > 0) {
    cards.push(el('div.card', ...some(report.advice).map(advice => el('p', el('span.pill', 'Advice'), advice))));
  }
  const lists = [report.problems, report.advice, ...some(report.problems).map(problem => problem.effects)];
  const rest = sum(lists.map(list => Math.max(0, list.length - FEW)));
  if (rest > 0) {
    cards.push(el('button', showsAllProblems ? 'Show fewer' : `Show ${count(rest)} more`));
    cards.at(-1).onclick = () => { showsAllProblems = !showsAllProblems; showProblems(); };
  }
  fill($('#problems'), cards);
}

function nodeCard({id, state, controller, draining, zone, address, version, status}, rate) {
  const tone = !status ? 'bad' : state === 'alive, serving' ? 'good' : 'warn';
  const shards = counts => (report.metadata ? count(report.shards.filter(counts).length) : '–');
  const used = status ? 1 - status.freeBytes / Math.max(1, status.diskBytes) : 0;
  return styled(el(`div.card.${status ? 'answers' : 'bad'}`,
    el('div.heading', el('h3', dot(nodeHue(id), `Node ${id}`)),
      el(`span.pill.${tone}`, state.replace('alive, ', '') + (draining ? ', draining' : ''))),
    el('p', [address, zone, version].filter(Boolean).join(' · ')),
    el('dl',
      fact('Leads', status ? shards(shard => shard.leader === id && shard.trouble !== 'not served') : '–'),
      fact('Holds', shards(shard => shard.replicas.includes(id))),
      fact('Requests', rate === undefined ? '–' : `${short(Math.round(rate))}/s`),
      fact('Up', status ? duration(status.uptimeMillis) : '–')),
    el('div.meter', styled(el('i'), {width: `${(used * 100).toFixed(1)}%`})),
    el('p', status ? `${bytes(status.freeBytes)} free` : 'Disk unknown', controller && el('span.pill', 'controller')),
  ), {'--hue': nodeHue(id)});
}

function addEvent(sentence) {
  $('#events').prepend(el('li', el('time', clock(Date.now())), el('span', sentence)));
  $('#events').children[MOST_EVENTS]?.remove();
}

poll();
setInterval(checkAge, PAUSE_MILLIS / 2);
document.onvisibilitychange = checkAge;
