/**
 * Runs the statements of a transaction one at a time (SQ-10). A change reads rows, waits, and then writes
 * them, so it would undo what another one wrote meanwhile.
 */

interface Call {
  readonly transaction?: object | undefined;
  readonly tx?: object | undefined;
  /** Set for the parts of a statement that has already waited for the earlier ones. */
  readonly isOrdered?: boolean;
}

/** Resolves after the last statement that was started in each transaction. */
const lastStatements = new WeakMap<object, Promise<void>>();

export function inOrder<C extends Call, R>(call: C, statement: (call: C) => Promise<R>): Promise<R> {
  const transaction = call.transaction ?? call.tx;
  if (transaction === undefined || call.isOrdered) return statement(call);
  const last = lastStatements.get(transaction) ?? Promise.resolve();
  const result = last.then(() => statement({ ...call, isOrdered: true }));
  lastStatements.set(transaction, result.then(ignore, ignore));
  return result;
}

function ignore(): void {}
