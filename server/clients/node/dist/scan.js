"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.scan = scan;
// Reads ranges, and resumes after a failure.
const abort_1 = require("./abort");
const arguments_1 = require("./arguments");
const attempts_1 = require("./attempts");
const errors_1 = require("./errors");
const long_1 = require("./long");
const range_1 = require("./range");
const MAX_PAGE_ENTRIES = 1000;
/** The entries are too large for a page, or the node is of release 0.7. */
const NEEDS_STREAM = ['ANSWER_TOO_LARGE', 'UNIMPLEMENTED', 'INVALID_OPERATION'];
/** Reads a short scan in pages, which cost and wait like gets, and any other as a stream. */
async function* scan(calls, options) {
    const { reverse, consistency, keysOnly, timeoutMillis, signal } = options;
    let { range, after, limit } = options;
    if (limit === 0 || range.isEmpty())
        return;
    while (limit <= MAX_PAGE_ENTRIES && consistency !== arguments_1.ONE_MOMENT) {
        const request = { range, after, limit, reverse, consistency, keysOnly };
        const deadline = timeoutMillis ? performance.now() + timeoutMillis : options.deadline;
        let page;
        try {
            page = await calls.readPage(request, { deadline, signal });
        }
        catch (error) {
            if (error instanceof errors_1.CairnError && NEEDS_STREAM.includes(error.reason))
                break;
            throw error;
        }
        yield page;
        limit -= page.entries.length;
        if (!page.rest || limit === 0)
            return;
        [range, after] = [new range_1.Range(page.rest.start, page.rest.end), undefined];
    }
    yield* streamed(calls, { ...options, range, after, limit });
}
async function* streamed(calls, options) {
    const { range, reverse, consistency, keysOnly, timeoutMillis, deadline, signal } = options;
    let { after, limit } = options;
    const { offsets } = calls.nodes;
    const seen = consistency === arguments_1.SESSION ? offsets.forSession(range) : [];
    const attempts = calls.attempts(timeoutMillis ?? calls.leftMillis(deadline), undefined, signal);
    for (;;) {
        let stream;
        const forget = signal && (0, abort_1.onAbort)(signal, () => stream?.close());
        try {
            const left = limit === Infinity ? undefined : (0, long_1.toLong)(limit);
            const request = { range, reverse, consistency, seen, after, limit: left };
            const connection = await (0, abort_1.unlessAborted)(attempts.connect(), signal);
            signal?.throwIfAborted();
            stream = connection.stream(keysOnly ? 'Keys' : 'Scan', request);
            for (let chunk; (chunk = await stream.read(attempts.timeoutMillis));) {
                if (chunk.read)
                    offsets.onRange(chunk.read, (0, errors_1.required)(chunk.header));
                const entries = 'keys' in chunk ? chunk.keys.map((key) => ({ key, value: null })) : chunk.entries;
                yield { entries, read: chunk.read };
                if (entries.length === 0)
                    continue;
                after = entries.at(-1)?.key;
                limit -= entries.length;
                if (limit === 0 && consistency !== arguments_1.ONE_MOMENT)
                    return;
                if (deadline === undefined)
                    attempts.onProgress();
            }
            signal?.throwIfAborted();
            return;
        }
        catch (error) {
            signal?.throwIfAborted();
            (0, errors_1.requireFailure)(error);
            const hasBegun = after !== options.after;
            if (consistency === arguments_1.ONE_MOMENT && hasBegun && attempts_1.TRANSIENT.includes(error.reason)) {
                throw new errors_1.CairnError('MOMENT_LOST', `Scan again. ${error.message}`);
            }
            await (0, abort_1.unlessAborted)(attempts.onFailure(error), signal);
        }
        finally {
            forget?.();
            stream?.close();
        }
    }
}
