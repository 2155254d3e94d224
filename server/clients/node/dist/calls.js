"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Calls = void 0;
const node_crypto_1 = require("node:crypto");
const arguments_1 = require("./arguments");
const attempts_1 = require("./attempts");
const budget_1 = require("./budget");
const errors_1 = require("./errors");
const long_1 = require("./long");
const range_1 = require("./range");
const window_1 = require("./window");
/**
 * Reads, idempotent writes and resuming scans, in terms of wire messages. A deadline is a time of
 * `performance.now`. A call without one has the client's timeout.
 */
class Calls {
    nodes;
    timeoutMillis;
    #clientId = (0, long_1.toLong)((0, node_crypto_1.randomBytes)(8).readBigUInt64BE() | 1n);
    // By consistency level. In an outage one kind of call may hang while the others still work.
    #reads = [];
    #writes = [];
    #budget = new budget_1.RetryBudget();
    #sequence = 0;
    constructor(nodes, timeoutMillis) {
        this.nodes = nodes;
        this.timeoutMillis = timeoutMillis;
    }
    /** Connects if the client has never done so, which also tells it the shards. */
    async limits(deadline, signal) {
        const attempts = this.#attempts(this.#leftMillis(deadline), undefined, signal);
        while (!this.nodes.limits) {
            try {
                await attempts.connect();
            }
            catch (error) {
                (0, errors_1.requireFailure)(error);
                await attempts.onFailure(error);
            }
        }
        return this.nodes.limits;
    }
    #attempts(timeoutMillis, budget, signal) {
        this.nodes.maybeRefresh();
        return new attempts_1.Attempts(this.nodes.route, timeoutMillis, budget, signal);
    }
    #leftMillis(deadline) {
        return deadline === undefined ? this.timeoutMillis : Math.max(0, deadline - performance.now());
    }
    #window(windows, consistency = arguments_1.STRONG) {
        return (windows[consistency] ??= new window_1.Window(this.timeoutMillis));
    }
    async read(method, key, consistency, deadline) {
        const { offsets } = this.nodes;
        const seen = consistency === arguments_1.SESSION ? offsets.forSession(new range_1.Range(key, (0, range_1.successor)(key))) : [];
        const request = { key, consistency, seen };
        const answer = await this.#repeat(method, request, consistency, deadline);
        offsets.onResponse(key, answer.header, consistency === arguments_1.STRONG);
        return answer;
    }
    async readMany(keys, consistency, deadline) {
        const { offsets } = this.nodes;
        const seen = consistency === arguments_1.SESSION ? offsets.forSessionOfKeys(keys) : [];
        const request = { keys, consistency, seen };
        const answer = await this.#repeat('MultiGet', request, consistency, deadline);
        for (const read of answer.seen)
            offsets.onRange(read, read);
        (0, errors_1.required)(answer.values[keys.length - 1]);
        return answer.values;
    }
    #repeat(method, request, consistency, deadline) {
        return this.#window(this.#reads, consistency).run(0, deadline, async (leftMillis) => {
            const attempts = this.#attempts(leftMillis, this.#budget);
            attempts.allowForOverload(false);
            for (;;) {
                try {
                    const connection = await attempts.connect();
                    const answer = await connection.call(method, request, attempts.timeoutMillis);
                    this.#budget.onSuccess();
                    return answer;
                }
                catch (error) {
                    (0, errors_1.requireFailure)(error);
                    await attempts.onFailure(error);
                }
            }
        });
    }
    write(method, request, deadline) {
        const window = this.#window(this.#writes, request.consistency);
        return window.run(request.value?.length ?? 0, deadline, (leftMillis) => this.#write(method, request, this.#attempts(leftMillis, this.#budget)));
    }
    /** Bypasses the queue and the retry budget, so that a busy client keeps its locks. */
    writeNow(method, request, timeoutMillis, signal) {
        return this.#write(method, request, this.#attempts(timeoutMillis, undefined, signal));
    }
    async #write(method, request, attempts) {
        const answer = await this.#applyOnce(method, request.key, request, attempts);
        this.nodes.offsets.onResponse(request.key, answer.header, true);
        return answer;
    }
    async commit(request, deadline) {
        const { writes = [] } = request;
        const bytes = writes.reduce((sum, write) => sum + (write.put?.value?.length ?? 0), 0);
        const apply = (millis) => this.#applyOnce('Txn', decidingKey(request), request, this.#attempts(millis, this.#budget));
        const answer = await (writes.length > 0
            ? this.#window(this.#writes).run(bytes, deadline, apply)
            : this.#repeat('Txn', request, arguments_1.STRONG, deadline));
        for (const seen of answer.seen)
            this.nodes.offsets.onRange(seen, seen);
        return answer;
    }
    /** Once an attempt may have been applied, the write id's offset must never change. */
    async #applyOnce(method, key, request, attempts) {
        const sequence = (0, long_1.toLong)(++this.#sequence);
        // An eventual write must work while strong reads do not.
        const weak = 'consistency' in request && request.consistency === arguments_1.EVENTUAL;
        let seenOffset;
        let attempt = 1;
        let offsetRefused = false;
        attempts.allowForOverload(true);
        for (;;) {
            let sent = false;
            try {
                const connection = await attempts.connect();
                if (attempts.maybeApplied) {
                    attempt++;
                }
                else {
                    const level = weak && !offsetRefused ? arguments_1.EVENTUAL : arguments_1.STRONG;
                    seenOffset = offsetRefused ? undefined : this.nodes.offsets.forWrite(key);
                    seenOffset ??= await this.#fetchOffset(connection, key, level, attempts.timeoutMillis);
                }
                request.writeId = { clientId: this.#clientId, sequence, seenOffset, attempt };
                sent = true;
                const answer = await connection.call(method, request, attempts.timeoutMillis);
                this.#budget.onSuccess();
                return answer;
            }
            catch (error) {
                (0, errors_1.requireFailure)(error);
                attempts.maybeApplied ||= sent && error.outcome !== 'NOT_APPLIED';
                offsetRefused = error.reason === 'SEEN_OFFSET_TOO_OLD';
                await attempts.onFailure(error, !(offsetRefused && attempts.maybeApplied));
            }
        }
    }
    async #fetchOffset(connection, key, consistency, timeoutMillis) {
        const { header } = await connection.call('Exists', { key, consistency }, timeoutMillis);
        this.nodes.offsets.onResponse(key, header, consistency === arguments_1.STRONG);
        return (0, errors_1.required)(header).offset;
    }
    /** Prefers a transaction, because Clear has no write id. */
    async clear(range, consistency, deadline) {
        if (consistency === arguments_1.STRONG) {
            try {
                await this.commit({ writes: [{ clear: range }] }, deadline);
                return;
            }
            catch (error) {
                (0, errors_1.requireFailure)(error);
                const clearMayWork = ['INVALID_TRANSACTION', 'DISK_FULL'].includes(error.reason);
                if (!clearMayWork || error.outcome !== 'NOT_APPLIED')
                    throw error;
            }
        }
        const answer = await this.#clearWithoutId(range, consistency, deadline);
        for (const seen of answer.seen)
            this.nodes.offsets.onRange(seen, seen);
    }
    async #clearWithoutId(range, consistency, deadline) {
        for (const attempts = this.#attempts(this.#leftMillis(deadline), this.#budget);;) {
            let sent = false;
            try {
                const connection = await attempts.connect();
                // Finds a dead node before the outcome is in doubt.
                await this.#fetchOffset(connection, range.start, arguments_1.EVENTUAL, attempts.timeoutMillis);
                sent = true;
                return await connection.call('Clear', { range, consistency }, attempts.leftMillis);
            }
            catch (error) {
                (0, errors_1.requireFailure)(error);
                attempts.maybeApplied = sent && error.outcome !== 'NOT_APPLIED';
                await attempts.onFailure(error, !attempts.maybeApplied);
            }
        }
    }
    async *scan(method, { range, reverse, limit, consistency, timeoutMillis, deadline }) {
        if (limit === 0 || range.isEmpty())
            return;
        const { offsets } = this.nodes;
        const seen = consistency === arguments_1.SESSION ? offsets.forSession(range) : [];
        let after;
        for (const attempts = this.#attempts(timeoutMillis ?? this.#leftMillis(deadline));;) {
            let stream;
            try {
                const left = limit === Infinity ? undefined : (0, long_1.toLong)(limit);
                const request = { range, reverse, consistency, seen, after, limit: left };
                stream = (await attempts.connect()).stream(method, request);
                for (let chunk; (chunk = await stream.read(attempts.timeoutMillis));) {
                    if (chunk.read)
                        offsets.onRange(chunk.read, (0, errors_1.required)(chunk.header));
                    yield chunk;
                    const found = keysOf(chunk);
                    if (found.length === 0)
                        continue;
                    after = found.at(-1);
                    limit -= found.length;
                    if (limit === 0 && consistency !== arguments_1.ONE_MOMENT)
                        return;
                    if (deadline === undefined)
                        attempts.onProgress();
                }
                return;
            }
            catch (error) {
                (0, errors_1.requireFailure)(error);
                if (consistency === arguments_1.ONE_MOMENT && after && attempts_1.TRANSIENT.includes(error.reason)) {
                    throw new errors_1.CairnError('MOMENT_LOST', `Scan again. ${error.message}`);
                }
                await attempts.onFailure(error);
            }
            finally {
                stream?.close();
            }
        }
    }
}
exports.Calls = Calls;
function keysOf(chunk) {
    return 'keys' in chunk ? chunk.keys : chunk.entries.map((entry) => entry.key);
}
/** Returns the key whose shard deduplicates the transaction, as TxnKeys.java defines it. */
function decidingKey({ checks, writes }) {
    const first = writes?.[0];
    const written = first?.put?.key ?? first?.delete ?? first?.increment?.key ?? first?.clear?.start;
    return checks?.[0]?.key ?? written ?? range_1.EMPTY;
}
