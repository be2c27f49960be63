/**
 * Runs before every test file of the repository and gives its properties their seed (see seed.ts).
 *
 * `pnpm properties --times` has vitest repeat each test (`--repeats`). Each repetition has its own seed, and
 * a test without a property is not repeated. A test that fails prints how to rerun it.
 */
import { flushCompileCache, setSourceMapsSupport } from "node:module";
import * as fc from "fast-check";
import { beforeEach, chai } from "vitest";
import "./plain-equality.ts";
import "./resolve-once.ts";
import { derivedSeed, newSeed, seedFrom } from "./seed.ts";

// Vitest has Node read the source map of every dependency. The positions in our own sources need none.
setSourceMapsSupport(false);

// The other workers then need not strip the types of the modules that this one has loaded so far.
flushCompileCache();

// Chai wraps each assertion in a proxy, which takes more than half of its time. The proxy only reports
// misspelled matchers, as the type check does.
chai.config.useProxy = false;

const base = seedFrom(process.env.KHONSU_SEED, newSeed);
// Tests that have their own generators read the seed from the environment.
process.env.KHONSU_SEED = String(base);

const attempts = new Map<string, number>();
/** The tests in which a property has requested its seed. */
const withProperty = new Set<string>();

beforeEach((context) => {
  const { id, result } = context.task;
  const attempt = attempts.get(id) ?? 0;
  attempts.set(id, attempt + 1);
  const mayEnd = result?.errors === undefined || result.errors.length === 0;
  context.skip(mayEnd && attempt > 0 && !withProperty.has(id), "no property: once is enough");
  const seed = derivedSeed(base, attempt);
  fc.configureGlobal({
    get seed() {
      withProperty.add(id);
      return seed;
    },
  });
  context.onTestFailed(() => {
    process.stderr.write(`KHONSU_SEED=${seed} runs it again: ${context.task.name}\n`);
  });
});
