/** Runs test code between the steps of a commit, by wrapping the platform's functions. */
import { BroadcastChannel } from "node:worker_threads";

type Method = (this: unknown, ...values: unknown[]) => unknown;

function before(target: object, name: string, run: (values: unknown[]) => void): Disposable {
  const methods = target as Record<string, Method>;
  const original = methods[name]!;
  methods[name] = function (...values) {
    run(values);
    return original.apply(this, values);
  };
  return { [Symbol.dispose]: () => void Object.assign(methods, { [name]: original }) };
}

/** Calls `run` before each attempt to claim a slot, except for attempts of `run` itself. */
export function beforeSwaps(run: () => void): Disposable {
  let isRunning = false;
  return before(Atomics, "compareExchange", ([array]) => {
    if (isRunning || !(array instanceof BigInt64Array)) return;
    isRunning = true;
    try {
      run();
    } finally {
      isRunning = false;
    }
  });
}

export function beforeFirstSwap(run: () => void): Disposable {
  let count = 0;
  return beforeSwaps(() => void (count++ === 0 && run()));
}

/** Calls `run` once, directly after the `nth` load of a slot. */
export function afterSlotLoad(nth: number, run: () => void): Disposable {
  const { load } = Atomics;
  let count = 0;
  Atomics.load = ((array: BigInt64Array, index: number) => {
    const value = load(array, index);
    if (array instanceof BigInt64Array && array.length > 1 && ++count === nth) run();
    return value;
  }) as typeof load;
  return { [Symbol.dispose]: () => void Object.assign(Atomics, { load }) };
}

/** Calls `run` before each operation that another thread could observe. */
export function beforeEachStep(run: () => void): void {
  for (const name of ["store", "add", "compareExchange", "notify"]) before(Atomics, name, run);
  before(BroadcastChannel.prototype, "postMessage", run);
}
