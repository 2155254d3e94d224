/** Whether a failed write happened, considering all its attempts. For a read it is NOT_APPLIED. */
export type Outcome = 'NOT_APPLIED' | 'APPLIED' | 'APPLIED_BELOW_LEVEL' | 'UNKNOWN';

/** A call has failed, and the client has stopped retrying. */
export class CairnError extends Error {
  override readonly name = 'CairnError';
  /** A name from the manual's table of errors, such as NOT_A_NUMBER. */
  readonly reason: string;
  readonly outcome: Outcome;

  constructor(reason: string, message: string, outcome: Outcome = 'NOT_APPLIED') {
    super(message);
    this.reason = reason;
    this.outcome = outcome;
  }
}

/** A `putAll` has not written all its entries. The reason is that of the first one that failed. */
export class PutAllError extends CairnError {
  /** The entries from this position on were never sent. Positions count from 0. */
  readonly entriesRead: number;
  /** The error of each entry that failed, by position. The others that were read are written. */
  readonly failures: ReadonlyMap<number, CairnError>;

  /** @internal */
  constructor(entriesRead: number, failures: Map<number, CairnError>) {
    const errors = [...failures.values()];
    const { reason, message } = required(errors[0]);
    const refused = errors.filter(({ outcome }) => outcome === 'NOT_APPLIED').length;
    super(
      reason,
      `${errors.length} of ${entriesRead} entries failed. The first: ${message}`,
      refused === entriesRead ? 'NOT_APPLIED' : 'UNKNOWN',
    );
    this.entriesRead = entriesRead;
    this.failures = failures;
    // Otherwise a logger would print a stack trace for each entry.
    Object.defineProperty(this, 'failures', { enumerable: false });
  }
}

export function clientClosed(): CairnError {
  return new CairnError('CLIENT_CLOSED', 'The client is closed.');
}

/** Rethrows anything but the failure of a call. */
export function requireFailure(error: unknown): asserts error is CairnError {
  if (!(error instanceof CairnError)) throw error;
}

/** Returns a part of a response that nodes always send. */
export function required<T>(part: T | null | undefined): T {
  if (part == null) throw new CairnError('UNRECOGNISED', 'The response is incomplete.', 'UNKNOWN');
  return part;
}
