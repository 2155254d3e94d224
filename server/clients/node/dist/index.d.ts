export { connect } from './client';
export type { Client, Entry } from './client';
export { CairnError, PutAllError } from './errors';
export type { Outcome } from './errors';
export type { Lock, TransactOptions } from './lock';
export type * from './options';
export type { Transaction } from './transaction';
export type { Change, Watch } from './watch';
