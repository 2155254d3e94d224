"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Background = void 0;
// Finds the work that a transaction's function has started and not awaited. JavaScript cannot tell
// what a callback refers to, so all floating promises and pending timers of the program's own code
// count. Those of libraries do not, because they keep connections and caches alive.
const node_async_hooks_1 = require("node:async_hooks");
const node_path_1 = require("node:path");
const node_util_1 = require("node:util");
const node_v8_1 = require("node:v8");
const FRAMES = 4;
const OWN_FOLDER = (0, node_path_1.dirname)((0, node_util_1.getCallSites)(1)[0]?.scriptName ?? '');
const starter = new node_async_hooks_1.AsyncLocalStorage();
const promises = new WeakMap();
/** The work of one call of a function. The hooks are on only while such a function runs. */
class Background {
    static #timerHook = (0, node_async_hooks_1.createHook)({ init: Background.#onResource, trackPromises: false });
    static #stopPromiseHooks;
    static #running = 0;
    #pending = new Set();
    #timers = new Map();
    #isRunning = false;
    /** Runs the client's own work, which need not be tracked. */
    static untracked(work) {
        return starter.exit(work);
    }
    /** Calls the function, and tracks its work until `stop`. */
    start(work) {
        this.#isRunning = true;
        if (Background.#running++ === 0) {
            const hooks = { init: Background.#onPromise, settled: Background.#onSettled };
            Background.#stopPromiseHooks = node_v8_1.promiseHooks.createHook(hooks);
            Background.#timerHook.enable();
        }
        return starter.run(this, work);
    }
    stop() {
        this.#isRunning = false;
        this.#pending.clear();
        this.#timers.clear();
        if (--Background.#running === 0) {
            Background.#stopPromiseHooks?.();
            Background.#timerHook.disable();
        }
    }
    /** Returns the place in the program that has started unfinished work, if there is any. */
    unfinished() {
        for (const promise of this.#pending) {
            const place = (promise.waiters === 0 || isAsyncCall(promise)) && placeOfPromise(promise);
            if (place)
                return place;
        }
        for (const [timer, origin] of this.#timers) {
            const place = !timer._destroyed && timer.hasRef() && placeOfTimer(origin);
            if (place)
                return place;
        }
        return undefined;
    }
    static #onPromise(promise, parentPromise) {
        const background = starter.getStore();
        if (!background || !background.#isRunning)
            return;
        const parent = parentPromise && promises.get(parentPromise);
        if (parent)
            parent.waiters++;
        const pending = { background, isChained: !!parentPromise, parent, waiters: 0 };
        background.#pending.add(withStack(pending, Background.#onPromise, FRAMES));
        promises.set(promise, pending);
    }
    /** V8 names an async function's promise as the parent of each plain value that it awaits. */
    static #onSettled(promise) {
        const pending = promises.get(promise);
        if (pending && pending.background.#pending.delete(pending) && pending.parent) {
            pending.parent.waiters--;
        }
    }
    static #onResource(_id, type, _cause, timer) {
        const background = (type === 'Timeout' || type === 'Immediate') && starter.getStore();
        if (!background || !background.#isRunning)
            return;
        background.#timers.set(timer, withStack({}, Background.#onResource, 3 * FRAMES));
    }
}
exports.Background = Background;
/** The stack is formatted only when it is read. */
function withStack(origin, hook, frames) {
    const limit = Error.stackTraceLimit;
    Reflect.set(Error, 'stackTraceLimit', frames);
    Error.captureStackTrace(origin, hook);
    Reflect.set(Error, 'stackTraceLimit', limit);
    return origin;
}
/** Leaves out the frames with which Node.js calls hooks and makes timers. */
function framesOf({ stack }) {
    const plumbing = /node:(internal\/(async_hooks|promise_hooks|timers)|timers):/;
    const frames = String(stack).split(/\n\s*at /);
    return frames.slice(1).filter((frame) => !plumbing.test(frame));
}
/** Such a call goes on although something waits for it, such as a race that it has lost. */
function isAsyncCall(origin) {
    return !origin.isChained && !framesOf(origin)[0]?.endsWith('(<anonymous>)');
}
function placeOfPromise(origin) {
    const frames = framesOf(origin);
    const callerAt = frames.findIndex((frame) => !frame.endsWith('(<anonymous>)'));
    const builtIns = frames.slice(0, callerAt).join();
    // The promise of an await belongs to its async function, and that of a combinator such as
    // Promise.race to the combined promise. Those count instead.
    const isPart = !/\.then /.test(builtIns) || /\.(all|allSettled|any|race) /.test(builtIns);
    return origin.isChained && isPart ? undefined : ofProgram(frames[callerAt]);
}
/** A timer that is set while a promise is made belongs to that promise, which counts instead. */
function placeOfTimer(origin) {
    const frames = framesOf(origin);
    return frames[1]?.startsWith('new Promise ') ? undefined : ofProgram(frames[0]);
}
function ofProgram(frame) {
    const isForeign = !frame || /\bnode:|node_modules/.test(frame) || frame.includes(OWN_FOLDER);
    return isForeign ? undefined : frame;
}
