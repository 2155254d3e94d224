// Finds the work that a transaction's function has started and not awaited. JavaScript cannot tell
// what a callback refers to, so all floating promises and pending timers of the program's own code
// count. Those of libraries do not, because they keep connections and caches alive.
import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { dirname } from 'node:path';
import { getCallSites } from 'node:util';
import { promiseHooks } from 'node:v8';

/** The top frames of the stack on which a piece of work was created. */
interface Origin {
  stack?: string;
}

/** A promise of a function, until it settles. */
interface Pending extends Origin {
  background: Background;
  /** True for a promise of `then` or `await`. */
  isChained: boolean;
  /** The promise that it waits for, if that is one of a function too. */
  parent?: Pending;
  /** How many promises wait for it. Without any, it is floating. */
  waiters: number;
}

interface Timer {
  hasRef(): boolean;
  _destroyed: boolean;
}

const FRAMES = 4;
const OWN_FOLDER = dirname(getCallSites(1)[0]?.scriptName ?? '');
const starter = new AsyncLocalStorage<Background>();
const promises = new WeakMap<object, Pending>();

/** The work of one call of a function. The hooks are on only while such a function runs. */
export class Background {
  static readonly #timerHook = createHook({ init: Background.#onResource, trackPromises: false });
  static #stopPromiseHooks?: () => void;
  static #running = 0;

  readonly #pending = new Set<Pending>();
  readonly #timers = new Map<Timer, Origin>();
  #isRunning = false;

  /** Runs the client's own work, which need not be tracked. */
  static untracked<R>(work: () => R): R {
    return starter.exit(work);
  }

  /** Calls the function, and tracks its work until `stop`. */
  start<R>(work: () => R): R {
    this.#isRunning = true;
    if (Background.#running++ === 0) {
      const hooks = { init: Background.#onPromise, settled: Background.#onSettled };
      Background.#stopPromiseHooks = promiseHooks.createHook(hooks) as () => void;
      Background.#timerHook.enable();
    }
    return starter.run(this, work);
  }

  stop(): void {
    this.#isRunning = false;
    this.#pending.clear();
    this.#timers.clear();
    if (--Background.#running === 0) {
      Background.#stopPromiseHooks?.();
      Background.#timerHook.disable();
    }
  }

  /** Returns the place in the program that has started unfinished work, if there is any. */
  unfinished(): string | undefined {
    for (const promise of this.#pending) {
      const place = (promise.waiters === 0 || isAsyncCall(promise)) && placeOfPromise(promise);
      if (place) return place;
    }
    for (const [timer, origin] of this.#timers) {
      const place = !timer._destroyed && timer.hasRef() && placeOfTimer(origin);
      if (place) return place;
    }
    return undefined;
  }

  static #onPromise(this: void, promise: object, parentPromise?: object): void {
    const background = starter.getStore();
    if (!background || !background.#isRunning) return;
    const parent = parentPromise && promises.get(parentPromise);
    if (parent) parent.waiters++;
    const pending = { background, isChained: !!parentPromise, parent, waiters: 0 };
    background.#pending.add(withStack(pending, Background.#onPromise, FRAMES));
    promises.set(promise, pending);
  }

  /** V8 names an async function's promise as the parent of each plain value that it awaits. */
  static #onSettled(this: void, promise: object): void {
    const pending = promises.get(promise);
    if (pending && pending.background.#pending.delete(pending) && pending.parent) {
      pending.parent.waiters--;
    }
  }

  static #onResource(this: void, _id: number, type: string, _cause: number, timer: object): void {
    const background = (type === 'Timeout' || type === 'Immediate') && starter.getStore();
    if (!background || !background.#isRunning) return;
    background.#timers.set(timer as Timer, withStack({}, Background.#onResource, 3 * FRAMES));
  }
}

/** The stack is formatted only when it is read. */
function withStack<O extends object>(origin: O, hook: (...all: never[]) => void, frames: number) {
  const limit = Error.stackTraceLimit;
  Reflect.set(Error, 'stackTraceLimit', frames);
  Error.captureStackTrace(origin, hook);
  Reflect.set(Error, 'stackTraceLimit', limit);
  return origin;
}

/** Leaves out the frames with which Node.js calls hooks and makes timers. */
function framesOf({ stack }: Origin): string[] {
  const plumbing = /node:(internal\/(async_hooks|promise_hooks|timers)|timers):/;
  const frames = String(stack).split(/\n\s*at /);
  return frames.slice(1).filter((frame) => !plumbing.test(frame));
}

/** Such a call goes on although something waits for it, such as a race that it has lost. */
function isAsyncCall(origin: Pending): boolean {
  return !origin.isChained && !framesOf(origin)[0]?.endsWith('(<anonymous>)');
}

function placeOfPromise(origin: Pending): string | undefined {
  const frames = framesOf(origin);
  const callerAt = frames.findIndex((frame) => !frame.endsWith('(<anonymous>)'));
  const builtIns = frames.slice(0, callerAt).join();
  // The promise of an await belongs to its async function, and that of a combinator such as
  // Promise.race to the combined promise. Those count instead.
  const isPart = !/\.then /.test(builtIns) || /\.(all|allSettled|any|race) /.test(builtIns);
  return origin.isChained && isPart ? undefined : ofProgram(frames[callerAt]);
}

/** A timer that is set while a promise is made belongs to that promise, which counts instead. */
function placeOfTimer(origin: Origin): string | undefined {
  const frames = framesOf(origin);
  return frames[1]?.startsWith('new Promise ') ? undefined : ofProgram(frames[0]);
}

function ofProgram(frame: string | undefined): string | undefined {
  const isForeign = !frame || /\bnode:|node_modules/.test(frame) || frame.includes(OWN_FOLDER);
  return isForeign ? undefined : frame;
}
