/** A loaded store with one operation to repeat. */
export interface Scenario {
  run(operations: number): Promise<void>;
  /** @throws Error if the store does not contain what the operations should have left */
  check(): Promise<void>;
}

/** Divides the operations among `callers`, each of which starts its next one when its last one has ended. */
export function repeating<T>(
  callers: number,
  pick: () => number,
  operation: (id: number) => T | Promise<T>,
  verify?: (result: T, id: number) => void,
): Scenario["run"] {
  return async (operations) => {
    let left = operations;
    const caller = async () => {
      while (left-- > 0) {
        const id = pick();
        const pending = operation(id);
        // A synchronous peer must not pay for an `await`.
        const result = pending instanceof Promise ? await pending : pending;
        verify?.(result, id);
      }
    };
    await Promise.all(Array.from({ length: callers }, caller));
  };
}
