/**
 * Tests whether an implementation of `Transport` is correct. Each response must match its request, a request
 * to an unreachable node must be rejected, and large or late messages must not affect others. The suite works
 * with any test runner.
 *
 *     transportSuite({ test, factory: () => new MyNetwork() });
 */
import { FAILURE_CASES } from "./failure-cases.ts";
import type { TransportSuiteOptions } from "./harness.ts";
import { REQUEST_CASES } from "./request-cases.ts";

const LARGEST_BYTES = 2 ** 21;

/** Registers all cases with `options.test`. */
export function transportSuite({ test, factory, largestBytes = LARGEST_BYTES }: TransportSuiteOptions): void {
  for (const [name, body] of Object.entries({ ...REQUEST_CASES, ...FAILURE_CASES })) {
    test(name, async () => {
      const network = await factory();
      try {
        const running = body(network, largestBytes);
        await (network.run === undefined ? running : network.run(running));
      } finally {
        await network.dispose?.();
      }
    });
  }
}
