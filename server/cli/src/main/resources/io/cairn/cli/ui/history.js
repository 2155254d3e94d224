// Derives rates, latencies and events from two successive reports.
import {several, sum} from './units.js';

/** The mean over a longer time is not the present rate. */
const LONGEST_SECONDS = 15;

/** Returns the point of the charts for a report. A value that is not known is undefined. */
export function measure(before, now) {
  const lags = now.shards.map(shard => shard.lagMillis);
  const lag = lags.length === 0 || lags.includes(undefined) ? undefined : Math.max(...lags);
  const point = {lag, nodes: now.nodes.length, ofNode: new Map(), lowerBounds: new Set()};
  const buckets = {reads: new Map(), writes: new Map()};
  for (const {id, status} of now.nodes) {
    const old = before?.nodes.find(node => node.id === id)?.status;
    const seconds = (status?.uptimeMillis - old?.uptimeMillis) / 1000;
    if (!status?.calls || !old?.calls || !(seconds > 0)) continue; // silent, an older release, or restarted
    if (seconds > LONGEST_SECONDS) continue;
    let requests = 0;
    for (const kind of ['reads', 'writes']) {
      const added = status.calls[kind].map((calls, i) => Math.max(0, calls - old.calls[kind][i]));
      added.forEach((calls, i) => {
        const bound = status.calls.bucketMicros[i] ?? Infinity;
        buckets[kind].set(bound, (buckets[kind].get(bound) ?? 0) + calls);
      });
      point[kind] = (point[kind] ?? 0) + sum(added) / seconds;
      requests += sum(added);
    }
    point.refused = (point.refused ?? 0) + Math.max(0, status.calls.refused - old.calls.refused) / seconds;
    point.ofNode.set(id, requests / seconds);
  }
  for (const [field, kind] of [['readMillis', 'reads'], ['writeMillis', 'writes']]) {
    point[field] = percentile(buckets[kind], 0.99);
    if (buckets[kind].get(Infinity) > sum([...buckets[kind].values()]) * 0.01) point.lowerBounds.add(field);
  }
  return point;
}

/** Interpolates within a bucket, as Prometheus does. Returns milliseconds. */
function percentile(buckets, share) {
  let wanted = sum([...buckets.values()]) * share;
  let lower = 0;
  for (const [upper, calls] of [...buckets].sort(([a], [b]) => a - b)) {
    if (calls > 0 && calls >= wanted) return (upper === Infinity ? lower : lower + (upper - lower) * wanted / calls) / 1000;
    wanted -= calls;
    lower = upper;
  }
  return undefined;
}

/** Returns one sentence for each kind of change, however many shards it concerns. Both reports have metadata. */
export function changes(before, now) {
  if (now.metadata.cluster !== before.metadata.cluster) return ['Another cluster answers at these addresses.'];
  if (now.metadata.version < before.metadata.version) return ['The nodes that answer have older metadata.'];
  const sentences = [];
  for (const node of now.nodes) {
    const old = before.nodes.find(({id}) => id === node.id);
    if (!old) sentences.push(`Node ${node.id} has joined.`);
    else if (old.state !== node.state) sentences.push(`Node ${node.id}: ${node.state}.`);
    if (node.status?.uptimeMillis < old?.status?.uptimeMillis) sentences.push(`Node ${node.id} has restarted.`);
  }
  for (const {id} of before.nodes) {
    if (!now.nodes.some(node => node.id === id)) sentences.push(`Node ${id} has left.`);
  }
  const left = new Map(before.shards.map(shard => [shard.id, shard]));
  const concerned = new Map();
  const note = (words, id) => concerned.set(words, [...concerned.get(words) ?? [], id]);
  for (const shard of now.shards) {
    const old = left.get(shard.id);
    left.delete(shard.id);
    if (!old) note('New:', shard.id);
    else if (old.leader !== shard.leader) note(shard.leader ? `Node ${shard.leader} now leads` : 'Nobody leads', shard.id);
    shard.replicas.filter(id => old && !old.replicas.includes(id)).forEach(id => note(`Node ${id} now holds`, shard.id));
  }
  const {merged} = now.metadata;
  left.forEach(({id}) => note(merged.includes(id) ? 'Merged into a neighbour:' : 'Gone:', id));
  concerned.forEach((ids, words) => sentences.push(`${words} ${name(ids)}.`));
  return sentences;
}

function name(ids) {
  if (ids.length > 4) return several(ids.length, 'shard');
  return `${ids.length === 1 ? 'shard' : 'shards'} ${ids.sort((a, b) => a - b).join(', ')}`;
}
