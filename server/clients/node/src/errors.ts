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
