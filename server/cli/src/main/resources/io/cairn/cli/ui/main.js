// Asks for the cluster's report once a second, and shows its verdict, problems, nodes and events.
import {addPoint} from './charts.js';
import {$, ask, dot, el, fact, fill, nodeHue, styled} from './dom.js';
import {changes, measure} from './history.js';
import {showKeys} from './keys.js';
import {showLinks} from './links.js';
import {showShards} from './shards.js';
import './top.js';
import {about, bytes, clock, count, duration, short, sum} from './units.js';

const PAUSE_MILLIS = 1000;
/** Each refusal is a line in the audit log of every node. */
const DENIED_PAUSE_MILLIS = 60_000;
const TONES = {WELL: 'good', DEGRADED: 'warn', UNAVAILABLE: 'bad'};
const FEW = 3;
const MOST_EVENTS = 200;

let report;
let showsAllProblems = false;

$('#theme').onclick = () => {
  const {dataset} = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  dataset.theme = isDark ? 'light' : 'dark';
};

async function poll() {
  let isDenied = false;
  try {
    show(await ask('cluster'));
  } catch (failure) {
    isDenied = failure.isDenied === true;
    document.body.classList.add('stale');
    if (isDenied) showVerdict('', 'Your keys.', 'To see the nodes and shards too, you need the role monitor.');
    else showVerdict('bad', 'No answer.', failure.message);
    fill($('#problems'), []);
  }
  document.body.classList.toggle('denied', isDenied);
  setTimeout(poll, isDenied ? DENIED_PAUSE_MILLIS : PAUSE_MILLIS);
}

function show(newer) {
  const point = measure(report, newer);
  if (report) changes(report, newer).forEach(addEvent);
  report = newer;
  document.body.classList.remove('stale');
  $('#name').textContent = report.name;
  $('#live').textContent = `Updated ${clock(Date.now())}`;
  const [first, ...rest] = report.headline.split(/(?<=\.) /);
  showVerdict(TONES[report.verdict], first,
    rest.join(' ') || (report.verdict === 'WELL' ? 'Every shard has a leader, and all replicas are in sync.' : ''));
  showProblems();
  fill($('#totals'), [
    fact('Nodes', `${report.nodes.filter(node => node.status).length} of ${report.nodes.length}`),
    fact('Shards', count(report.shards.length)),
    fact('Keys', about(sum(report.shards.map(shard => shard.keys)))),
    fact('Data', bytes(sum(report.shards.map(shard => shard.bytes)))),
    ...(report.backupAgeMillis === undefined ? [] : [fact('Last backup', `${duration(report.backupAgeMillis)} ago`)]),
  ]);
  addPoint(point);
  showShards(report.shards);
  showLinks(report.nodes, report.links);
  fill($('#nodes'), report.nodes.map(node => nodeCard(node, point.ofNode.get(node.id))));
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
  const used = status ? 1 - status.freeBytes / Math.max(1, status.diskBytes) : 0;
  return styled(el(`div.card.${status ? 'answers' : 'bad'}`,
    el('div.heading', el('h3', dot(nodeHue(id), `Node ${id}`)),
      el(`span.pill.${tone}`, state.replace('alive, ', '') + (draining ? ', draining' : ''))),
    el('p', [address, zone, version].filter(Boolean).join(' · ')),
    el('dl',
      fact('Leads', count(report.shards.filter(shard => shard.leader === id).length)),
      fact('Holds', count(report.shards.filter(shard => shard.replicas.includes(id)).length)),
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

showKeys();
poll();
