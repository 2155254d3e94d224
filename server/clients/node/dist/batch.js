"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Batch = exports.MAX_REQUEST_BYTES = exports.FIELDS = void 0;
const errors_1 = require("./errors");
const long_1 = require("./long");
/** The field of an operation and of its answer. */
exports.FIELDS = {
    Get: 'get',
    Exists: 'exists',
    Put: 'put',
    Delete: 'delete',
    Increment: 'increment',
};
// A batch stays within the 64 KiB that every node accepts.
exports.MAX_REQUEST_BYTES = 4096;
const FULL_BYTES = 48 << 10;
const OPERATION_BYTES = 160;
/**
 * Sends the small requests of one turn of the event loop in one Pipeline call, which costs less than
 * a call for each. Every request keeps its own timeout.
 */
class Batch {
    #operations = [];
    #waiting = new Map();
    #room = FULL_BYTES;
    constructor(send) {
        setImmediate(() => void this.#run(send));
    }
    get hasRoom() {
        return this.#room > 0;
    }
    add(field, data, millis) {
        this.#room -= data.length + OPERATION_BYTES;
        const id = this.#operations.length + 1;
        const timeoutMillis = Math.max(1, Math.ceil(millis)); // 0 would mean none
        this.#operations.push({ id: (0, long_1.toLong)(id), timeoutMillis, [field]: data });
        return new Promise((resolve) => this.#waiting.set(id, resolve));
    }
    async #run(send) {
        this.#room = 0;
        const timeouts = new Set(this.#operations.map(({ timeoutMillis }) => timeoutMillis));
        const longest = Math.max(...timeouts);
        timeouts.delete(longest); // it is the deadline of the call
        const timers = [...timeouts].map((millis) => setTimeout(() => this.#expire(millis), millis));
        let cause = { reason: 'UNREACHABLE', message: 'The node has not answered the request.' };
        let stream;
        try {
            stream = send({ operations: this.#operations }, longest);
            for (let response; (response = await stream.read(longest));) {
                for (const answer of response.answers)
                    this.#answer(answer.id.low, answer);
            }
        }
        catch (error) {
            if (error instanceof errors_1.CairnError)
                cause = error;
        }
        stream?.close();
        timers.forEach(clearTimeout);
        // Their outcome is unknown, whatever the status of the call says.
        this.#waiting.forEach((fail) => fail(new errors_1.CairnError(cause.reason, cause.message, 'UNKNOWN')));
    }
    #expire(millis) {
        for (const id of this.#waiting.keys()) {
            if (this.#operations[id - 1]?.timeoutMillis !== millis)
                continue;
            this.#answer(id, new errors_1.CairnError('DEADLINE_EXCEEDED', 'The node does not answer.', 'UNKNOWN'));
        }
    }
    #answer(id, answer) {
        this.#waiting.get(id)?.(answer);
        this.#waiting.delete(id);
    }
}
exports.Batch = Batch;
