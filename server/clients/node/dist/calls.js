"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Calls = void 0;
const node_crypto_1 = require("node:crypto");
const abort_1 = require("./abort");
const arguments_1 = require("./arguments");
const attempts_1 = require("./attempts");
const budget_1 = require("./budget");
const errors_1 = require("./errors");
const long_1 = require("./long");
const range_1 = require("./range");
const window_1 = require("./window");
const MAX_CALLS = 512;
/** Responses are assumed to be large at first, so that a first burst cannot ask for gigabytes. */
const FIRST_RESPONSE_BYTES = 128 << 10;
/** Reads and idempotent writes, in terms of wire messages. */
class Calls {
    nodes;
    timeoutMillis;
    turns = new Map();
    /** The bytes for each key that multi-gets expect. It rises at once, and falls slowly. */
    bytesPerKey = 0;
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
    async limits({ deadline, signal } = {}) {
        if (this.nodes.limits)
            return this.nodes.limits;
        const attempts = this.attempts(this.leftMillis(deadline), undefined, signal);
        while (!this.nodes.limits) {
            try {
                await (0, abort_1.unlessAborted)(attempts.connect(), signal);
            }
            catch (error) {
                signal?.throwIfAborted();
                (0, errors_1.requireFailure)(error);
                await (0, abort_1.unlessAborted)(attempts.onFailure(error), signal);
            }
        }
        return this.nodes.limits;
    }
    attempts(timeoutMillis, budget, signal) {
        this.nodes.maybeRefresh();
        return new attempts_1.Attempts(this.nodes.route, timeoutMillis, budget, signal);
    }
    leftMillis(deadline) {
        return deadline === undefined ? this.timeoutMillis : Math.max(0, deadline - performance.now());
    }
    #window(windows, consistency = arguments_1.STRONG) {
        return (windows[consistency] ??= new window_1.Window(this.timeoutMillis, MAX_CALLS, FIRST_RESPONSE_BYTES));
    }
    async read(method, key, consistency, scope = {}) {
        const { offsets } = this.nodes;
        const seen = consistency === arguments_1.SESSION ? offsets.forSession(new range_1.Range(key, (0, range_1.successor)(key))) : [];
        const request = { key, consistency, seen };
        const answer = await this.#repeat(method, request, consistency, scope);
        offsets.onResponse(key, answer.header, consistency === arguments_1.STRONG);
        return answer;
    }
    async readMany(keys, consistency, scope = {}) {
        const { offsets } = this.nodes;
        const seen = consistency === arguments_1.SESSION ? offsets.forSessionOfKeys(keys) : [];
        const request = { keys, consistency, seen };
        const answer = await this.#repeat('MultiGet', request, consistency, scope);
        for (const read of answer.seen)
            offsets.onRange(read, read);
        (0, errors_1.required)(answer.values[keys.length - 1]);
        return answer.values;
    }
    async readPage(request, scope) {
        const { offsets } = this.nodes;
        if (request.consistency === arguments_1.SESSION)
            request.seen = offsets.forSession(request.range);
        const answer = await this.#repeat('Page', request, request.consistency, scope);
        if (answer.read)
            offsets.onRange(answer.read, (0, errors_1.required)(answer.header));
        return answer;
    }
    #repeat(method, request, consistency, scope = {}) {
        const read = this.#window(this.#reads, consistency).run(0, scope, async (leftMillis) => {
            const attempts = this.attempts(leftMillis, this.#budget, scope.signal);
            attempts.allowForOverload(false);
            for (;;) {
                try {
                    const connection = attempts.connected() ?? (await attempts.connect());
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
        return (0, abort_1.unlessAborted)(read, scope.signal);
    }
    write(method, request, scope = {}) {
        const window = this.#window(this.#writes, request.consistency);
        const write = window.run(request.value?.length ?? 0, scope, (leftMillis) => this.#write(method, request, this.attempts(leftMillis, this.#budget, scope.signal)));
        return (0, abort_1.writeUnlessAborted)(write, scope.signal);
    }
    /** Bypasses the queue and the retry budget, so that a busy client keeps its locks. */
    writeNow(method, request, timeoutMillis, signal) {
        return this.#write(method, request, this.attempts(timeoutMillis, undefined, signal));
    }
    async #write(method, request, attempts) {
        const answer = await this.#applyOnce(method, request.key, request, attempts);
        this.nodes.offsets.onResponse(request.key, answer.header, true);
        return answer;
    }
    async commit(request, scope = {}) {
        const { writes = [] } = request;
        const { signal } = scope;
        const bytes = writes.reduce((sum, write) => sum + (write.put?.value?.length ?? 0), 0);
        const apply = (millis) => this.#applyOnce('Txn', decidingKey(request), request, this.attempts(millis, this.#budget, signal));
        const answer = await (writes.length > 0
            ? (0, abort_1.writeUnlessAborted)(this.#window(this.#writes).run(bytes, scope, apply), signal)
            : this.#repeat('Txn', request, arguments_1.STRONG, scope));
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
                const connection = attempts.connected() ?? (await attempts.connect());
                if ('min' in request && !connection.hasBounds) {
                    const message = `tryIncrement needs Cairn 0.8: upgrade ${connection.endpoint}.`;
                    throw new errors_1.CairnError('UNIMPLEMENTED', message);
                }
                if (attempts.maybeApplied) {
                    attempt++;
                }
                else {
                    const level = weak && !offsetRefused ? arguments_1.EVENTUAL : arguments_1.STRONG;
                    seenOffset = offsetRefused ? undefined : this.nodes.offsets.forWrite(key);
                    seenOffset ??= await this.#fetchOffset(connection, key, level, attempts.timeoutMillis);
                }
                request.writeId = { clientId: this.#clientId, sequence, seenOffset, attempt };
                attempts.requireWanted();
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
    async clear(range, consistency, scope = {}) {
        if (consistency === arguments_1.STRONG) {
            try {
                await this.commit({ writes: [{ clear: range }] }, scope);
                return;
            }
            catch (error) {
                (0, errors_1.requireFailure)(error);
                const clearMayWork = ['INVALID_TRANSACTION', 'DISK_FULL'].includes(error.reason);
                if (!clearMayWork || error.outcome !== 'NOT_APPLIED')
                    throw error;
            }
        }
        const cleared = this.#clearWithoutId(range, consistency, scope);
        const answer = await (0, abort_1.writeUnlessAborted)(cleared, scope.signal);
        for (const seen of answer.seen)
            this.nodes.offsets.onRange(seen, seen);
    }
    async #clearWithoutId(range, consistency, scope = {}) {
        const attempts = this.attempts(this.leftMillis(scope.deadline), this.#budget, scope.signal);
        for (;;) {
            let sent = false;
            try {
                const connection = await attempts.connect();
                // Finds a dead node before the outcome is in doubt.
                await this.#fetchOffset(connection, range.start, arguments_1.EVENTUAL, attempts.timeoutMillis);
                attempts.requireWanted();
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
}
exports.Calls = Calls;
/** Returns the key whose shard deduplicates the transaction, as TxnKeys.java defines it. */
function decidingKey({ checks, writes }) {
    const first = writes?.[0];
    const written = first?.put?.key ?? first?.delete ?? first?.increment?.key ?? first?.clear?.start;
    return checks?.[0]?.key ?? written ?? range_1.EMPTY;
}
